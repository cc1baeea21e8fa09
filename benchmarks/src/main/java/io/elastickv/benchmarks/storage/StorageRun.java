package io.elastickv.benchmarks.storage;

import static io.elastickv.benchmarks.cluster.SingleNode.TIMEOUT;
import static io.elastickv.benchmarks.cluster.SingleNode.expect;
import static io.elastickv.benchmarks.storage.SampledCosts.VALUE_BYTES;

import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeySlot;
import io.elastickv.api.PutOptions;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.benchmarks.cluster.SingleNode;
import io.elastickv.benchmarks.measure.CpuClock;
import io.elastickv.benchmarks.measure.ProcessUsage;
import io.elastickv.benchmarks.measure.Workload;
import io.elastickv.embedded.StorageEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Measures the rows of the {@code storage} command for one engine and one number of entries.
 *
 * <p>Code that the JIT has not compiled yet adds a fixed cost, which raises the cost per item most in a small store.
 * That could hide a cost per item that grows with the size of the store. The benchmark therefore first warms up the JVM
 * on a throwaway node. It then repeats each measurement and reports the lowest cost.
 */
final class StorageRun {

    private static final int WARM_UP_ENTRIES = 100_000;
    private static final int MAX_EXPIRING_KEYS = 10_000;

    /**
     * The maximum number of rounds for measurements that process the whole store, which take a long time. The number is
     * the same for all store sizes.
     */
    private static final int MAX_BULK_ROUNDS = 3;

    private static final int INDEX_WINDOWS = 20;

    /** One round of a row. */
    private interface Round {
        double measure() throws IOException, InterruptedException;
    }

    private final StorageEngine engine;
    private final int entries;
    private final Set<StorageRow> rows;
    private final int rounds;
    private final Duration window;
    private final Map<String, Double> figures = new HashMap<>();

    private StorageRun(StorageEngine engine, int entries, Set<StorageRow> rows, int rounds, Duration window) {
        this.engine = engine;
        this.entries = entries;
        this.rows = rows;
        this.rounds = rounds;
        this.window = window;
    }

    /** The entry point of the JVM that {@link StorageCommand} starts. */
    public static void main(String[] args) {
        StorageEngine engine = StorageEngine.valueOf(args[0]);
        int entries = Integer.parseInt(args[1]);
        Set<StorageRow> rows =
                Arrays.stream(args[2].split(",")).map(StorageRow::valueOf).collect(Collectors.toSet());
        int rounds = Integer.parseInt(args[3]);
        Duration window = Duration.ofMillis(Long.parseLong(args[4]));
        Path directory = Path.of(args[6]);
        ChildJvm.serveFigures(() -> {
            if (Boolean.parseBoolean(args[5])) {
                new StorageRun(engine, WARM_UP_ENTRIES, rows, 1, window).run(directory.resolve("warm-up"));
            }
            return new StorageRun(engine, entries, rows, rounds, window).run(directory.resolve("measured"));
        });
    }

    private Map<String, Double> run(Path directory) throws IOException, InterruptedException {
        BulkWrites fill = new BulkWrites(Workload::key, entries, VALUE_BYTES);
        Set<StorageRow> mapRows = Set.of(StorageRow.MAP_SCAN, StorageRow.MAP_SIZE, StorageRow.MAP_RANGE);
        if (!mapRows.containsAll(rows)) {
            try (SingleNode node = SingleNode.startWithoutRoutineCheckpoints(engine, directory.resolve("store"))) {
                measureMemory(node, fill);
                measureFiles(node, directory.resolve("backup"));
                measureRequests(node);
                measureSplitAndMerge(node);
                measureRange(node);
            }
        }
        if (mapRows.stream().anyMatch(rows::contains)) {
            try (SingleNode node = SingleNode.startWithoutRoutineCheckpoints(engine, directory.resolve("map"))) {
                fill.putInto(node.map());
                SampledCosts costs = new SampledCosts(node, entries, window);
                if (wants(StorageRow.MAP_RANGE)) {
                    // Repeated ranges make the node build an index, which the node checks for every five seconds.
                    new SampledCosts(node, entries, window.multipliedBy(INDEX_WINDOWS)).mapRange();
                }
                alternate(Map.of(
                        StorageRow.MAP_SCAN, costs::mapScan,
                        StorageRow.MAP_SIZE, costs::mapSize,
                        StorageRow.MAP_RANGE, costs::mapRange));
            }
        }
        return figures;
    }

    private void measureMemory(SingleNode node, BulkWrites fill) throws InterruptedException {
        System.gc();
        ProcessUsage.trimNativeHeap();
        ProcessUsage.Memory empty = ProcessUsage.Memory.now();
        fill.putInto(node.store());
        expect("the size after the fill", entries, node.store().size());
        // A hash table that is growing keeps its old memory for a moment.
        TimeUnit.NANOSECONDS.sleep(window.multipliedBy(3).toNanos());
        record(StorageRow.MEMORY, ProcessUsage.Memory.now().growth(empty, engine) / entries);
    }

    private void measureFiles(SingleNode node, Path backup) throws IOException, InterruptedException {
        int bulkRounds = Math.min(rounds, MAX_BULK_ROUNDS);
        if (wants(StorageRow.CHECKPOINT, StorageRow.CHECKPOINT_SIZE, StorageRow.DISK, StorageRow.RESTART)) {
            // A shard keeps two checkpoints, and deletes old log entries only after both checkpoints exist.
            for (int round = 0; round < Math.max(2, bulkRounds); round++) {
                measureCheckpoint(node);
            }
            node.awaitCheckpoints();
            record(StorageRow.DISK, (double) node.diskBytes() / entries);
        }
        repeat(StorageRow.BACKUP, bulkRounds, () -> {
            CpuClock clock = new CpuClock();
            long exported = node.node().backups().exportTo(backup, TIMEOUT).entries();
            double micros = clock.elapsedMicros();
            expect("the number of entries in the backup", entries, exported);
            Files.delete(backup);
            return micros / entries;
        });
        repeat(StorageRow.RESTART, bulkRounds, () -> {
            node.close();
            System.gc();
            CpuClock clock = new CpuClock();
            expect("the size after a restart", entries, node.reopen());
            return clock.elapsedMicros() / entries;
        });
    }

    private void measureCheckpoint(SingleNode node) throws InterruptedException {
        // A checkpoint reuses the files whose slots are unchanged, and each file covers many slots.
        new BulkWrites(Workload::key, Math.min(entries, KeySlot.COUNT / 4), VALUE_BYTES).putInto(node.store());
        node.awaitCheckpoints();
        CpuClock clock = new CpuClock();
        long bytes = node.checkpoint();
        record(StorageRow.CHECKPOINT, clock.elapsedMicros() / entries);
        record(StorageRow.CHECKPOINT_SIZE, (double) bytes / entries);
    }

    private void measureRequests(SingleNode node) throws IOException, InterruptedException {
        SampledCosts costs = new SampledCosts(node, entries, window);
        alternate(Map.of(
                StorageRow.PUT, costs::put,
                StorageRow.INSERT, costs::insert,
                StorageRow.GET, costs::get,
                StorageRow.SCAN, costs::scan,
                StorageRow.SIZE, costs::size));
        repeat(StorageRow.EXPIRY, Math.min(rounds, 3), () -> measureExpiry(node));
    }

    /** Lets keys in all slots expire at the same time, and measures from that time until the keys are removed. */
    private double measureExpiry(SingleNode node) throws InterruptedException {
        int keys = Math.min(entries, MAX_EXPIRING_KEYS);
        for (Duration delay = Duration.ofMillis(500); ; delay = delay.multipliedBy(2)) {
            Instant expiry = Instant.now().plus(delay);
            PutOptions options = PutOptions.defaults().expiry(Expiry.at(expiry));
            BulkWrites.pipeline(
                    keys,
                    256,
                    index -> node.store()
                            .async()
                            .put(Workload.key(~index), Workload.value(index, VALUE_BYTES), options));
            long remainingMillis = Duration.between(Instant.now(), expiry).toMillis();
            // If the writes took too long, some keys have expired already, and the attempt is repeated.
            if (remainingMillis > 0) {
                TimeUnit.MILLISECONDS.sleep(remainingMillis - 10);
                CpuClock clock = new CpuClock();
                SingleNode.await(
                        "the removal of expired keys", () -> node.store().size() == entries);
                return clock.elapsedMicros() / keys;
            }
        }
    }

    /** Splits one shard in each round and merges it again. Both costs include the checkpoints that follow. */
    private void measureSplitAndMerge(SingleNode node) throws InterruptedException {
        if (!wants(StorageRow.SPLIT, StorageRow.MERGE)) {
            return;
        }
        ClusterAdmin admin = node.node().admin();
        for (ShardInfo shard : node.node().cluster().shards().stream()
                .limit(Math.min(rounds, 3))
                .toList()) {
            SlotRange slots = shard.slots().get(0);
            SlotRange upper = new SlotRange(slots.first() + slots.size() / 2, slots.last());
            long moved = IntStream.range(0, entries)
                    .filter(index -> upper.contains(KeySlot.of(Workload.key(index))))
                    .count();
            CpuClock clock = new CpuClock();
            admin.splitShard(shard.id(), upper.first(), TIMEOUT);
            node.awaitCheckpoints();
            record(StorageRow.SPLIT, clock.elapsedMicros() / moved);
            clock = new CpuClock();
            admin.mergeShards(shard.id(), TIMEOUT);
            node.awaitCheckpoints();
            record(StorageRow.MERGE, clock.elapsedMicros() / moved);
        }
        expect("the size after the merges", entries, node.store().size());
    }

    /** Adds one partition with a tenth as many keys as the store, and reads ranges from it. */
    private void measureRange(SingleNode node) throws IOException, InterruptedException {
        if (wants(StorageRow.RANGE)) {
            int keys = entries / 10;
            new BulkWrites(Workload::partitionKey, keys, VALUE_BYTES).putInto(node.store());
            SampledCosts costs = new SampledCosts(node, entries, window);
            repeat(StorageRow.RANGE, rounds, () -> costs.range(keys));
        }
    }

    /**
     * Runs the measurements in rotation, one round of each at a time. The JIT compiler thus has time to work between
     * two rounds of the same measurement.
     */
    private void alternate(Map<StorageRow, Round> measurements) throws IOException, InterruptedException {
        for (int round = 0; round < rounds; round++) {
            for (Map.Entry<StorageRow, Round> row : new EnumMap<>(measurements).entrySet()) {
                repeat(row.getKey(), 1, row.getValue());
            }
        }
    }

    private void repeat(StorageRow row, int times, Round round) throws IOException, InterruptedException {
        for (int i = 0; i < times && wants(row); i++) {
            record(row, round.measure());
        }
    }

    private boolean wants(StorageRow... any) {
        return Arrays.stream(any).anyMatch(rows::contains);
    }

    private void record(StorageRow row, double figure) {
        figures.merge(row.name(), figure, Math::min);
    }
}
