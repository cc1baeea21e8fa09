package io.elastickv.embedded.internal.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.elastickv.embedded.internal.client.RangeFormat;
import io.elastickv.embedded.internal.client.StoreRange;
import io.elastickv.embedded.internal.node.AbstractNode;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeServices;
import io.elastickv.embedded.internal.routing.KnownOwners;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the simulations leave the assembly of a node to the production code (ADR 0086). */
class OneAssemblyTest {

    private static final String INTERNAL = "io.elastickv.embedded.internal";

    /** The packages of the node's parts: routing, the store and its services, membership and placement. */
    private static final String[] PARTS = Stream.of(
                    "routing..",
                    "client..",
                    "backup..",
                    "eviction..",
                    "function..",
                    "hidden..",
                    "inventory..",
                    "lock..",
                    "map..",
                    "queue..",
                    "set..",
                    "topic..",
                    "transaction..",
                    "watch..",
                    "node",
                    "replicas.control..",
                    "lifecycle.disposable..",
                    "lifecycle.membership..",
                    "lifecycle.placement..",
                    "placement.driver..")
            .map(name -> INTERNAL + "." + name)
            .toArray(String[]::new);

    /** The exceptions: a range that a workload reads, the routes of a {@link Client}, and the entrance of a replica. */
    private static final Set<Class<?>> OTHERS =
            Set.of(StoreRange.class, RangeFormat.class, KnownOwners.class, ShardEndpoint.class);

    @Test
    void theSimulationsConstructNoPartOfANode() {
        // The classes that give the simulations access to other packages are named "Simulated...".
        JavaClasses simulations = new ClassFileImporter()
                .withImportOption(file -> file.contains("/internal/simulation/") || file.contains("/Simulated"))
                .importPackages("io.elastickv.embedded");
        assertThat(simulations.contain(RealNode.class)).isTrue();
        assertThat(constructedParts(simulations).map(JavaAccess::getDescription))
                .isEmpty();
    }

    @Test
    void theRuleRecognizesTheProductionAssembly() {
        JavaClasses assembly =
                new ClassFileImporter().importClasses(AbstractNode.class, EmbeddedNode.class, NodeServices.class);
        assertThat(constructedParts(assembly).map(call -> call.getTargetOwner().getSimpleName()))
                .contains("Router", "Store", "NodeServices", "NodeQueues", "Membership", "NodePlacement");
    }

    private static Stream<JavaAccess<?>> constructedParts(JavaClasses classes) {
        return classes.stream()
                .<JavaAccess<?>>flatMap(type -> Stream.concat(
                        type.getConstructorCallsFromSelf().stream(), type.getConstructorReferencesFromSelf().stream()))
                .filter(call -> isPart(call.getTargetOwner()));
    }

    private static boolean isPart(JavaClass type) {
        return JavaClass.Predicates.resideInAnyPackage(PARTS).test(type)
                && !type.reflect().isRecord()
                && !OTHERS.contains(type.reflect());
    }
}
