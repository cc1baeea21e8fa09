package io.elastickv.benchmarks;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.benchmarks.cluster.SingleNode;
import io.elastickv.benchmarks.measure.ThreadLoad;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Keeps read leases alive by reading every shard up to 400 times per second on each given node. The keys are never
 * written. A read that is faster than a round trip shows that its node holds the lease.
 */
final class LeaseReader {
    private static final int READS_PER_PASS = 4;
    private static final long PAUSE_NANOS = 10_000_000;

    private final List<ElastickvNode> nodes;
    private final List<Bytes> keys;
    private final long roundTripNanos;
    private final AtomicLong passes = new AtomicLong();
    private final AtomicLong localPasses = new AtomicLong();
    private final ThreadLoad load;

    LeaseReader(List<ElastickvNode> nodes, int roundTripMicros) {
        this.nodes = nodes;
        keys = keyOfEachShard(nodes.get(0), "read-");
        roundTripNanos = roundTripMicros * 1_000L;
        load = new ThreadLoad(1, thread -> readAllShards());
    }

    static List<Bytes> keyOfEachShard(ElastickvNode node, String prefix) {
        Map<Integer, Bytes> keys = new TreeMap<>();
        for (int i = 0; keys.size() < node.cluster().shards().size(); i++) {
            Bytes key = Bytes.utf8(prefix + i);
            keys.putIfAbsent(node.cluster().explain(key).shard(), key);
        }
        return List.copyOf(keys.values());
    }

    private void readAllShards() {
        LockSupport.parkNanos(PAUSE_NANOS);
        boolean allLocal = true;
        for (ElastickvNode node : nodes) {
            for (Bytes key : keys) {
                allLocal &= readsLocally(node, key);
            }
        }
        passes.incrementAndGet();
        if (allLocal) {
            localPasses.incrementAndGet();
        }
    }

    /** Returns whether any of several reads was local, because the scheduler can delay a single read. */
    private boolean readsLocally(ElastickvNode node, Bytes key) {
        boolean local = false;
        for (int i = 0; i < READS_PER_PASS; i++) {
            long startNanos = System.nanoTime();
            var _ = node.store().get(key);
            local |= System.nanoTime() - startNanos < roundTripNanos;
        }
        return local;
    }

    /** Waits until every node holds the lease of every shard, and then restarts the counts of {@link #heldPercent}. */
    void awaitLeases() throws InterruptedException {
        // The pass in progress may have begun before a lease was lost.
        long enough = localPasses.get() + 2;
        SingleNode.await("read leases on all shards", () -> localPasses.get() >= enough);
        passes.set(0);
        localPasses.set(0);
    }

    /** Returns the percentage of the passes over the shards in which all leases were held. */
    double heldPercent() {
        return 100.0 * localPasses.get() / passes.get();
    }

    void stop() throws InterruptedException {
        ContenderMain.requireNoFailures(load.stopAndCountFailed());
    }
}
