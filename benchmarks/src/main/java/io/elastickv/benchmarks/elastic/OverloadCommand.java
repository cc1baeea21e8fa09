package io.elastickv.benchmarks.elastic;

import static io.elastickv.benchmarks.measure.ProcessUsage.secondsSince;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.MarkdownTable;
import io.elastickv.benchmarks.measure.OptionLimits;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures how many calls succeed while calls arrive faster than the cluster can serve them. */
@Command(
        name = "overload",
        description = "Starts asynchronous calls at multiples of the capacity of three nodes in this process, and"
                + " prints the successful calls per second as a share of that capacity.")
public final class OverloadCommand implements Callable<Integer> {

    /** The kinds of calls. */
    public enum Kind {
        PUT,
        MERGE,
        TRANSACTION
    }

    private static final int KEYS = 100_000;
    private static final int IN_FLIGHT = 1_024;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--calls", split = ",", description = "The kinds of calls: ${COMPLETION-CANDIDATES}.")
    private List<Kind> kinds = List.of(Kind.values());

    @Option(names = "--loads", split = ",", description = "The multiples of the capacity.")
    private List<Integer> loads = List.of(1, 2, 10);

    @Option(names = "--quota", description = "The process's percentage of one processor, or 0. Needs root on Linux.")
    private int quota;

    @Option(names = "--warmup", description = "The seconds for each warm-up and each measurement of a capacity.")
    private int warmup = 5;

    @Option(names = "--seconds", description = "How long the calls of each load arrive.")
    private int seconds = 10;

    @Mixin
    private Workspace workspace = new Workspace();

    @Override
    public Integer call() throws IOException, InterruptedException {
        OptionLimits.check(spec, "--quota", quota, 0, 10_000);
        OptionLimits.check(spec, "--warmup", warmup, 1, 3600);
        OptionLimits.check(spec, "--seconds", seconds, 1, 3600);
        loads.forEach(load -> OptionLimits.check(spec, "--loads", load, 1, 1000));
        BenchmarkCluster.Settings settings = new BenchmarkCluster.Settings(8, StorageEngine.HEAP);
        try (TemporaryDirectory directory = workspace.create();
                CpuQuota limit = new CpuQuota(quota, 20);
                BenchmarkCluster cluster = new BenchmarkCluster(settings, directory.path())) {
            for (Kind kind : kinds) {
                capacity(calls(kind, cluster), warmup);
            }
            limit.limit(List.of(ProcessHandle.current().pid()));
            // An overload leaves background work behind, so all capacities are measured first.
            Map<Kind, Double> capacities = new EnumMap<>(Kind.class);
            for (Kind kind : kinds) {
                capacities.put(kind, capacity(calls(kind, cluster), warmup));
            }
            List<String> titles = new ArrayList<>(List.of("Call", "Capacity, calls/s"));
            loads.forEach(load -> titles.add(load + " times"));
            MarkdownTable table = new MarkdownTable(spec.commandLine().getOut(), 1, titles);
            for (Kind kind : kinds) {
                LongFunction<CompletableFuture<?>> calls = calls(kind, cluster);
                double capacity = Objects.requireNonNull(capacities.get(kind));
                List<String> row =
                        new ArrayList<>(List.of(kind.name().toLowerCase(Locale.ROOT), MarkdownTable.number(capacity)));
                for (int load : loads) {
                    row.add(offer(calls, capacity, load));
                }
                table.row(row);
            }
        }
        return 0;
    }

    private static LongFunction<CompletableFuture<?>> calls(Kind kind, BenchmarkCluster cluster) {
        List<DistributedMap<Long, Long>> maps = cluster.nodes().stream()
                .map(node -> node.map("overload", Codecs.int64(), Codecs.int64()))
                .toList();
        return number -> {
            int index = (int) (number % maps.size());
            DistributedMap<Long, Long> map = maps.get(index);
            ElastickvNode node = cluster.node(index);
            long key = number % KEYS;
            return switch (kind) {
                case PUT -> map.async().put(key, 1L);
                case MERGE -> map.async().merge(key, 1L, Long::sum);
                case TRANSACTION ->
                    node.asyncStore().transact(transaction -> {
                        transaction.put(map, key, transaction.get(map, key).orElse(0L) - 1);
                        transaction.put(map, KEYS + key, 1L);
                        return true;
                    });
            };
        };
    }

    private static double capacity(LongFunction<CompletableFuture<?>> calls, int seconds) throws InterruptedException {
        long began = System.nanoTime();
        ClosedLoop loop = new ClosedLoop(calls::apply, IN_FLIGHT);
        TimeUnit.SECONDS.sleep(seconds);
        double rate = loop.succeeded() / secondsSince(began);
        loop.stopAndCountFailed();
        return rate;
    }

    /** Returns the successful calls, and in parentheses the started calls, as shares of the capacity. */
    private String offer(LongFunction<CompletableFuture<?>> calls, double capacity, int load)
            throws InterruptedException {
        LongAdder succeeded = new LongAdder();
        Semaphore ended = new Semaphore(0);
        long began = System.nanoTime();
        int started = 0;
        for (double elapsed = 0; elapsed < seconds; elapsed = secondsSince(began)) {
            if (started >= elapsed * capacity * load) {
                TimeUnit.MILLISECONDS.sleep(1);
                continue;
            }
            CompletableFuture<?> _ = calls.apply(started++).whenComplete((result, failure) -> {
                succeeded.add(failure == null ? 1 : 0);
                ended.release();
            });
        }
        ended.acquire(started);
        return String.format(
                Locale.ROOT,
                "%.2f (%.1f)",
                succeeded.sum() / secondsSince(began) / capacity,
                started / (double) seconds / capacity);
    }
}
