package io.elastickv.benchmarks.storage;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.benchmarks.cluster.SingleNode;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.CpuClock;
import io.elastickv.benchmarks.measure.Workload;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/**
 * Measures the CPU time of small operations by repeating them for a fixed time. Each method takes one sample and
 * returns microseconds per item. Every sample uses new random keys or continues the previous scan. Reusing the same
 * keys would keep their entries in the processor's cache, however large the store is.
 */
final class SampledCosts {

    static final int VALUE_BYTES = 100;
    static final int RANGE_KEYS = 10;

    private static final int OUTSTANDING = 256;
    private static final int PAGE_KEYS = 1_000;
    private static final int MAX_NEW_KEYS = 20_000;

    private final SingleNode node;
    private final int entries;
    private final Duration window;
    private long samples;
    private ScanCursor cursor = ScanCursor.START;
    private Iterator<Map.Entry<Bytes, Bytes>> mapEntries = Collections.emptyIterator();

    /** Creates an instance for a store or map that holds the keys with the indices from 0 to {@code entries - 1}. */
    SampledCosts(SingleNode node, int entries, Duration window) {
        this.node = node;
        this.entries = entries;
        this.window = window;
    }

    double put() throws InterruptedException {
        return pipelined(OUTSTANDING, random -> {
            int index = Math.floorMod(random, entries);
            return node.store().async().put(Workload.key(index), Workload.value(index, VALUE_BYTES));
        });
    }

    /** Inserts a few keys and deletes them again, so that the size of the store hardly changes. */
    double insert() throws InterruptedException {
        long first = ++samples << 32;
        BulkWrites added =
                new BulkWrites(index -> Workload.key(first + index), Math.min(entries, MAX_NEW_KEYS), VALUE_BYTES);
        CpuClock clock = new CpuClock();
        BulkWrites.pipeline(
                added.count(),
                OUTSTANDING,
                index -> node.store().async().put(added.keys().apply(index), Workload.value(index, VALUE_BYTES)));
        double micros = clock.elapsedMicros();
        added.deleteFrom(node.store());
        return micros / added.count();
    }

    double get() throws InterruptedException {
        return pipelined(
                OUTSTANDING,
                random -> node.store()
                        .async()
                        .get(Workload.key(Math.floorMod(random, entries)))
                        .thenApply(found -> found.orElseThrow()));
    }

    /** Reads ranges from the partition of {@link Workload#partitionKey}, which must hold {@code keys} keys. */
    double range(int keys) throws InterruptedException {
        var partition = node.store().partition(Workload.PARTITION);
        return pipelined(
                OUTSTANDING / 4,
                random -> partition
                        .from(Workload.partitionKey(Math.floorMod(random, keys)))
                        .async()
                        .list(RANGE_KEYS)
                        .thenApply(found -> found.get(0)));
    }

    double mapRange() throws InterruptedException {
        var range = node.map().range();
        return pipelined(
                1,
                random -> range.from(Workload.key(Math.floorMod(random, entries)))
                        .async()
                        .list(RANGE_KEYS)
                        .thenApply(found -> found.get(0)));
    }

    double size() throws InterruptedException {
        KeyValueStore store = node.store();
        return pipelined(1, random -> store.async().size().thenAccept(this::checkSize));
    }

    double mapSize() throws InterruptedException {
        DistributedMap<Bytes, Bytes> map = node.map();
        return pipelined(1, random -> map.async().size().thenAccept(this::checkSize));
    }

    private void checkSize(long size) {
        SingleNode.expect("the size", entries, size);
    }

    double scan() {
        CpuClock clock = new CpuClock();
        long end = System.nanoTime() + window.toNanos();
        long keys = 0;
        while (keys == 0 || System.nanoTime() - end < 0) {
            ScanPage page = node.store().scan(cursor, PAGE_KEYS);
            keys += page.keys().size();
            cursor = page.next();
        }
        return clock.elapsedMicros() / keys;
    }

    double mapScan() {
        CpuClock clock = new CpuClock();
        long end = System.nanoTime() + window.toNanos();
        long count = 0;
        while (count == 0 || System.nanoTime() - end < 0) {
            for (int i = 0; i < PAGE_KEYS; i++, count++) {
                if (!mapEntries.hasNext()) {
                    mapEntries = node.map().entries().iterator();
                }
                mapEntries.next();
            }
        }
        return clock.elapsedMicros() / count;
    }

    /** Repeats an operation, which receives a random number, with several operations in flight. */
    private double pipelined(int outstanding, LongFunction<CompletableFuture<?>> operation)
            throws InterruptedException {
        long seed = ++samples << 32;
        CpuClock clock = new CpuClock();
        ClosedLoop loop = new ClosedLoop(index -> operation.apply(Workload.mix(seed + index)), outstanding);
        TimeUnit.NANOSECONDS.sleep(window.toNanos());
        SingleNode.expect("the number of failed operations", 0, loop.stopAndCountFailed());
        return clock.elapsedMicros() / loop.succeeded();
    }
}
