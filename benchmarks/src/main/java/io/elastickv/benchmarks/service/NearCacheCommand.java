package io.elastickv.benchmarks.service;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.benchmarks.BenchmarkMain;
import io.elastickv.benchmarks.SingleNode;
import io.elastickv.benchmarks.measure.MarkdownTable;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.spring.cache.CacheSettings;
import io.elastickv.spring.cache.ElastickvCacheManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.util.FileSystemUtils;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Compares the cost of a hit in the near cache with the cost of a hit in Spring's Caffeine cache. */
@Command(
        name = "near-cache",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        usageHelpAutoWidth = true,
        description = "Compares a hit in the near cache with a hit in Spring's Caffeine cache, through a @Cacheable "
                + "proxy and through Cache.get. Plain Caffeine has no limits. Bounded Caffeine has the near cache's "
                + "size limit, expiry and statistics. The caches take turns, and the table shows the median round.")
public final class NearCacheCommand implements Callable<Integer> {
    private static final int WARMUP_ROUNDS = 2;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--threads",
            split = ",",
            paramLabel = "N",
            defaultValue = "1,8",
            description = "The numbers of reading threads. Default: ${DEFAULT-VALUE}")
    private List<Integer> threads = List.of();

    @Option(
            names = "--keys",
            paramLabel = "N",
            defaultValue = "1000",
            description = "The number of distinct keys. Default: ${DEFAULT-VALUE}")
    private int keys = 1000;

    @Option(
            names = "--rounds",
            paramLabel = "N",
            defaultValue = "7",
            description = "The number of measurements of each cache. Default: ${DEFAULT-VALUE}")
    private int rounds = 7;

    @Option(
            names = "--millis",
            paramLabel = "MS",
            defaultValue = "300",
            description = "How long each measurement lasts. Default: ${DEFAULT-VALUE}")
    private int millis = 300;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        BenchmarkMain.check(spec, "--keys", keys, 1, 100_000);
        BenchmarkMain.check(spec, "--rounds", rounds, 1, 1000);
        BenchmarkMain.check(spec, "--millis", millis, 1, 60_000);
        threads.forEach(count -> BenchmarkMain.check(spec, "--threads", count, 1, 1024));
        // The limits are wide enough that no entry is evicted or read again during the run.
        NearCacheOptions options = NearCacheOptions.defaults()
                .withMaxEntries(Math.max(10_000, 4 * keys))
                .withMaxBytes(1L << 30)
                .withMaxStaleness(Duration.ofDays(1));
        var bounded = new CaffeineCacheManager();
        bounded.setCaffeine(Caffeine.newBuilder()
                .maximumSize(options.maxEntries())
                .expireAfterWrite(options.maxStaleness())
                .recordStats());
        Path directory = Files.createTempDirectory("elastickv-near-cache");
        try (SingleNode node = SingleNode.start(StorageEngine.HEAP, directory);
                var near = new CacheHits(
                        new ElastickvCacheManager(
                                node.node(), CacheSettings.defaults().withNearCache(options)),
                        keys);
                var plainCaffeine = new CacheHits(new CaffeineCacheManager(), keys);
                var boundedCaffeine = new CacheHits(bounded, keys)) {
            print(List.of(near, plainCaffeine, boundedCaffeine));
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
        return 0;
    }

    private void print(List<CacheHits> caches) throws InterruptedException, ExecutionException {
        MarkdownTable table = new MarkdownTable(
                spec.commandLine().getOut(),
                2,
                List.of(
                        "Call",
                        "Clock",
                        "Threads",
                        "Near cache, ns",
                        "Plain Caffeine, ns",
                        "Ratio",
                        "Bounded Caffeine, ns",
                        "Ratio"));
        for (CacheHits.Call call : CacheHits.Call.values()) {
            for (int count : threads) {
                double[][] cpu = new double[caches.size()][rounds];
                double[][] elapsed = new double[caches.size()][rounds];
                for (int round = -WARMUP_ROUNDS; round < rounds; round++) {
                    for (int i = 0; i < caches.size(); i++) {
                        CacheHits.Cost cost = caches.get(i).measure(call, count, Duration.ofMillis(millis));
                        if (round >= 0) {
                            cpu[i][round] = cost.cpuNanos();
                            elapsed[i][round] = cost.elapsedNanos();
                        }
                    }
                }
                table.row(row(call, "thread CPU", count, cpu));
                table.row(row(call, "elapsed", count, elapsed));
            }
        }
    }

    private static List<String> row(CacheHits.Call call, String clock, int threads, double[][] nanos) {
        double near = median(nanos[0]);
        List<String> cells =
                new ArrayList<>(List.of(call.title, clock, Integer.toString(threads), MarkdownTable.number(near)));
        for (int i = 1; i < nanos.length; i++) {
            cells.add(MarkdownTable.number(median(nanos[i])));
            cells.add(MarkdownTable.number(near / median(nanos[i])));
        }
        return cells;
    }

    private static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }
}
