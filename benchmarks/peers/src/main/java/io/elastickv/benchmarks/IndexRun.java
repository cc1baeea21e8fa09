package io.elastickv.benchmarks;

import io.elastickv.api.KeySlot;
import io.elastickv.benchmarks.measure.CpuClock;
import io.elastickv.benchmarks.measure.ProcessUsage;
import io.elastickv.benchmarks.measure.Workload;
import io.elastickv.embedded.internal.storage.memory.KeyTreeIndex;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/** Measures one candidate of the {@code index} command in its own JVM. */
final class IndexRun {

    enum Candidate {
        KEY_TREE,
        SKIP_LIST,
        MVSTORE,
        MAPDB;

        OrderedIndex create() {
            return switch (this) {
                case KEY_TREE -> new KeyTreeIndex();
                case SKIP_LIST -> new LibraryIndexes.SkipList();
                case MVSTORE -> new LibraryIndexes.MvStore();
                case MAPDB -> new LibraryIndexes.MapDb();
            };
        }
    }

    private static final int INSERTS_BETWEEN_CLOCK_READS = 1_000;
    private static final int QUERY_ROUNDS = 3;
    private static final long QUERY_ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private final OrderedIndex index;
    private final boolean oneSlot;
    private int keys;
    private long queries;

    private IndexRun(OrderedIndex index, boolean oneSlot) {
        this.index = index;
        this.oneSlot = oneSlot;
    }

    /**
     * Runs the measurement. The arguments are the name of the index, the number of slots, the number of keys and the
     * seconds allowed for inserting the keys.
     */
    public static void main(String[] args) {
        IndexRun run = new IndexRun(Candidate.valueOf(args[0]).create(), Integer.parseInt(args[1]) == 1);
        ChildJvm.serve(args, directory -> run.run(Integer.parseInt(args[2]), Integer.parseInt(args[3])));
    }

    /** Returns the figures in the order of {@link IndexCommand}'s columns. */
    private Map<String, Double> run(int wantedKeys, int insertSeconds) {
        ProcessUsage.trimNativeHeap();
        ProcessUsage.Memory empty = ProcessUsage.Memory.now();
        CpuClock clock = new CpuClock();
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(insertSeconds);
        do {
            for (int i = 0; i < INSERTS_BETWEEN_CLOCK_READS && keys < wantedKeys; i++) {
                byte[] key = key(keys++);
                index.add(slot(key), key);
            }
        } while (keys < wantedKeys && System.nanoTime() - end < 0);
        index.flush();
        double insertMicros = clock.elapsedMicros();
        ProcessUsage.Memory full = ProcessUsage.Memory.now();
        int firstSlot = slot(key(0));
        SingleNode.expect(
                "the number of keys in slot " + firstSlot,
                IntStream.range(0, keys).filter(i -> slot(key(i)) == firstSlot).count(),
                index.count(firstSlot, new byte[0]));

        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put("keys", (double) keys);
        figures.put("insert", insertMicros / keys);
        figures.put("seek", query(key -> index.keys(slot(key), key, 10).size()));
        figures.put("count", query(key -> index.count(slot(key), key)));
        figures.put("heap", (double) (full.heapUsed() - empty.heapUsed()) / keys);
        figures.put("off heap", full.residentGrowth(empty) / keys);
        return figures;
    }

    /**
     * Measures a query that starts at a random key of the index. Returns the CPU microseconds per query in the fastest
     * of several rounds.
     */
    private double query(ToLongFunction<byte[]> foundKeys) {
        double cheapest = Double.MAX_VALUE;
        for (int round = 0; round < QUERY_ROUNDS; round++) {
            long before = queries;
            CpuClock clock = new CpuClock();
            long end = System.nanoTime() + QUERY_ROUND_NANOS;
            do {
                if (foundKeys.applyAsLong(key(Math.floorMod(Workload.mix(queries++), keys))) < 1) {
                    throw new IllegalStateException("the index does not find a key that was added");
                }
            } while (System.nanoTime() - end < 0);
            cheapest = Math.min(cheapest, clock.elapsedMicros() / (queries - before));
        }
        return cheapest;
    }

    private static byte[] key(int number) {
        return Workload.key(number).toByteArray();
    }

    private int slot(byte[] key) {
        return oneSlot ? 0 : KeySlot.of(key);
    }
}
