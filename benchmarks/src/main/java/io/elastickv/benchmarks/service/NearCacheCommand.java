package io.elastickv.benchmarks.service;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.benchmarks.cluster.SingleNode;
import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.measure.MarkdownTable;
import io.elastickv.benchmarks.measure.OptionLimits;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.samples.TemporaryDirectory;
import io.elastickv.spring.cache.CacheSettings;
import io.elastickv.spring.cache.ElastickvCacheManager;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Compares the cost of a hit in the near cache with the cost of a hit in Spring's Caffeine cache. */
@Command(
        name = "near-cache",
        description = "Compares a hit in the near cache with a hit in Spring's Caffeine cache, through a @Cacheable "
                + "proxy and through Cache.get. Plain Caffeine has no limits. Bounded Caffeine has the near cache's "
                + "size limit, expiry and statistics. The caches take turns, and the table shows the median round.")
public final class NearCacheCommand implements Callable<Integer> {
    private static final int WARMUP_ROUNDS = 2;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--threads", split = ",", paramLabel = "N", description = "The numbers of reading threads.")
    private List<Integer> threads = List.of(1, 8);

    @Option(names = "--keys", paramLabel = "N", description = "The number of distinct keys.")
    private int keys = 1000;

    @Option(names = "--rounds", paramLabel = "N", description = "The number of measurements of each cache.")
    private int rounds = 7;

    @Option(names = "--millis", paramLabel = "MS", description = "How long each measurement lasts.")
    private int millis = 300;

    @Mixin
    private Workspace workspace = new Workspace();

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        OptionLimits.check(spec, "--keys", keys, 1, 100_000);
        OptionLimits.check(spec, "--rounds", rounds, 1, 1000);
        OptionLimits.check(spec, "--millis", millis, 1, 60_000);
        threads.forEach(count -> OptionLimits.check(spec, "--threads", count, 1, 1024));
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
        try (TemporaryDirectory directory = workspace.create();
                SingleNode node = SingleNode.start(StorageEngine.HEAP, directory.path());
                var near = new CacheHits(
                        new ElastickvCacheManager(
                                node.node(), CacheSettings.defaults().withNearCache(options)),
                        keys);
                var plainCaffeine = new CacheHits(new CaffeineCacheManager(), keys);
                var boundedCaffeine = new CacheHits(bounded, keys)) {
            print(List.of(near, plainCaffeine, boundedCaffeine));
        }
        return 0;
    }

    private void print(List<CacheHits> caches) throws InterruptedException, ExecutionException {
        MarkdownTable table = new MarkdownTable(
                spec.commandLine().getOut(),
                1,
                List.of(
                        "Call",
                        "Threads",
                        "Near cache, ns",
                        "Plain Caffeine, ns",
                        "Ratio",
                        "Bounded Caffeine, ns",
                        "Ratio"));
        for (CacheHits.Call call : CacheHits.Call.values()) {
            for (int count : threads) {
                table.row(measure(caches, call, count));
            }
        }
    }

    private List<String> measure(List<CacheHits> caches, CacheHits.Call call, int threadCount)
            throws InterruptedException, ExecutionException {
        List<Samples> nanos = caches.stream().map(cache -> new Samples()).toList();
        for (int round = -WARMUP_ROUNDS; round < rounds; round++) {
            for (int i = 0; i < caches.size(); i++) {
                double cost = caches.get(i).measure(call, threadCount, Duration.ofMillis(millis));
                if (round >= 0) {
                    nanos.get(i).add(cost);
                }
            }
        }
        double near = nanos.get(0).median();
        List<String> cells = new ArrayList<>(List.of(call.title, "" + threadCount, MarkdownTable.number(near)));
        for (Samples other : nanos.subList(1, nanos.size())) {
            cells.add(MarkdownTable.number(other.median()));
            cells.add(MarkdownTable.number(near / other.median()));
        }
        return cells;
    }
}
