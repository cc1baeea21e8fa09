package io.elastickv.benchmarks;

import io.elastickv.benchmarks.cluster.ReleaseOption;
import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.samples.Plot;
import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Compares Elastickv with other embeddable stores. The stores are measured alternately, each time in a new JVM. */
@Command(
        name = "elastickv-peers",
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        subcommands = {
            FootprintCommand.class,
            DiskCommand.class,
            BuildsCommand.class,
            ZonesCommand.class,
            IndexesCommand.class,
            TailCommand.class
        },
        description = "Compares Elastickv with other embeddable stores, using puts and gets of 100 bytes "
                + "through a random one of three nodes.")
public final class PeersMain implements Callable<Integer> {

    enum Store {
        ELASTICKV("Elastickv"),
        LEASES("Elastickv, leases"),
        DISPOSABLE("Elastickv, disposable"),
        /** The build of Elastickv that {@code --release} names. */
        RELEASE("Earlier release"),
        JGROUPS_RAFT("jgroups-raft engine"),
        RHEAKV("RheaKV"),
        HAZELCAST("Hazelcast");

        final String title;

        Store(String title) {
            this.title = title;
        }
    }

    /** The options that the stores need with any heap. */
    static final List<String> JVM_OPTIONS = List.of(
            // With a parallelism below 2, which is the default on two processors, CompletableFuture starts a thread for
            // each asynchronous callback.
            "-Djava.util.concurrent.ForkJoinPool.common.parallelism="
                    + Math.max(2, Runtime.getRuntime().availableProcessors() - 1),
            "--add-opens=java.base/java.util=ALL-UNNAMED",
            "--add-opens=java.base/java.nio=ALL-UNNAMED",
            "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
            "--add-opens=java.base/jdk.internal.ref=ALL-UNNAMED",
            "--add-opens=java.management/sun.management=ALL-UNNAMED",
            "--add-opens=jdk.management/com.sun.management.internal=ALL-UNNAMED");

    private record Figures(Samples perSecond, Samples cpuMicros) {}

    @Option(
            names = "--stores",
            split = ",",
            description = "The stores to measure. The first store is compared with the others.")
    private List<Store> stores = List.of(Store.ELASTICKV, Store.JGROUPS_RAFT, Store.RHEAKV, Store.HAZELCAST);

    @Mixin
    private ReleaseOption release = new ReleaseOption();

    @Option(names = "--plot", description = "An SVG file for a chart of the results.")
    private @Nullable Path plot;

    @Option(names = "--rounds", description = "How often each store is measured.")
    private int rounds = 3;

    @Option(names = "--warmup", description = "The warm-up seconds for puts. Gets warm up for 40 %% of this time.")
    private int warmup = 40;

    @Option(names = "--seconds", description = "How long each measurement lasts.")
    private int seconds = 5;

    @Mixin
    private Workspace workspace = new Workspace();

    private final Map<String, Map<Store, Figures>> byLoad = new LinkedHashMap<>();

    /**
     * Runs the comparison. The exit code is 0 if all operations succeeded, 1 if some failed, and 2 if the command line
     * is invalid.
     */
    public static void main(String[] args) {
        System.exit(new CommandLine(new PeersMain())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(args));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (rounds < 1 || seconds < 1 || warmup < 0) {
            System.err.println("--rounds and --seconds must be positive, --warmup not negative");
            return 2;
        }
        if (stores.contains(Store.RELEASE) != release.isGiven()) {
            System.err.println("the store 'release' and the option --release must be given together");
            return 2;
        }
        for (int round = 1; round <= rounds; round++) {
            for (Store store : stores) {
                System.err.println("round " + round + ": " + store);
                try (TemporaryDirectory directory = workspace.create()) {
                    measure(store, directory.path());
                }
            }
        }
        System.out.println(
                "| load | store | per second | " + stores.get(0) + " does so many times that | CPU us each |");
        System.out.println("| --- | --- | --: | --: | --: |");
        byLoad.forEach((load, byStore) -> {
            double first = byStore.values().iterator().next().perSecond().median();
            byStore.forEach((store, figures) -> System.out.printf(
                    Locale.ROOT,
                    "| %s | %s | %s | %.2f | %.1f |%n",
                    load,
                    store,
                    figures.perSecond(),
                    first / figures.perSecond().median(),
                    figures.cpuMicros().median()));
        });
        if (plot != null) {
            Files.writeString(plot, chart());
        }
        return 0;
    }

    /** Returns an SVG image of the steady loads, without the earlier release. */
    private String chart() {
        Map<String, Map<String, Double>> charts = new LinkedHashMap<>();
        byLoad.forEach((load, byStore) -> byStore.forEach((store, figures) -> {
            if (!load.contains("after") && store != Store.RELEASE) {
                charts.computeIfAbsent(load + " in flight, operations per second", unseen -> new LinkedHashMap<>())
                        .put(store.title, figures.perSecond().median());
            }
        }));
        Plot image = new Plot("Throughput of the stores");
        image.bars(charts);
        return image.toSvg();
    }

    private void measure(Store store, Path directory) {
        long warmupMillis = warmup * 1_000L;
        long millis = seconds * 1_000L;
        try (var process = new ContenderProcess(store, release.classPath(store == Store.RELEASE), directory)) {
            add("1 put", store, process.measure("put", 1, warmupMillis / 2, millis));
            add("64 puts after 1", store, process.measure("put", 64, 3_000, millis));
            add("64 puts", store, process.measure("put", 64, warmupMillis / 2, millis));
            add("256 puts", store, process.measure("put", 256, 1_000, millis));
            add("1 get", store, process.measure("get", 1, warmupMillis / 5, millis));
            add("64 gets", store, process.measure("get", 64, warmupMillis / 5, millis));
            add("256 gets", store, process.measure("get", 256, 1_000, millis));
        }
    }

    private void add(String load, Store store, ContenderProcess.Result result) {
        Figures figures = byLoad.computeIfAbsent(load, unseen -> new LinkedHashMap<>())
                .computeIfAbsent(store, unseen -> new Figures(new Samples(), new Samples()));
        figures.perSecond().add(result.perSecond());
        figures.cpuMicros().add(result.cpuMicros());
    }
}
