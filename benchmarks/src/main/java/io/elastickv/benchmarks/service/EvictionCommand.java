package io.elastickv.benchmarks.service;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.MapPolicy;
import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.benchmarks.cluster.ReleaseOption;
import io.elastickv.benchmarks.cluster.SingleNode;
import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.measure.MarkdownTable;
import io.elastickv.benchmarks.measure.OptionLimits;
import io.elastickv.benchmarks.service.AccessPattern.Target;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.samples.TemporaryDirectory;
import io.elastickv.spring.cache.CacheSettings;
import io.elastickv.spring.cache.ElastickvCacheManager;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.stream.DoubleStream;
import org.springframework.cache.Cache;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Compares the hit rate of eviction with Caffeine's. Each row runs one node in a JVM of its own. */
@Command(
        name = "eviction",
        description = "Uses a full cache in several patterns, and compares the hit rate with Caffeine's at the same"
                + " size. Fails if a write to another map fails.")
public final class EvictionCommand implements Callable<Integer> {
    private static final int HEAP_MEGABYTES = 128;
    private static final int PROCESS_MEGABYTES = 400;
    private static final int VALUE_BYTES = 16_000;

    /** The size of the values does not affect a limit in entries. */
    private static final int SMALL_VALUE_BYTES = 100;

    private static final int MAX_SIZE = 1_000;
    private static final int REQUESTS_PER_OTHER_WRITE = 50;

    private enum Limit {
        /** A Spring cache without limits fills the node. */
        MEMORY,
        POLICY,
        /** The only size limit of release 0.3.0, which its Spring caches used too. */
        VIEW
    }

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--requests", paramLabel = "N", description = "The number of reads, of which half warm up.")
    private int requests = 30_000;

    @Option(names = "--storage", split = ",", paramLabel = "off-heap|heap", description = "Where values are kept.")
    private List<StorageEngine> engines = List.of(StorageEngine.HEAP, StorageEngine.OFF_HEAP);

    @Option(
            names = "--patterns",
            split = ",",
            paramLabel = "zipfian|once|moving|scan",
            description = "How keys are used.")
    private List<AccessPattern> patterns = List.of(AccessPattern.values());

    @Mixin
    private ReleaseOption release = new ReleaseOption();

    @Mixin
    private Workspace workspace = new Workspace();

    @Override
    public Integer call() throws IOException {
        OptionLimits.check(spec, "--requests", requests, 1_000, 2_000_000);
        MarkdownTable table = new MarkdownTable(
                spec.commandLine().getOut(),
                3,
                List.of(
                        "Pattern",
                        "Storage",
                        "Limit",
                        "Mean entries",
                        "Hits, %",
                        "Caffeine, %",
                        "Ratio",
                        "Release, %",
                        "Skipped puts"));
        for (AccessPattern pattern : patterns) {
            for (StorageEngine engine : engines) {
                table.row(row(pattern, engine, Limit.MEMORY));
                table.row(row(pattern, engine, Limit.POLICY));
            }
        }
        return 0;
    }

    private List<String> row(AccessPattern pattern, StorageEngine engine, Limit limit) throws IOException {
        Map<String, Double> own = measureInChild(pattern, engine, limit);
        Map<String, Double> released =
                limit == Limit.POLICY && release.isGiven() ? measureInChild(pattern, engine, Limit.VIEW) : Map.of();
        double hits = Objects.requireNonNull(own.get("hits"));
        double caffeine = Objects.requireNonNull(own.get("caffeine"));
        List<String> row = new ArrayList<>(List.of(pattern.toString(), engine.toString(), limit.toString()));
        DoubleStream.of(
                        Objects.requireNonNull(own.get("entries")),
                        hits,
                        caffeine,
                        hits / caffeine,
                        released.getOrDefault("hits", Double.NaN),
                        own.getOrDefault("skipped", 0.0))
                .forEach(figure -> row.add(MarkdownTable.number(figure)));
        return row;
    }

    private Map<String, Double> measureInChild(AccessPattern pattern, StorageEngine engine, Limit limit)
            throws IOException {
        try (TemporaryDirectory directory = workspace.create()) {
            return ChildJvm.measure(
                    release.classPath(limit == Limit.VIEW),
                    EvictionCommand.class,
                    HEAP_MEGABYTES,
                    pattern,
                    engine.name(),
                    limit,
                    requests,
                    directory.path());
        }
    }

    /** Measures one cache in the child JVM. */
    public static void main(String[] args) {
        ChildJvm.serveFigures(() -> {
            AccessPattern pattern = AccessPattern.valueOf(args[0]);
            StorageEngine engine = StorageEngine.valueOf(args[1]);
            Limit limit = Limit.valueOf(args[2]);
            long memoryBytes = (long) (engine == StorageEngine.HEAP ? HEAP_MEGABYTES : PROCESS_MEGABYTES) << 20;
            int valuesInMemory = (int) (memoryBytes / VALUE_BYTES);
            // The JVM and the node's reserves leave about a sixth of the memory to a cache.
            int size = limit == Limit.MEMORY ? valuesInMemory / 6 : MAX_SIZE;
            int[] trace = pattern.trace(Integer.parseInt(args[3]), size, 10 * valuesInMemory);
            try (SingleNode node = SingleNode.startWithMemoryLimit(engine, memoryBytes, Path.of(args[4]))) {
                Run run = new Run(node.node(), pattern, trace, size);
                return limit == Limit.MEMORY ? run.onSpringCache() : run.onMap(limit);
            }
        });
    }

    /** One thread replays the trace, so that all caches see the same order of requests. */
    private record Run(ElastickvNode node, AccessPattern pattern, int[] trace, int size) {
        Map<String, Double> onSpringCache() {
            var manager = new ElastickvCacheManager(node, CacheSettings.defaults());
            Cache cache = manager.getCache("rows");
            Map<String, Double> figures = new HashMap<>(measure(
                    new Target(key -> cache.get(key) != null, key -> cache.put(key, new byte[VALUE_BYTES])),
                    node.map("spring.cache.rows", Codecs.utf8(), Codecs.bytes())::size,
                    0));
            manager.close();
            figures.put("skipped", (double) manager.statistics("rows").skippedPuts());
            return figures;
        }

        Map<String, Double> onMap(Limit limit) {
            var plain = node.map("rows", Codecs.utf8(), Codecs.bytes());
            if (limit == Limit.POLICY) {
                plain.setPolicy(MapPolicy.none().withMaxSize(size));
            }
            var map = limit == Limit.VIEW ? plain.withMaxSize(size) : plain;
            Bytes value = Bytes.copyOf(new byte[SMALL_VALUE_BYTES]);
            return measure(
                    new Target(key -> map.get("k" + key).isPresent(), key -> map.put("k" + key, value)),
                    map::size,
                    size);
        }

        private Map<String, Double> measure(Target cache, LongSupplier entries, int leastCaffeineSize) {
            var orders = node.map("orders", Codecs.int64(), Codecs.utf8());
            var sizes = new LongSummaryStatistics();
            double hits = hitPercentage(cache, request -> {
                if (request % REQUESTS_PER_OTHER_WRITE == 0) {
                    orders.put((long) request, "order");
                    if (request >= trace.length / 2) {
                        sizes.accept(entries.getAsLong());
                    }
                }
            });
            SingleNode.expect(
                    "the number of orders", (trace.length - 1) / REQUESTS_PER_OTHER_WRITE + 1L, orders.size());
            var caffeine = Caffeine.newBuilder()
                    .maximumSize(Math.max(leastCaffeineSize, (long) sizes.getAverage()))
                    .executor(Runnable::run)
                    .<Integer, Boolean>build();
            Target baseline = new Target(key -> caffeine.getIfPresent(key) != null, key -> caffeine.put(key, true));
            return Map.of(
                    "entries", sizes.getAverage(), "hits", hits, "caffeine", hitPercentage(baseline, request -> {}));
        }

        private double hitPercentage(Target cache, IntConsumer afterRequest) {
            int warmUp = trace.length / 2;
            int hits = 0;
            for (int i = 0; i < trace.length; i++) {
                if (pattern.access(cache, trace[i], size) && i >= warmUp) {
                    hits++;
                }
                afterRequest.accept(i);
            }
            return 100.0 * hits / (trace.length - warmUp);
        }
    }
}
