package io.elastickv.benchmarks.service;

import io.elastickv.api.AsyncDistributedMap;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Turns;
import io.elastickv.benchmarks.measure.Workload;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Compares puts on maps with puts on the store. */
public record MapRun(Turns turns, BenchmarkCluster cluster, int keyCount, int valueBytes, int outstanding) {
    private static final int BOUND = 10_000;

    /** Measures puts on a map without a bound, and returns the number of failed calls. */
    public long puts() throws InterruptedException {
        Bytes value = Workload.value(0, valueBytes);
        Bytes[] keys = Workload.keys(keyCount);
        List<AsyncDistributedMap<Bytes, Bytes>> maps = cluster.nodes().stream()
                .map(node -> node.map("m", Codecs.bytes(), Codecs.bytes()).async())
                .toList();
        return turns.compare(
                "map.put against store.put",
                () -> load(i -> maps.get((int) (i % maps.size())).put(key("", keys, i), value)),
                () -> load(i -> cluster.node(i).asyncStore().put(key("plain:", keys, i), value)));
    }

    private static Bytes key(String prefix, Bytes[] keys, long index) {
        return Bytes.utf8(prefix + Workload.pick(keys, index).toUtf8());
    }

    /** Measures inserts into a full map, each of which causes an eviction, and returns the number of failed calls. */
    long boundedInserts() throws InterruptedException {
        Bytes value = Workload.value(0, valueBytes);
        Bytes[] keys = Workload.keys(keyCount);
        List<AsyncDistributedMap<Long, Bytes>> maps = cluster.nodes().stream()
                .map(node -> node.map("b", Codecs.int64(), Codecs.bytes())
                        .withMaxSize(BOUND)
                        .async())
                .toList();
        AtomicLong newKeys = new AtomicLong();
        return turns.compare(
                "new keys into a full bounded map against store.put",
                () -> load(i -> maps.get((int) (i % maps.size())).put(newKeys.incrementAndGet(), value)),
                () -> load(i -> cluster.node(i).asyncStore().put(Workload.pick(keys, i), value)));
    }

    private ClosedLoop load(ClosedLoop.Operation operation) {
        return new ClosedLoop(operation, outstanding);
    }
}
