package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.AFTER;
import static io.elastickv.embedded.internal.simulation.life.Scripts.BEFORE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Scripted lives in which waiting for the meeting place must not make the cluster unavailable. */
interface WaitingWriteScripts {
    @Test
    default void aFullTailInADistantMeetingPlaceFailsNoCall() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            life.logLimits = LogLimits.DEFAULT;
            life.database.isDistant = true;
            life.settings = builder -> builder.requestTimeout(Duration.ofSeconds(3));
            Instance lone = life.startSettled(1).get(0);
            life.counters.requireService(lone);
            life.awaitClosely(() -> life.database.logRecords.containsKey("log-tail-60"));
            // One failed call makes the writer read the whole tail.
            lone.databaseFault = SimulatedDatabase.Fault.DOWN;
            life.pass(SECOND / 8);
            life.heal();
            life.pass(25 * SECOND);
        });
    }

    @Test
    default void theOnlyReplicaOfAShardIsRestoredWithoutAnOperator() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            life.settings = builder -> builder.replicationFactor(1);
            life.awaitReady(life.startSome(3));
            life.pass(10 * SECOND);
            life.instances.get(0).write(BEFORE);
            List<String> holders = life.instances.get(0).replicas().get(0);
            life.checks.failureIsAllowed = true;
            life.all().stream().filter(one -> holders.contains(one.hostName())).forEach(Instance::end);
            life.eventually(() -> assertThat(life.serving(life.all())).isEqualTo(2));
            assertThat(life.instances.get(0).read()).isEqualTo(BEFORE);
        });
    }

    @Test
    default void anotherInstanceShipsIfOnlyTheLeaderLacksTheMeetingPlace() {
        for (MeetingPlaceWait wait : List.of(MeetingPlaceWait.NEVER, MeetingPlaceWait.ALWAYS)) {
            script(life -> {
                life.waits = List.of(wait);
                Instance leader = life.startSettled(3).stream()
                        .filter(one -> NodeInspection.leadsCatalog((EmbeddedNode) one.node))
                        .findFirst()
                        .orElseThrow();
                leader.databaseFault = SimulatedDatabase.Fault.DOWN;
                life.pass(12 * SECOND);
                assertThat(life.serving(life.all())).isGreaterThanOrEqualTo(2);
                life.log.awaitShipped(5 * SECOND);
            });
        }
    }

    @Test
    default void anUpgradeBeforeTheFirstBackupDoesNotWaitForTheBase() {
        script(life -> {
            life.writesBackups = true;
            life.startSettled(1);
            assertThat(life.database.values("backup")).isEmpty();
            life.database.streamsAreUnreadable = true;
            life.writesBackups = false;
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            Episode.ROLLOUT.run(life);
            Instance upgraded = life.instances.get(0);
            life.eventually(
                    () -> assertThat(upgraded.node.statistics().shippingLag()).isPresent());
            upgraded.write(AFTER);
            life.database.streamsAreUnreadable = false;
            life.eventually(() -> assertThat(life.log.read().isCompleteFor(upgraded.clusterId()))
                    .isTrue());
        });
    }

    @Test
    default void aSnapshotWhoseUploadHangsIsCopiedAgain() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            life.database.nextSnapshotHangs = true;
            Instance lone = life.startSettled(1).get(0);
            assertThat(life.database.nextSnapshotHangs).isFalse();
            assertThat(life.log.read().isCompleteFor(lone.clusterId())).isTrue();
        });
    }

    @Test
    default void aWriteThatCannotBeShippedNamesTheMeetingPlace() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            Instance lone = life.startSettled(1).get(0);
            lone.databaseFault = SimulatedDatabase.Fault.DOWN;
            assertThatThrownBy(() -> lone.write(AFTER)).hasMessageContaining("writes wait for the meeting place");
        });
    }

    @Test
    default void aRestartContinuesWithoutAnEntryThatWasShippedButNotSynced() {
        script(life -> restartWithoutShippedEntries(life, node -> {}));
    }

    @Test
    default void aRestartContinuesWithoutAShippedEntryAfterAMerge() {
        script(life -> restartWithoutShippedEntries(life, node -> node.admin().mergeShards(0, Scripts.PATIENCE)));
    }

    @Test
    default void aRestartContinuesWithoutAShippedEntryAfterASplit() {
        script(life -> restartWithoutShippedEntries(life, node -> node.admin().splitShard(0, 5_000, Scripts.PATIENCE)));
    }

    private static void restartWithoutShippedEntries(Life life, Consumer<ElastickvNode> earlier) {
        life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
        life.logLimits = LogLimits.DEFAULT;
        Instance lone = life.startSettled(1).get(0);
        lone.write(BEFORE);
        lone.tell(earlier);
        lone.diskHangs = true;
        assertThat(life.serving(life.all())).isZero();

        Instance restarted = life.restart(lone, true);
        life.settle();
        assertThat(life.log.gaps).isEqualTo(1);
        assertThat(restarted.read()).isEqualTo(BEFORE);

        restarted.write(AFTER);
        restarted.end();
        life.checks.failureIsAllowed = true;
        assertThat(life.startSettled(1).get(0).read()).isEqualTo(AFTER);
    }

    @Test
    default void aRestartBeforeTheFirstBaseWritesThatBase() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            life.founding = Founding.JOIN;
            life.usesVolumes = true;
            life.isIdle = true;
            Instance lone = life.startSome(1).get(0);
            lone.databaseFault = SimulatedDatabase.Fault.DOWN;
            life.awaitClosely(() ->
                    lone.node != null && lone.node.statistics().shippingLag().isPresent());

            life.restart(lone, true);
            life.settle();
            life.log.awaitShipped(5 * SECOND);
        });
    }
}
