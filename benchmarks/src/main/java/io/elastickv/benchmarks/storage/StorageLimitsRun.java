package io.elastickv.benchmarks.storage;

import static io.elastickv.benchmarks.cluster.SingleNode.TIMEOUT;
import static io.elastickv.benchmarks.cluster.SingleNode.expect;
import static io.elastickv.benchmarks.measure.ProcessUsage.secondsSince;
import static io.elastickv.benchmarks.storage.SampledCosts.RANGE_KEYS;
import static io.elastickv.benchmarks.storage.SampledCosts.VALUE_BYTES;

import com.google.errorprone.annotations.FormatMethod;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.KeySlot;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.SlotView;
import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.benchmarks.cluster.SingleNode;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.ProcessUsage;
import io.elastickv.benchmarks.measure.Workload;
import io.elastickv.embedded.StorageEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** Runs one scenario of the {@code storage-limits} command. */
public final class StorageLimitsRun {

    public enum Scenario {
        LARGE_SLOT,
        LARGE_VALUES,
        SLOT_MERGE,
        DELETE
    }

    private static final int SLOT = KeySlot.of(Workload.PARTITION);
    private static final int PAGING_ROUNDS = 5;

    private final StorageEngine engine;
    private final int percent;
    private final Duration settle;
    private final Map<String, Double> figures = new LinkedHashMap<>();

    private StorageLimitsRun(StorageEngine engine, int percent, Duration settle) {
        this.engine = engine;
        this.percent = percent;
        this.settle = settle;
    }

    /** Runs a scenario in a new JVM, and returns its figures under their descriptions. */
    static Map<String, Double> fork(
            Scenario scenario, StorageEngine engine, int percent, int settleSeconds, Path directory) {
        long heapMegabytes = engine == StorageEngine.HEAP ? 256 + 32L * percent : 128;
        return ChildJvm.measure(
                StorageLimitsRun.class, heapMegabytes, scenario, percent, settleSeconds, directory, engine);
    }

    /** The entry point of the JVM that {@link #fork} starts. */
    public static void main(String[] args) {
        StorageLimitsRun run = new StorageLimitsRun(
                StorageEngine.valueOf(args[4]), Integer.parseInt(args[1]), Duration.ofSeconds(Long.parseLong(args[2])));
        ChildJvm.serveFigures(() -> run.run(Scenario.valueOf(args[0]), Path.of(args[3], "node")));
    }

    private Map<String, Double> run(Scenario scenario, Path directory) throws InterruptedException {
        try (SingleNode node = SingleNode.start(engine, directory)) {
            switch (scenario) {
                case LARGE_SLOT -> largeSlot(node);
                case LARGE_VALUES -> largeValues(node);
                case SLOT_MERGE -> slotMerge(node);
                case DELETE -> delete(node);
            }
        }
        return figures;
    }

    private void largeSlot(SingleNode node) throws InterruptedException {
        // The smaller slot is measured twice. The first time only warms up the JVM, and its figures are replaced.
        for (int keys : new int[] {scaled(47_000), scaled(47_000), scaled(470_000)}) {
            new BulkWrites(Workload::partitionKey, keys, VALUE_BYTES).putInto(node.store());
            node.awaitCheckpoints();
            SampledCosts costs = new SampledCosts(node, keys, Duration.ofMillis(scaled(400)));
            double cheapest = Double.MAX_VALUE;
            for (int round = 0; round < PAGING_ROUNDS; round++) {
                cheapest = Math.min(cheapest, costs.scan());
            }
            record(cheapest, "Paging through one slot of %,d keys, CPU µs per key", keys);
            Histogram micros = listWhileWriting(node.store(), keys);
            String listing = "Listing 10 keys of a slot of %,d keys during writes, %s latency in ms";
            record(micros.getValueAtPercentile(50) / 1e3, listing, keys, "median");
            record(micros.getMaxValue() / 1e3, listing, keys, "highest");
        }
    }

    /** Returns the latencies of listing some keys while 16 writers each add a key to the slot and delete it again. */
    private Histogram listWhileWriting(KeyValueStore store, int keys) throws InterruptedException {
        ClosedLoop writers = new ClosedLoop(
                index -> store.async()
                        .put(Workload.partitionKey(keys + index), Workload.value(index, VALUE_BYTES))
                        .thenCompose(version -> store.async().delete(Workload.partitionKey(keys + index))),
                16);
        SlotView slot = store.slot(SLOT);
        Histogram micros = new Histogram(3);
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(scaled(3_000));
        do {
            long start = System.nanoTime();
            expect(
                    "the number of listed keys",
                    RANGE_KEYS,
                    slot.keys(RANGE_KEYS).size());
            micros.recordValue(TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - start));
        } while (System.nanoTime() - end < 0);
        expect("the number of failed writes", 0, writers.stopAndCountFailed());
        return micros;
    }

    private void largeValues(SingleNode node) throws InterruptedException {
        BulkWrites values = new BulkWrites(Workload::key, scaled(150_000), 10_000);
        double dataBytes = (double) values.count() * (Workload.KEY_BYTES + values.valueBytes());
        ProcessUsage.Memory empty = ProcessUsage.Memory.now();
        for (String step : new String[] {"the fill", "one overwrite"}) {
            values.putInto(node.store());
            expect("the size after " + step, values.count(), node.store().size());
            TimeUnit.MILLISECONDS.sleep(settle.toMillis() / 4);
            record(
                    ProcessUsage.Memory.now().growth(empty, engine) / dataBytes,
                    "Memory for %,.0f MB of 10 kB values after %s, as a multiple of the data",
                    dataBytes / 1e6,
                    step);
        }
    }

    private void slotMerge(SingleNode node) throws InterruptedException {
        BulkWrites entries = new BulkWrites(Workload::partitionKey, scaled(200_000), 500);
        ClusterAdmin admin = node.node().admin();
        int left = node.node().cluster().shardOfSlot(SLOT).id();
        admin.splitShard(left, SLOT, TIMEOUT);
        entries.putInto(node.store());
        node.awaitCheckpoints();
        long start = System.nanoTime();
        admin.mergeShards(left, TIMEOUT);
        double seconds = secondsSince(start);
        expect(
                "the size of the merged slot",
                entries.count(),
                node.store().slot(SLOT).size());
        long mebibytes = ((long) entries.count() * (Workload.KEY_BYTES + entries.valueBytes())) >> 20;
        record(seconds, "Merging one slot of %,d entries and %,d MiB, seconds", entries.count(), mebibytes);
    }

    private void delete(SingleNode node) throws InterruptedException {
        BulkWrites entries = new BulkWrites(Workload::key, scaled(3_000_000), VALUE_BYTES);
        recordFootprint(node, "of a new node");
        entries.putInto(node.store());
        expect("the size after the fill", entries.count(), node.store().size());
        recordFootprint(node, String.format(Locale.ROOT, "with %,d entries", entries.count()));
        entries.deleteFrom(node.store());
        TimeUnit.MILLISECONDS.sleep(settle.toMillis());
        recordFootprint(node, settle.toSeconds() + " s after deleting all entries");
        node.close();
        long start = System.nanoTime();
        expect("the size after the restart", 0, node.reopen());
        record(secondsSince(start), "Restart after deleting all entries, in the same JVM, seconds");
    }

    private void recordFootprint(SingleNode node, String when) {
        ProcessUsage.Memory memory = ProcessUsage.Memory.now();

        if (engine == StorageEngine.HEAP) {
            record(memory.heapUsed() / 1e6, "Live heap %s, MB", when);
        } else {
            record(
                    memory.resident() < 0 ? Double.NaN : memory.resident() / 1e6,
                    "Resident memory %s, including a heap of %,.0f MB, MB",
                    when,
                    memory.heapCommitted() / 1e6);
        }
        record(node.diskBytes() / 1e6, "Disk space %s, MB", when);
    }

    private int scaled(int amount) {
        return (int) ((long) amount * percent / 100);
    }

    @FormatMethod
    private void record(double figure, String description, Object... arguments) {
        figures.put(String.format(Locale.ROOT, description, arguments), figure);
    }
}
