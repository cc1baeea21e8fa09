package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.elastickv.embedded.internal.raft.ReadLease;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Finds a missing {@code volatile}, which the model checker cannot see because it never reorders memory accesses. */
@Tag("ci")
final class SharedFieldsTest {
    private final Set<JavaCodeUnit> reached = new HashSet<>();

    @Test
    void leaseReadsUseOnlyFinalAndVolatileFieldsOfTheLeases() {
        JavaClass reads = new ClassFileImporter()
                .withImportOption(location -> !location.contains("-tests.jar") && !location.contains("/test-classes/"))
                .importPackagesOf(LeasedReads.class, ReadLease.class)
                .get(LeasedReads.class);
        follow(reads.getMethod("get", byte[].class));
        follow(reads.getMethod("snapshot", List.class, long.class));

        assertThat(reached.stream()
                        .flatMap(code -> code.getFieldAccesses().stream())
                        .flatMap(access -> access.getTarget().resolveMember().stream())
                        .filter(field -> Collections.disjoint(
                                field.getModifiers(), Set.of(JavaModifier.FINAL, JavaModifier.VOLATILE)))
                        .map(field -> field.getOwner().getSimpleName() + "." + field.getName()))
                .containsOnly(
                        "Entry.reads", // A lost count does no harm.
                        "ReplicaGroup.leases"); // The field is set before the group is published.
    }

    private void follow(JavaCodeUnit code) {
        if (code.getFullName().startsWith("io.elastickv.") && reached.add(code)) {
            code.getMethodCallsFromSelf()
                    .forEach(call -> call.getTarget().resolveMember().ifPresent(this::follow));
            code.getOwner().getAllSubclasses().stream()
                    .flatMap(subclass -> subclass.getMethods().stream())
                    .filter(method -> method.getName().equals(code.getName()))
                    .forEach(this::follow);
        }
    }
}
