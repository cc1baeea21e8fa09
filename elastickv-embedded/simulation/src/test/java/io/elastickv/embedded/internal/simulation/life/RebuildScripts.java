package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.AFTER;
import static io.elastickv.embedded.internal.simulation.life.Scripts.BEFORE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.PATIENCE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Scripted lives in which a group is rebuilt under adverse conditions. */
interface RebuildScripts {

    @ParameterizedTest
    @CsvSource({"merge,shard", "split,shard", "both,shard", "split,catalog", "both,catalog"})
    default void aLostGroupHasChangedSinceTheEndOfTheLog(String change, String lost) {
        script(life -> {
            life.settings = builder -> builder.replicationFactor(1);
            Instance any = life.startSettled(lost.equals("shard") ? 3 : 4).get(0);
            Instance host = life.instances.stream()
                    .filter(one -> !holds(one, Catalog.GROUP))
                    .findFirst()
                    .orElse(any);
            any.tell(node -> node.admin().setAutomation(Automation.REPAIRS, PATIENCE));
            move(host, 0);
            move(host, 1);
            List<Bytes> keys =
                    IntStream.range(0, 20).mapToObj(i -> Bytes.utf8("key" + i)).toList();
            keys.forEach(key -> any.tell(node -> any.join(node.asyncStore().put(key, key))));
            life.log.awaitShipped(10 * SECOND);
            life.instances.forEach(one -> one.databaseFault = SimulatedDatabase.Fault.DOWN);
            life.pass(SECOND);
            if (change.equals("merge")) {
                any.tell(node -> node.admin().mergeShards(0, PATIENCE));
            } else if (change.equals("both")) {
                any.tell(node -> node.admin().splitShard(0, KeySlot.COUNT / 4, PATIENCE));
                any.tell(node -> node.admin().mergeShards(0, PATIENCE));
            } else if (change.equals("split")) {
                any.tell(node -> node.admin().splitShard(0, KeySlot.COUNT / 4, PATIENCE));
                move(lost.equals("shard") ? life.instances.get(1) : host, 2);
            }
            life.pass(3 * SECOND);
            life.allowLoss();
            life.all().stream()
                    .filter(one -> holds(one, lost.equals("shard") ? 0 : Catalog.GROUP))
                    .forEach(Instance::end);
            life.settle();

            Instance added = life.startSettled(1).get(0);
            added.tell(node -> {
                assertThat(keys)
                        .allMatch(key -> added.join(node.asyncStore().get(key)).isPresent());
                node.admin().splitShard(0, 100, PATIENCE);
            });
            life.stopAndWait(life.all());
            life.startSettled(1);
        });
    }

    @Test
    default void aShardThatAnUnfinishedMergeHasDeletedIsNoLoss() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.ALWAYS);
            life.network.fixDelay(SECOND / 500);
            Instance survivor = life.startSettled(3).get(0);
            survivor.write(BEFORE);
            survivor.tell(node -> node.admin().setAutomation(Automation.REPAIRS, PATIENCE));
            life.startSettled(2);
            var unused =
                    CompletableFuture.runAsync(() -> survivor.node.admin().mergeShards(0, PATIENCE), survivor::soon);
            // The merge also asks the two new instances, which have no replica to delete.
            life.awaitClosely(() -> life.all().stream().noneMatch(one -> holds(one, 1)));
            life.messages.failingMethods = Set.of(RpcMethods.REMOVE_REPLICA);
            life.pass(2 * SECOND);
            assertThat(NodeInspection.catalog((EmbeddedNode) survivor.node).busyGroups())
                    .contains(1);

            life.checks.failureIsAllowed = true;
            life.all().subList(1, 5).forEach(Instance::end);
            life.messages.failingMethods = Set.of();
            life.settle();
            assertThat(survivor.read()).isEqualTo(BEFORE);
        });
    }

    @Test
    default void theOnlySurvivorRebuildsAShardAlthoughItIsDraining() {
        script(life -> {
            life.acceptsLoss = true;
            life.network.fixDelay(SECOND / 500);
            life.settings = builder -> builder.replicationFactor(1);
            List<Instance> all = life.startSettled(3);
            Instance survivor = all.get(0);
            survivor.tell(node -> node.admin().setAutomation(Automation.REPAIRS, PATIENCE));
            move(all.get(1), 0);
            move(survivor, 1);
            life.log.awaitShipped(10 * SECOND);
            var _ = CompletableFuture.runAsync(
                    () -> survivor.node.admin().drainNode(survivor.hostName(), PATIENCE), survivor::soon);
            life.awaitClosely(() -> NodeInspection.catalog((EmbeddedNode) survivor.node)
                            .nodes()
                            .get(survivor.hostName())
                            .lifecycle()
                    == NodeState.Lifecycle.DRAINING);

            life.allowLoss();
            all.subList(1, 3).forEach(Instance::end);
            life.startSome(1);
            life.eventually(() -> assertThat(life.serving(life.instances)).isPositive());
        });
    }

    @Test
    default void aRecoveryThatLosesTheMeetingPlaceReportsTheOutage() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.ALWAYS);
            Instance survivor = life.startSettled(3).get(0);
            life.checks.failureIsAllowed = true;
            life.all().subList(1, 3).forEach(Instance::end);
            life.awaitClosely(() -> !life.database.values("rebuild").isEmpty());
            survivor.databaseFault = SimulatedDatabase.Fault.DOWN;
            life.eventually(() -> assertThat(survivor.reportsOutage).isTrue());
            life.settle();
        });
    }

    @Test
    default void anAcceptedLossProceedsBesideAMemberWithoutAMeetingPlace() {
        script(life -> {
            life.startSettled(3).get(0).write(BEFORE);
            List<Instance> lost = life.all().subList(1, 3);
            String seed = life.instances.get(0).endpoint();
            life.hasMeetingPlace = false;
            life.settings = builder -> builder.seeds(List.of(seed));
            Instance unconverted = life.startOn(new Machine("other", ""));
            unconverted.awaitReady();
            life.hasMeetingPlace = true;
            life.allowLoss();
            lost.forEach(Instance::end);
            life.eventually(() -> assertThat(life.instances).allMatch(one -> one.reportsOutage));
            life.instances.get(0).tell(node -> node.admin().acceptLoss(PATIENCE));
            life.eventually(() -> assertThat(unconverted.reportsOutage).isFalse());
            assertThat(unconverted.read()).isEqualTo(BEFORE);
        });
    }

    @Test
    default void aStoragelessNodeFindsTheRebuiltShards() {
        script(life -> {
            FleetLife.promise(life);
            life.settings = builder -> builder.replicationFactor(1);
            life.startSettled(3);
            Instance client = life.startOutsider(life.database, true);
            client.awaitReady();
            client.write(BEFORE);
            life.checks.failureIsAllowed = true;
            life.all().stream().filter(one -> holds(one, 0) || holds(one, 1)).forEach(Instance::end);
            life.settle();
            assertThat(client.read()).isEqualTo(BEFORE);
            client.write(AFTER);
        });
    }

    @Test
    default void aLateStopKeepsItsDirectoryWhileTheLogIsBeingRepaired() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            Instance old = life.startSettled(1).get(0);
            old.write(BEFORE);
            life.log.awaitShipped(10 * SECOND);
            new Damage(Damage.Part.SNAPSHOT, Damage.Kind.FLIP).inject(life);
            old.stop();
            life.awaitClosely(() -> {
                life.database.nextSnapshotHangs = !old.isDead();
                return old.isDead();
            });
            life.checks.failureIsAllowed = true;
            life.restart(old, true);
            life.settle();
            assertThat(life.instances.get(0).read()).isEqualTo(BEFORE);
        });
    }

    @Test
    default void aSurvivorRebuildsItsGroupsAlthoughReadingTheLogTakesSeconds() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.ALWAYS);
            life.database.isDistant = true;
            Instance survivor = life.startSettled(3).get(0);
            life.checks.failureIsAllowed = true;
            life.all().subList(1, 3).forEach(Instance::end);
            life.awaitClosely(() -> life.database.number("takeovers") > 0);
            survivor.databaseFault = SimulatedDatabase.Fault.SLOW;
            life.await(
                    "no group is assigned",
                    900 * SECOND,
                    () -> life.database.values("rebuild").isEmpty() ? survivor.toString() : null);
            life.settle();
        });
    }

    @Test
    default void theLossOfAMachineIsNotSafeWhileTheLogAwaitsItsNewBase() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            Machine shared = new Machine("shared", "");
            List<Instance> all =
                    List.of(life.startOn(shared), life.startOn(shared), life.startOutsider(life.database, true));
            life.settle();
            life.eventually(() -> assertThat(all).allMatch(one -> risk(one).isEmpty()));

            life.database.tamper();
            life.database.streams.keySet().removeIf(name -> name.contains("-base"));
            life.database.nextSnapshotHangs = true;
            life.await("no repair begins", 90 * SECOND, () -> life.database.nextSnapshotHangs ? "no upload" : null);
            life.pass(2 * SECOND);

            assertThat(life.log.read().hasBase()).isFalse();
            all.forEach(one -> assertThat(risk(one).orElse("safe")).contains("new base"));
            life.eventually(() -> assertThat(all).allMatch(one -> risk(one).isEmpty()));
            assertThat(life.log.isRestorable()).isTrue();
        });
    }

    /** The first two instances share the lost machine. The life's checks reject any loss that is not reported. */
    @ParameterizedTest
    @CsvSource({
        "ALWAYS,WHEN_ALONE,WHEN_ALONE",
        "WHEN_ALONE,WHEN_ALONE,ALWAYS",
        "ALWAYS,ALWAYS,NEVER",
        "WHEN_ALONE,NEVER,WHEN_ALONE",
        "NEVER,WHEN_ALONE,ALWAYS",
        "NEVER,NEVER,ALWAYS"
    })
    default void withMixedSettingsARebuildLosesNothingIfTheStatusSaysSo(
            MeetingPlaceWait first, MeetingPlaceWait second, MeetingPlaceWait third) {
        script(life -> {
            List<MeetingPlaceWait> mixed = List.of(first, second, third);
            life.hasTraffic = true;
            for (int i = 0; i < 3; i++) {
                life.waits = List.of(mixed.get(i));
                life.startOn(new Machine(i < 2 ? "shared" : "other", ""));
            }
            life.waits = mixed;
            life.settle();
            life.pass(5 * SECOND);
            Instance survivor = life.instances.get(2);
            assertThat(survivor.replicas()).allMatch(voters -> voters.size() == 3);
            life.checks.failureIsAllowed = true;
            if (risk(survivor).isPresent()) {
                assertThat(mixed).contains(MeetingPlaceWait.NEVER);
                life.allowLoss();
            }

            life.all().subList(0, 2).forEach(Instance::end);
            life.settle();

            life.traffic.audit(life.startSettled(2).get(0));
        });
    }

    @Test
    default void aNewMemberRebuildsTheCatalogBeforeItHasReadIt() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            Instance founder = life.startSettled(1).get(0);
            founder.write(BEFORE);
            String cluster = founder.clusterId();
            Instance joiner = life.startSome(1).get(0);
            life.messages.failingMethods = Set.of(RpcMethods.CATALOG_CHANGES, RpcMethods.CREATE_REPLICA);
            life.awaitClosely(() ->
                    joiner.node != null && joiner.node.cluster().clusterId().equals(cluster));

            life.checks.failureIsAllowed = true;
            founder.end();
            life.settle();

            assertThat(joiner.read()).isEqualTo(BEFORE);
            assertThat(joiner.clusterId()).isEqualTo(cluster);
        });
    }

    @Test
    default void aReplicaThatHasMissedTheStartOfTheWaitingStopsServingWithoutTheRecord() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            life.shards = 1;
            IntStream.range(0, 3).forEach(i -> life.startOn(new Machine("host" + i, "a")));
            life.settle();
            Instance lagging = life.all().stream()
                    .filter(one ->
                            ((EmbeddedNode) one.node).hosts().values().stream().noneMatch(ShardHost::isLeader))
                    .findFirst()
                    .orElseThrow();
            lagging.databaseFault = SimulatedDatabase.Fault.DOWN;
            life.messages.deaf = lagging;
            life.messages.failingMethods = Set.of(RpcMethods.CREATE_REPLICA); // The lagging replicas must stay.
            life.pass(6 * SECOND);
            lagging.awaitReady();

            life.startOn(new Machine("elsewhere", "b")); // A second zone exposes all groups.
            life.awaitClosely(() -> lagging.ask(node -> node.cluster().status().writesWait()));
            life.pass(SECOND / 2);

            assertThatThrownBy(() -> lagging.tell(node -> node.awaitReady(Duration.ofNanos(1))))
                    .hasMessageContaining("must reach its meeting place");
        });
    }

    private static Optional<String> risk(Instance instance) {
        return instance.ask(node -> node.cluster().status().machineLossRisk());
    }

    static boolean holds(Instance instance, int group) {
        return ((EmbeddedNode) instance.node).hosts().containsKey(group);
    }

    static void move(Instance target, int shard) {
        target.life.eventually(() -> {
            for (Instance from : target.life.all()) {
                if (from != target && holds(from, shard)) {
                    target.tell(node -> node.admin().moveReplica(shard, from.hostName(), node.name(), PATIENCE));
                }
            }
        });
    }
}
