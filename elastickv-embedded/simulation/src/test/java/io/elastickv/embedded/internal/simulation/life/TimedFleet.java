package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.placement.plan.HandOverRule;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** A cluster without random outliers, under a steady load whose calls must succeed and are timed. */
final class TimedFleet {
    private final Life life;
    private final Map<Instance, List<Long>> putNanos = new HashMap<>();

    Duration timeout = Duration.ofSeconds(5);

    TimedFleet(Life life, int instances, int shards, boolean leaseReads, MeetingPlaceWait wait) {
        this.life = life;
        life.shards = shards;
        life.leaseReads = leaseReads;
        life.waits = List.of(wait);
        life.logLimits = LogLimits.DEFAULT;
        life.network.fixDelay(MILLI / 2);
        life.network.removeOutliers();
        life.startSettled(instances);
        life.isIdle = true;
        life.pass(HandOverRule.NEWCOMER_MILLIS * MILLI + 20 * SECOND);
        keepCalling();
        life.pass(5 * SECOND);
    }

    private void keepCalling() {
        life.threads.time.after(life.between(1, 20 * MILLI), this::keepCalling);
        Instance caller = life.pick(life.instances);
        caller.after(0, () -> {
            Bytes key = Bytes.utf8("k" + life.random.nextInt(1_000));
            long began = life.now();
            AsyncKeyValueStore store = caller.node.asyncStore().withTimeout(timeout);
            CompletableFuture<?> call = life.chance(4)
                    ? store.put(key, key).thenRun(() -> record(caller, life.now() - began))
                    : store.get(key);
            var unused = call.whenComplete(
                    (result, failure) -> life.check(failure == null, () -> "a call fails: " + failure));
        });
    }

    private void record(Instance caller, long nanos) {
        putNanos.computeIfAbsent(caller, first -> new ArrayList<>()).add(nanos);
    }

    /** Lets 15 s pass, and returns the 99th percentile of the other instances' puts in virtual nanoseconds. */
    long p99Without(Instance excluded) {
        putNanos.clear();
        life.pass(15 * SECOND);
        putNanos.remove(excluded);
        List<Long> sorted =
                putNanos.values().stream().flatMap(List::stream).sorted().toList();
        return sorted.get(sorted.size() * 99 / 100);
    }

    static List<Integer> groupsLedBy(Instance instance) {
        return replicasOn(instance).stream()
                .filter(ShardHost::isLeader)
                .map(ShardHost::groupId)
                .toList();
    }

    static Collection<ShardHost> replicasOn(Instance instance) {
        return ((EmbeddedNode) instance.node).hosts().values();
    }

    Instance leaderOf(int group) {
        return life.instances.stream()
                .filter(one -> groupsLedBy(one).contains(group))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the term of each group. */
    Map<Integer, Long> terms() {
        return life.instances.stream()
                .flatMap(one -> replicasOn(one).stream())
                .collect(Collectors.toMap(
                        ShardHost::groupId, host -> host.group().status().term(), Math::max));
    }

    List<String> warnings() {
        return life.instances.stream()
                .flatMap(one -> one.warnings.stream())
                .filter(line -> line.contains("is slow"))
                .toList();
    }
}
