package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.VersionedValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Increments and reads counters through any instance, and checks the results. Each counter must have a linearizable
 * {@link CounterHistory}, and may go back only after a recorded loss, as far as the {@link Faults} justify.
 */
final class Counters {

    static final String TWO_CLUSTERS = "two clusters serve";

    /** With up to three shards, each shard has at least one of these keys. */
    private final List<Counter> counters =
            Stream.of("a", "b", "c", "d").map(Counter::new).toList();

    private static final class Counter {
        final Bytes key;
        final CounterHistory history = new CounterHistory();
        long version;
        long writtenNanos;

        /** The version of each value that was read since the last loss. */
        Map<Bytes, Long> versions = new HashMap<>();

        Counter(String key) {
            this.key = Bytes.utf8(key);
        }
    }

    /** The reads that a lease has answered on the calling thread. */
    long readsAtOnce;

    private final Life life;

    /** The clusters in the order in which they first served. */
    private final List<String> clusters = new ArrayList<>();

    private boolean nextClusterLosesWrites;
    private ToLongFunction<Bytes> floor = key -> 0;
    private int clustersAtLoss;

    Counters(Life life) {
        this.life = life;
    }

    /** Calls random instances until the life ends, sometimes in bursts. */
    void keepCalling() {
        if (!life.instances.isEmpty() && !life.isIdle) {
            Instance instance = life.pick(life.instances);
            Counter counter = life.pick(counters);
            CompletableFuture<Boolean> served = call(instance, counter, life.chance(2));
            if (life.leaseReads) {
                served.thenAccept(succeeded -> {
                    if (succeeded) {
                        readEverywhere(counter);
                    }
                });
            }
        }
        boolean critical = life.instances.stream().anyMatch(instance -> instance.stopping);
        life.threads.time.after(
                life.between(0, life.chance(2) ? 3 * MILLI : critical ? 200 * MILLI : 1_500 * MILLI),
                this::keepCalling);
    }

    /** Reads a counter on all ready instances, often enough to earn leases. A paused instance reads as it resumes. */
    private void readEverywhere(Counter counter) {
        for (Instance instance : life.instances) {
            instance.after(0, () -> {
                if (instance.unreadiness == null) {
                    new Call(instance, counter, false).send();
                    for (int i = 0; i < 2; i++) {
                        readsAtOnce += instance.readsAtOnce(counter.key) ? 1 : 0;
                    }
                }
            });
        }
    }

    /** Calls an instance steadily until the life ends. No call may fail. */
    void requireService(Instance instance) {
        call(instance, life.pick(counters), life.chance(2))
                .thenAccept(served -> life.check(served || instance.isDead(), () -> "a call fails on " + instance));
        instance.after(life.between(0, 20 * MILLI), () -> requireService(instance));
    }

    void callAny(Instance instance) {
        call(instance, life.pick(counters), life.chance(2));
    }

    /** Increments the counters that have had no write for a while, and returns the time of the oldest last write. */
    long writeNeglected(Instance instance, long nanos) {
        long oldestNanos = life.now();
        for (Counter counter : counters) {
            oldestNanos = Math.min(oldestNanos, counter.writtenNanos);
            if (life.now() - counter.writtenNanos > nanos) {
                call(instance, counter, true);
            }
        }
        return oldestNanos;
    }

    /** Increments or reads every counter. The result shows whether all calls have succeeded. */
    CompletableFuture<Boolean> callAll(Instance instance, boolean writes) {
        return counters.stream()
                .map(counter -> call(instance, counter, writes))
                .reduce((a, b) -> a.thenCombine(b, Boolean::logicalAnd))
                .orElseThrow();
    }

    /**
     * Records a loss. If the cluster has ended, the writes disappear only when its successor serves.
     *
     * @param remaining returns the value below which a counter must not fall
     */
    void lossRecorded(boolean clusterEnded, ToLongFunction<Bytes> remaining) {
        floor = remaining;
        clustersAtLoss = clusters.size();
        nextClusterLosesWrites |= clusterEnded;
        if (!clusterEnded) {
            life.traffic.survivorsContinue();
        }
        forgetWrites();
    }

    private void forgetWrites() {
        for (Counter counter : counters) {
            counter.history.lose();
            counter.versions = new HashMap<>();
            counter.version = life.shipsLog() ? 0 : counter.version;
        }
        life.traffic.forgetWrites();
    }

    /** Returns the values that must not be lost. */
    Map<Bytes, Long> acknowledged() {
        return counters.stream()
                .collect(Collectors.toMap(counter -> counter.key, counter -> counter.history.highest()));
    }

    /** Must be called at the end of the life. */
    void checkHistories() {
        for (Counter counter : counters) {
            String violation = counter.history.end();
            life.check(violation == null, () -> violation + " of " + counter.key.toUtf8());
        }
    }

    private CompletableFuture<Boolean> call(Instance instance, Counter counter, boolean writes) {
        CompletableFuture<Boolean> served = new CompletableFuture<>();
        instance.soon(() -> {
            if (instance.node == null) {
                served.complete(false);
            } else {
                new Call(instance, counter, writes).send().thenAccept(served::complete);
            }
        });
        return served;
    }

    private final class Call {
        private final Instance instance;
        private final Counter counter;
        private final boolean writes;
        private final CounterHistory.Call outcome;
        private final long leastVersion;
        private final Map<Bytes, Long> versions;
        private final int knownClusters = clusters.size();
        private final ToLongFunction<Bytes> knownFloor = floor;

        Call(Instance instance, Counter counter, boolean writes) {
            this.instance = instance;
            this.counter = counter;
            this.writes = writes;
            this.outcome = counter.history.begin(writes);
            this.leastVersion = counter.version;
            this.versions = counter.versions;
        }

        CompletableFuture<Boolean> send() {
            long startNanos = life.now();
            instance.verdict.check();
            AsyncKeyValueStore store = instance.node.asyncStore();
            CompletableFuture<Long> result = writes
                    ? store.increment(counter.key, 1)
                    : store.get(counter.key)
                            .thenApply(found -> found.map(this::valueOf).orElse(0L));
            return result.handle((value, thrown) -> {
                Throwable failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
                if (failure == null && !instance.isDead() && !instance.excused) {
                    check(value);
                } else if (failure instanceof NotAppliedException && !instance.isDead()) {
                    outcome.refused();
                } else if (failure != null && !(failure instanceof ElastickvException)) {
                    life.threads.fail(failure);
                }
                if (failure != null) {
                    instance.verdict.callFailed(startNanos);
                }
                return failure == null;
            });
        }

        private long valueOf(VersionedValue found) {
            if (!instance.excused) {
                // A restore from the log keeps the versions, so a key whose last writes are lost has an older version.
                boolean restored = !clusters.contains(instance.node.cluster().clusterId())
                        && !(life.shipsLog() && nextClusterLosesWrites);
                life.check(
                        !restored || found.version() >= leastVersion,
                        () -> "a restore lowers a version on " + instance);
                counter.version = Math.max(counter.version, found.version());
                if (life.shipsLog() && versions == counter.versions) {
                    life.check(
                            versions.computeIfAbsent(found.value(), value -> found.version()) == found.version(),
                            () -> "a version changes without a write on " + instance);
                }
            }
            return Long.parseLong(found.value().toUtf8());
        }

        private void check(long value) {
            life.note(value);
            counter.writtenNanos = writes ? life.now() : counter.writtenNanos;
            String cluster = instance.node.cluster().clusterId();
            if (!clusters.contains(cluster)) {
                clusters.add(cluster);
                if (nextClusterLosesWrites) {
                    nextClusterLosesWrites = false;
                    forgetWrites();
                }
            }
            String call =
                    ": " + instance + (writes ? " increments " : " reads ") + counter.key.toUtf8() + " = " + value;
            life.check(clusters.indexOf(cluster) + 1 >= knownClusters, () -> TWO_CLUSTERS + call);
            // An earlier call may have been answered before the loss, unless a new cluster has answered.
            boolean followsLoss = knownFloor == floor || clusters.indexOf(cluster) >= clustersAtLoss;
            long least = followsLoss && !nextClusterLosesWrites ? floor.applyAsLong(counter.key) : 0;
            life.check(value - (writes ? 1 : 0) >= least, () -> Faults.EXCESSIVE_LOSS + call + " after " + least);
            String violation = outcome.returned(value);
            life.check(violation == null, () -> violation + call);
        }
    }
}
