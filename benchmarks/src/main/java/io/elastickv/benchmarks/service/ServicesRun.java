package io.elastickv.benchmarks.service;

import io.elastickv.api.AsyncDistributedMap;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.FencedLock;
import io.elastickv.api.KeyValueStore;
import io.elastickv.benchmarks.BenchmarkCluster;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Turns;
import io.elastickv.benchmarks.measure.Workload;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Measures the cost of maps, functions, locks, transactions and watches, each relative to plain puts through the same
 * nodes.
 */
public final class ServicesRun {

    private static final int CONTENDERS = 16;
    private static final int WATCHERS = 10_000;
    private static final int WATCHED_PUTS = 500;

    private final Turns turns;
    private final Bytes[] keys;
    private final Bytes value;
    private final int outstanding;
    private final List<ElastickvNode> nodes = new ArrayList<>();

    /** Runs the operations that block. */
    private final ExecutorService caller = Executors.newSingleThreadExecutor();

    public ServicesRun(Turns turns, int keyCount, int valueBytes, int outstanding) {
        this.turns = turns;
        this.keys = Workload.keys(keyCount);
        this.value = Workload.value(0, valueBytes);
        this.outstanding = outstanding;
    }

    /** Runs the benchmark and returns the number of failed operations. */
    public long run(BenchmarkCluster.Settings settings, Path directory) throws IOException, InterruptedException {
        try (BenchmarkCluster cluster = BenchmarkCluster.start(settings, directory)) {
            nodes.addAll(cluster.nodes());
            List<AsyncDistributedMap<Bytes, Bytes>> maps = nodes.stream()
                    .map(node -> node.map("m", Codecs.bytes(), Codecs.bytes()).async())
                    .toList();
            turns.compare(
                    "map.put against store.put",
                    load(outstanding, i -> any(maps, i).put(key("", i), value)),
                    puts("plain:"));
            new BoundedMapRun(turns, cluster, keys.length, value.length(), outstanding).run();
            contention();
            alone(nodes.get(0));
            long failed = new WatchRun(turns, cluster, keys.length, value.length(), outstanding).run();
            return failed + turns.failed() + manyWatchers();
        } finally {
            caller.shutdownNow();
        }
    }

    private static <T> T any(List<T> all, long index) {
        return all.get((int) (index % all.size()));
    }

    private Bytes key(String prefix, long index) {
        return Bytes.utf8(prefix + keys[Math.floorMod(Workload.mix(index), keys.length)].toUtf8());
    }

    private static Supplier<ClosedLoop> load(int atATime, LongFunction<CompletableFuture<?>> call) {
        return () -> new ClosedLoop(call::apply, atATime, Long.MAX_VALUE);
    }

    private Supplier<ClosedLoop> puts(String prefix) {
        return load(outstanding, i -> any(nodes, i).asyncStore().put(key(prefix, i), value));
    }

    private Supplier<ClosedLoop> blocking(Runnable calls) {
        return load(1, i -> CompletableFuture.runAsync(calls, caller));
    }

    private void contention() throws InterruptedException {
        Bytes hot = Bytes.utf8("hot");
        Codec<Long> numbers = Codecs.int64();
        Supplier<ClosedLoop> puts =
                load(CONTENDERS, i -> any(nodes, i).asyncStore().put(hot, numbers.encode(i)));
        turns.compare(
                "compute against put, " + CONTENDERS + " on one key",
                load(
                        CONTENDERS,
                        i -> any(nodes, i)
                                .map("n", Codecs.bytes(), numbers)
                                .async()
                                .merge(hot, 1L, Long::sum)),
                puts);
        nodes.forEach(node -> node.functions().register("add", (entry, argument) -> {
            entry.set(numbers.encode(entry.value().map(numbers::decode).orElse(0L) + 1));
            return argument;
        }));
        turns.compare(
                "a function against put, likewise",
                load(CONTENDERS, i -> any(nodes, i).functions().callAsync("add", hot, Bytes.empty())),
                puts);
    }

    private void alone(ElastickvNode node) throws InterruptedException {
        KeyValueStore store = node.store();
        Bytes here = Bytes.utf8("{a}");
        Bytes there = Bytes.utf8("{b}"); // The two keys are in slots 15495 and 3300.
        FencedLock lock = node.coordination().lock("{a}");
        turns.compare(
                "lock and unlock against two puts",
                blocking(() -> {
                    lock.lock();
                    try {
                        lock.fence();
                    } finally {
                        lock.unlock();
                    }
                }),
                blocking(() -> List.of(here, here).forEach(key -> store.put(key, value))));
        turns.compare(
                "a transaction over two shards against two puts",
                blocking(() -> store.transact(tx -> {
                    tx.put(here, value);
                    tx.put(there, value);
                    return true;
                })),
                blocking(() -> List.of(here, there).forEach(key -> store.put(key, value))));
    }

    /** Measures event delivery to many watchers and returns the number of events that did not arrive. */
    private long manyWatchers() throws InterruptedException {
        List<DistributedMap<Long, Bytes>> maps = nodes.stream()
                .map(node -> node.map("w", Codecs.int64(), Codecs.bytes()))
                .toList();
        CountDownLatch missing = new CountDownLatch(WATCHERS * WATCHED_PUTS);
        long startNanos = System.nanoTime();
        for (int i = 0; i < WATCHERS; i++) {
            any(maps, i).watch().listen(change -> missing.countDown());
        }
        long subscribedNanos = System.nanoTime();
        for (long i = 0; i < WATCHED_PUTS; i++) {
            any(maps, i).put(i, value);
        }
        boolean all = missing.await(2, TimeUnit.MINUTES);
        System.out.printf(
                Locale.ROOT,
                "%,d watchers on one map: subscribed in %.1f s; %d puts reached %s of them in %.1f s%n",
                WATCHERS,
                (subscribedNanos - startNanos) / 1e9,
                WATCHED_PUTS,
                all ? "all" : "NOT all",
                (System.nanoTime() - subscribedNanos) / 1e9);
        return missing.getCount();
    }
}
