package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.AFTER;
import static io.elastickv.embedded.internal.simulation.life.Scripts.BEFORE;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripted lives that lose a machine or a zone, and have the checks of a {@link FleetLife}. */
interface FleetScripts {
    @ParameterizedTest
    @EnumSource
    default void theMachineWithBothInstancesIsLost(Outage.Kind kind) {
        promised(life -> {
            Machine shared = new Machine("shared", "");
            Instance first = life.startOn(shared);
            life.startOn(shared);
            life.settle();
            first.write(BEFORE);

            Outage.ofMachine(life, shared, kind);

            life.awaitReady(life.startSome(1));
            assertThat(life.instances.get(0).read()).isEqualTo(BEFORE);
            assertThat(life.serving(life.all())).isEqualTo(1);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    default void aMachineIsLostDuringARolloutOfTwo(int victim) {
        promised(life -> {
            life.startSettled(2);
            life.awaitReady(life.startSome(1));
            List<Instance> all = life.all();
            all.get(0).stop();
            // The third instance is the last one to learn that only a pair is left.
            life.awaitClosely(() -> ((EmbeddedNode) all.get(1).node)
                    .hosts().values().stream()
                            .map(host -> host.group().members().lastConfiguration())
                            .anyMatch(last ->
                                    last != null && last.voters().stream().noneMatch(voter -> voter.startsWith("m1"))));

            Outage.ofMachine(life, all.get(victim).machine, Outage.Kind.KILLED);

            life.settle();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"z0", "z1", "z2"})
    default void aZoneIsLostAfterAHandOver(String zone) {
        promised(life -> {
            life.shards = 4;
            IntStream.range(0, 6).forEach(i -> life.startOn(new Machine("host" + i, "z" + i % 3)));
            life.settle();
            life.stopAndWait(life.all().subList(0, 2));

            Outage.ofZone(life, zone, Outage.Kind.KILLED);

            life.settle();
        });
    }

    @Test
    default void scalingOutHelpsAfterAScaleInThatLeftTooLittleRoom() {
        promised(life -> {
            life.shards = 12;
            life.capacityBytes = 200_000;
            life.logLimits = LogLimits.DEFAULT;
            life.settings = builder -> builder.replicationFactor(2);
            Instance staying = life.startSettled(8).get(0);
            life.eventually(() -> assertThat(life.all())
                    .allMatch(one -> ((EmbeddedNode) one.node).hosts().size() <= 6));
            List<Bytes> keys = keys(220);
            Bytes value = Bytes.copyOf(new byte[1_000]);
            keys.forEach(
                    key -> staying.tell(node -> staying.join(node.asyncStore().put(key, value))));

            life.isIdle = true; // The downtime has no limit while room is missing.
            life.checks.failureIsAllowed = true;
            life.all().subList(1, 8).forEach(Instance::stop);
            life.pass(45 * SECOND);
            life.isIdle = false;
            Instance added = life.startSettled(7).get(0);

            added.tell(node -> assertThat(keys)
                    .allMatch(key -> added.join(node.asyncStore().get(key)).isPresent()));
        });
    }

    @Test
    default void aSuspendedInstanceDoesNotAnswerAfterItsSuccessorHasWritten() {
        promised(life -> {
            Instance old = life.startSettled(1).get(0);
            Outage outage = Outage.ofMachine(life, old.machine, Outage.Kind.SUSPENDED);
            life.startSettled(1).get(0).write(AFTER);

            outage.end();

            life.pass(2 * SECOND);
            life.settle();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    default void oneShardIsRebuiltWhileAnotherOneServes(int lostVoters) {
        promised(life -> {
            life.waits = List.of(MeetingPlaceWait.ALWAYS);
            life.shards = 6;
            Instance any = life.startSettled(9).get(0);
            life.eventually(() -> assertThat(any.replicas()).anyMatch(voters -> keepCatalog(life, voters)));
            life.settle();
            List<ShardInfo> shards = any.ask(node -> node.cluster().shards());
            ShardInfo lost = shards.stream()
                    .filter(shard -> keepCatalog(life, shard.replicas()))
                    .findFirst()
                    .orElseThrow();
            List<String> victims = lost.replicas().subList(0, lostVoters);
            ShardInfo spared = shards.stream()
                    .filter(shard ->
                            shard.replicas().stream().filter(victims::contains).count() < 2)
                    .findFirst()
                    .orElseThrow();
            Bytes lostKey = keyIn(any, lost);
            Bytes sparedKey = keyIn(any, spared);
            String cluster = any.clusterId();
            increment(any, lostKey);

            life.checks.failureIsAllowed = true;
            life.all().stream().filter(one -> victims.contains(one.hostName())).forEach(Instance::end);
            List<Instance> survivors = life.all();
            Instance caller = survivors.get(0);
            life.pass(3 * SECOND); // The spared shard may need an election.
            for (int i = 1; i <= 50; i++) {
                assertThat(increment(caller, sparedKey)).isEqualTo(i);
                life.pass(300 * MILLI);
            }

            life.settle();
            assertThat(increment(caller, lostKey)).isEqualTo(2);
            assertThat(caller.clusterId()).isEqualTo(cluster);
            assertThat(life.instances).as("no survivor has restarted").isEqualTo(survivors);
        });
    }

    /** Returns whether the catalog keeps its majority without these nodes. */
    private static boolean keepCatalog(Life life, List<String> nodes) {
        return life.instances.stream()
                        .filter(one -> nodes.contains(one.hostName()))
                        .filter(one -> ((EmbeddedNode) one.node).hosts().containsKey(Catalog.GROUP))
                        .count()
                < 2;
    }

    private static long increment(Instance instance, Bytes key) {
        return instance.ask(node -> instance.join(node.asyncStore().increment(key, 1)));
    }

    private static Bytes keyIn(Instance instance, ShardInfo shard) {
        return instance.ask(node -> keys(100).stream()
                .filter(key -> node.cluster().shardOfSlot(KeySlot.of(key)).id() == shard.id())
                .findFirst()
                .orElseThrow());
    }

    private static List<Bytes> keys(int count) {
        return IntStream.range(0, count).mapToObj(i -> Bytes.utf8("key" + i)).toList();
    }

    private static void promised(Consumer<Life> script) {
        Scripts.script(life -> {
            FleetLife.promise(life);
            script.accept(life);
        });
    }
}
