package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.BEFORE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.PATIENCE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Scripted lives in which new instances must not harm a running cluster. */
interface NewcomerScripts {

    @Test
    default void theOldInstanceContinuesWhenMoreNewInstancesCrash() {
        script(life -> {
            Instance old = life.startSettled(1).get(0);
            List<Instance> newcomers = life.startSettled(3);
            old.tell(node ->
                    node.admin().splitShard(node.cluster().shardOfSlot(100).id(), 100, PATIENCE));
            life.eventually(
                    () -> assertThat(newcomers).allMatch(one -> one.readiness().isReady()));
            old.write(BEFORE);

            newcomers.forEach(life::isolateCompletely);

            life.eventually(() -> assertThat(old.members()).containsExactly("m1"));
            assertThat(old.read()).isEqualTo(BEFORE);
            assertThat(old.node.statistics().acceptedLosses()).isZero();
        });
    }

    @Test
    default void newNodesVoteAtOnceBesideANodeThatCannotContinueAlone() {
        script(life -> {
            life.usesVolumes = true;
            Instance fixed = life.startSettled(1).get(0);
            life.usesVolumes = false;

            life.startSettled(2);

            life.eventually(() -> assertThat(fixed.replicas()).allMatch(voters -> voters.size() == 3));
        });
    }

    @Test
    default void aNodeFromACopyOfTheMeetingPlaceIsRefused() {
        script(life -> {
            Instance production = life.startSettled(1).get(0);

            Instance staging = life.startOutsider(life.database.dump(), false);

            staging.awaitProblem("probably a copy", "its own cluster");
            assertThat(production.members()).containsExactly("m1");
        });
    }

    @Test
    default void aNodeWithADiscoveryJoinsWhileTheMeetingPlaceIsDown() {
        script(life -> {
            Instance old = life.startSettled(1).get(0);
            old.databaseFault = SimulatedDatabase.Fault.DOWN;

            Instance added = life.start(builder -> builder.discovery(() -> List.of(old.endpoint())));
            added.databaseFault = SimulatedDatabase.Fault.DOWN;

            life.eventually(() -> assertThat(old.members()).containsExactly("m1", "m2"));
            life.settle();
        });
    }

    @Test
    default void aJoiningNodeFoundsNoSecondClusterWhenTheMeetingPlaceIsEmptied() {
        script(life -> {
            Instance old = life.startSettled(1).get(0);
            Instance added = life.startSome(1).get(0);
            life.isolate(List.of(added));
            life.pass(SECOND);

            old.databaseFault = SimulatedDatabase.Fault.DOWN;
            life.database.restore(new SimulatedDatabase(life));

            added.awaitProblem("the members have not repaired it yet");
            life.settle();
        });
    }
}
