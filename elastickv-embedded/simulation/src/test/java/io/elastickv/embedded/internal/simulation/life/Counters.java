package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.VersionedValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/**
 * Increments and reads counters through any instance, and checks the results. A call must see every increment that
 * ended before the call began, no two increments return the same value, and no counter exceeds the increments that may
 * have taken effect. Only a recorded loss lets a counter go back.
 */
final class Counters {
    static final String LOST_WRITE = "an acknowledged write is missing";
    static final String TWO_CLUSTERS = "two clusters serve";

    /** With up to three shards, each shard has at least one of these keys. */
    private final List<Counter> counters =
            Stream.of("a", "b", "c", "d").map(Counter::new).toList();

    private static final class Counter {
        final Bytes key;
        final Set<Long> returned = new HashSet<>();
        long least;
        long most;
        long version;

        Counter(String key) {
            this.key = Bytes.utf8(key);
        }
    }

    private final Life life;

    /** The clusters in the order in which they first served. */
    private final List<String> clusters = new ArrayList<>();

    /** Changes whenever the counters may have gone back. */
    private int epoch;

    private boolean nextClusterLosesWrites;

    Counters(Life life) {
        this.life = life;
    }

    /** Calls random instances until the life ends, sometimes in bursts. */
    void keepCalling() {
        if (!life.instances.isEmpty()) {
            call(life.pick(life.instances), life.pick(counters), life.chance(2));
        }
        boolean critical = life.instances.stream().anyMatch(instance -> instance.stopping);
        life.threads.time.after(
                life.between(0, life.chance(2) ? 3 * MILLI : critical ? 200 * MILLI : 1_500 * MILLI),
                this::keepCalling);
    }

    /** Increments or reads every counter. The result tells whether all calls have succeeded. */
    CompletableFuture<Boolean> callAll(Instance instance, boolean writes) {
        return counters.stream()
                .map(counter -> call(instance, counter, writes))
                .reduce((a, b) -> a.thenCombine(b, Boolean::logicalAnd))
                .orElseThrow();
    }

    /** Records a loss. If the cluster has ended, the writes disappear only when its successor serves. */
    void lossRecorded(boolean clusterEnded) {
        nextClusterLosesWrites |= clusterEnded;
        forgetWrites();
    }

    private void forgetWrites() {
        epoch++;
        for (Counter counter : counters) {
            counter.least = 0;
            counter.returned.clear();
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
        private final long least;
        private final long leastVersion;
        private final int firstEpoch = epoch;
        private final int knownClusters = clusters.size();

        Call(Instance instance, Counter counter, boolean writes) {
            this.instance = instance;
            this.counter = counter;
            this.writes = writes;
            this.least = counter.least;
            this.leastVersion = counter.version;
        }

        CompletableFuture<Boolean> send() {
            AsyncKeyValueStore store = instance.node.asyncStore();
            counter.most += writes ? 1 : 0;
            CompletableFuture<Long> result = writes
                    ? store.increment(counter.key, 1)
                    : store.get(counter.key)
                            .thenApply(found -> found.map(this::valueOf).orElse(0L));
            return result.handle((value, thrown) -> {
                Throwable failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
                if (failure == null && !instance.isDead() && !instance.excused) {
                    check(value);
                } else if (failure instanceof NotAppliedException) {
                    counter.most -= writes && !instance.isDead() ? 1 : 0;
                } else if (failure != null && !(failure instanceof ElastickvException)) {
                    life.threads.fail(failure);
                }
                return failure == null;
            });
        }

        private long valueOf(VersionedValue found) {
            if (!instance.excused) {
                boolean restored = !clusters.contains(instance.node.cluster().clusterId());
                life.check(
                        !restored || found.version() >= leastVersion,
                        () -> "a restore lowers a version on " + instance);
                counter.version = Math.max(counter.version, found.version());
            }
            return Long.parseLong(found.value().toUtf8());
        }

        private void check(long value) {
            life.note(value);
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
            life.check(value <= counter.most, () -> "a write was repeated or comes from elsewhere" + call);
            if (firstEpoch == epoch) {
                life.check(
                        writes ? value > least && counter.returned.add(value) : value >= least,
                        () -> LOST_WRITE + call + " after " + least);
                counter.least = Math.max(counter.least, value);
            }
        }
    }
}
