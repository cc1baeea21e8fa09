package io.elastickv.libraries;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.netty.util.Version;
import org.junit.jupiter.api.Test;

/** The adapter is compiled against Netty 4.2. This module has the Netty 4.1 that Spring Boot 3 selects. */
class OlderNettyTest {

    @Test
    void theLibrariesAreTestedOnTheOlderNetty() {
        assertThat(Version.identify().values())
                .isNotEmpty()
                .allMatch(version -> version.artifactVersion().startsWith("4.1."));
    }

    @Test
    void everyMethodAndFieldThatTheAdapterUsesExists() {
        assertThat(new ClassFileImporter()
                        .importPackages("io.elastickv.redis").stream()
                                .flatMap(type -> type.getAccessesFromSelf().stream())
                                .filter(access ->
                                        access.getTargetOwner().getPackageName().startsWith("io.netty.")))
                .isNotEmpty()
                .filteredOn(access -> access.getTarget().resolveMember().isEmpty())
                .extracting(JavaAccess::getDescription)
                .isEmpty();
    }
}
