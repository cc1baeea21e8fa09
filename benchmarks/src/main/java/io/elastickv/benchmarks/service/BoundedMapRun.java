package io.elastickv.benchmarks.service;

import io.elastickv.api.AsyncDistributedMap;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.benchmarks.BenchmarkCluster;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Turns;
import io.elastickv.benchmarks.measure.Workload;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Compares inserts into a full bounded map, each of which causes an eviction, with plain puts. */
record BoundedMapRun(Turns turns, BenchmarkCluster cluster, int keyCount, int valueBytes, int outstanding) {
    private static final int BOUND = 10_000;

    /** Prints the result and returns the number of failed calls. */
    long run() throws InterruptedException {
        Bytes value = Workload.value(0, valueBytes);
        Bytes[] keys = Workload.keys(keyCount);
        List<AsyncDistributedMap<Long, Bytes>> maps = cluster.nodes().stream()
                .map(node -> node.map("b", Codecs.int64(), Codecs.bytes())
                        .withMaxSize(BOUND)
                        .async())
                .toList();
        AtomicLong newKeys = new AtomicLong();
        long failedBefore = turns.failed();
        turns.compare(
                "new keys into a full bounded map against store.put",
                () -> load(i -> maps.get((int) (i % maps.size())).put(newKeys.incrementAndGet(), value)),
                () -> load(i ->
                        cluster.nodeFor(i).asyncStore().put(keys[Math.floorMod(Workload.mix(i), keys.length)], value)));
        return turns.failed() - failedBefore;
    }

    private ClosedLoop load(ClosedLoop.Operation operation) {
        return new ClosedLoop(operation, outstanding, Long.MAX_VALUE);
    }
}
