package io.elastickv.jgroupsraft.internal.channel;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.ReplicationEngine;
import io.elastickv.jgroupsraft.JGroupsRaft;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Enumeration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LibraryVersionsTest {
    private static final ClassLoader REAL = LibraryVersionsTest.class.getClassLoader();
    private static final String RAFT_CLASS = "org/jgroups/protocols/raft/RAFT.class";
    private static final String RAFT_METADATA = "META-INF/maven/org.jgroups/jgroups-raft/pom.properties";
    private static final String JGROUPS_METADATA = "JGROUPS_VERSION.properties";

    /**
     * Returns a class loader that serves the real resources, except for the resources in {@code replaced}, which get
     * the given text.
     */
    private static ClassLoader with(Map<String, String> replaced) {
        return new ClassLoader(REAL) {
            @Override
            public InputStream getResourceAsStream(String name) {
                return replaced.containsKey(name)
                        ? new ByteArrayInputStream(replaced.get(name).getBytes(StandardCharsets.UTF_8))
                        : super.getResourceAsStream(name);
            }
        };
    }

    @Test
    void theTestedClassesPassEvenWithoutMetadata() {
        ClassLoader loader = new ClassLoader(REAL) {
            @Override
            public Enumeration<URL> getResources(String name) {
                return Collections.emptyEnumeration();
            }
        };

        assertThatCode(() -> LibraryVersions.check(loader)).doesNotThrowAnyException();
    }

    @Test
    void anotherVersionOfJGroupsRaftIsRefusedEvenIfItComesLastOnTheClassPath(@TempDir Path other) throws Exception {
        Files.createDirectories(other.resolve(RAFT_METADATA).getParent());
        Files.writeString(other.resolve(RAFT_METADATA), "version=1.1.5.Final");

        try (URLClassLoader loader = new URLClassLoader(new URL[] {other.toUri().toURL()}, REAL)) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> LibraryVersions.check(loader))
                    .withMessageContainingAll("has version 1.1.5.Final", "Remove or exclude");
        }
    }

    @Test
    void modifiedClassesAreRefusedWhateverTheMetadataSays() {
        assertThatIllegalStateException()
                .isThrownBy(() -> LibraryVersions.check(with(Map.of(RAFT_CLASS, "other code"))))
                .withMessageContaining("modified or relocated");
    }

    @ParameterizedTest
    @ValueSource(strings = {"4.2.30.Final", "5.3.15.Final", "5.4.4.Final", "5.6.0.Final", "6.5.0", "unknown"})
    void anUnsupportedVersionOfJGroupsIsRefused(String version) {
        assertThatIllegalStateException()
                .isThrownBy(() -> LibraryVersions.check(with(Map.of(JGROUPS_METADATA, "jgroups.version=" + version))))
                .withMessageContainingAll("has version " + version, "Pin the dependency org.jgroups:jgroups to");
    }

    @ParameterizedTest
    @ValueSource(strings = {"5.4.5.Final", "5.4.12.Final", "5.5.0.Final"})
    void aSupportedVersionOfJGroupsPasses(String version) {
        assertThatCode(() -> LibraryVersions.check(with(Map.of(JGROUPS_METADATA, "jgroups.version=" + version))))
                .doesNotThrowAnyException();
    }

    @Test
    void theEngineExplainsMissingLibrariesBeforeAnyClassFailsToLink() throws Exception {
        URL[] withoutJGroups = Stream.of(JGroupsRaft.class, ReplicationEngine.class, ElastickvNode.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        try (URLClassLoader loader = new URLClassLoader(withoutJGroups, ClassLoader.getPlatformClassLoader())) {
            // Call members() through a method handle. Reflection would also load the parameter types of the class's
            // other methods, and this class loader lacks the JGroups types.
            Class<?> engine = loader.loadClass(JGroupsRaft.class.getName());
            MethodHandle members = MethodHandles.publicLookup()
                    .findStatic(engine, "members", MethodType.methodType(engine, String[].class));

            assertThatThrownBy(() -> members.invokeWithArguments("a"))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("has no");
        }
    }
}
