package io.elastickv.benchmarks;

import io.elastickv.benchmarks.PeersMain.Store;
import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.benchmarks.cluster.ReleaseOption;
import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.measure.Baselines;
import io.elastickv.benchmarks.measure.MarkdownTable;
import io.elastickv.benchmarks.measure.OptionLimits;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.samples.LocalCluster;
import io.elastickv.samples.Plot;
import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Compares the slowest puts of several stores at one fixed rate, and with the least latency of the machine. */
@Command(
        name = "tail",
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        description = "Measures the percentiles of puts of 1 kB at a fixed rate, on three processes of each store.")
final class TailCommand implements Callable<Integer> {
    private static final double SHARE_OF_CAPACITY = 0.3;
    private static final List<Store> SUPPORTED = List.of(Store.ELASTICKV, Store.RELEASE, Store.RHEAKV, Store.HAZELCAST);

    private enum Percentile {
        MEDIAN("p50", 50),
        P99("p99", 99),
        P999("p99.9", 99.9),
        MAXIMUM("Maximum", 100);

        private final String title;
        private final double rank;

        Percentile(String title, double rank) {
            this.title = title;
            this.rank = rank;
        }
    }

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--stores", split = ",", description = "Any of elastickv, release, rheakv and hazelcast.")
    private List<Store> stores = List.of(Store.ELASTICKV, Store.RHEAKV, Store.HAZELCAST);

    @Mixin
    private ReleaseOption release = new ReleaseOption();

    @Option(names = "--rate", description = "The puts per second. 0 stands for 30 %% of the first store's capacity.")
    private int rate;

    @Option(names = "--megabytes", description = "The total size of the values.")
    private int megabytes = 250;

    @Option(names = "--warmup", description = "The seconds of full load before the fixed rate begins.")
    private int warmup = 40;

    @Option(names = "--seconds", description = "How long each measurement lasts.")
    private int seconds = 120;

    @Option(names = "--rounds", description = "How often each store is measured.")
    private int rounds = 5;

    @Option(names = "--plot", description = "An SVG file for a chart of the results.")
    private @Nullable Path plot;

    @Mixin
    private Workspace workspace = new Workspace();

    /** The latencies in microseconds by the title of the store. */
    private final Map<String, Map<Percentile, Samples>> results = new LinkedHashMap<>();

    /** The puts per second at full load, by the title of the store. */
    private final Map<String, Samples> capacities = new HashMap<>();

    /** The failed puts of all rounds, including the warm-up, by the title of the store. */
    private final Map<String, Long> failures = new HashMap<>();

    @Override
    public Integer call() throws IOException {
        OptionLimits.check(spec, "--rate", rate, 0, 10_000_000);
        OptionLimits.check(spec, "--megabytes", megabytes, 1, 400);
        OptionLimits.check(spec, "--warmup", warmup, 1, 3_600);
        OptionLimits.check(spec, "--seconds", seconds, 1, 3_600);
        OptionLimits.check(spec, "--rounds", rounds, 1, 100);
        if (!SUPPORTED.containsAll(stores) || stores.contains(Store.RELEASE) != release.isGiven()) {
            throw new ParameterException(
                    spec.commandLine(), "--stores accepts " + SUPPORTED + ", and RELEASE only together with --release");
        }

        for (int round = 0; round < rounds; round++) {
            for (Store store : stores) {
                try (TemporaryDirectory directory = workspace.create()) {
                    add(store.title, measure(store, directory.path()));
                }
            }
            try (TemporaryDirectory directory = workspace.create()) {
                add(
                        "Floor",
                        Baselines.openLoopFloor(
                                directory.path(), rate, TailNodeMain.VALUE_BYTES, Duration.ofSeconds(seconds)));
            }
        }
        printTable();
        if (plot != null) {
            Files.writeString(plot, chart());
        }
        return failures.values().stream().anyMatch(failed -> failed > 0) ? 1 : 0;
    }

    private Histogram measure(Store store, Path directory) {
        List<String> options = new ArrayList<>(PeersMain.JVM_OPTIONS);
        options.addAll(ContenderProcess.HEAP_OPTIONS);
        options.add("-Duser.home=" + directory); // RheaKV writes logs to the home directory.
        String classPath = release.classPath(store == Store.RELEASE);
        int keys = megabytes * (1_000_000 / TailNodeMain.VALUE_BYTES);
        try (LocalCluster<ChildJvm> cluster = new LocalCluster<>(
                directory,
                member -> ChildJvm.start(
                        store.title + " " + member.name(),
                        ChildJvm.command(options, classPath, TailNodeMain.class, store, member.toArgument(), keys),
                        Redirect.INHERIT))) {
            cluster.form(TailNodeMain.NODES, node -> node.ask("ready"));
            askAll(cluster, node -> "fill " + node);
            askAll(cluster, node -> "saturate " + 750L * warmup);
            double capacity = askAll(cluster, node -> "saturate " + 250L * warmup).stream()
                    .mapToDouble(Double::parseDouble)
                    .sum();
            rate = rate > 0 ? rate : (int) Math.ceil(SHARE_OF_CAPACITY * capacity);
            capacities.computeIfAbsent(store.title, unseen -> new Samples()).add(capacity);
            System.err.printf(Locale.ROOT, "%s: a capacity of %,.0f puts per second%n", store.title, capacity);

            String request =
                    "schedule " + (double) rate / TailNodeMain.NODES + " " + 250L * warmup + " " + 1_000L * seconds;
            Histogram micros = new Histogram(3);
            for (String encoded : askAll(cluster, node -> request)) {
                micros.add(Histogram.decodeFromByteBuffer(
                        ByteBuffer.wrap(Base64.getDecoder().decode(encoded)), 0));
            }
            askAll(cluster, node -> "failed")
                    .forEach(failed -> failures.merge(store.title, Long.valueOf(failed), Long::sum));
            return micros;
        }
    }

    private static List<String> askAll(LocalCluster<ChildJvm> cluster, IntFunction<String> request) {
        List<ChildJvm> nodes = cluster.nodes();
        for (int i = 0; i < nodes.size(); i++) {
            nodes.get(i).send(request.apply(i));
        }
        return nodes.stream().map(ChildJvm::receive).toList();
    }

    private void add(String title, Histogram micros) {
        System.err.printf(
                Locale.ROOT,
                "%s: a p99.9 of %,d and a maximum of %,d microseconds%n",
                title,
                micros.getValueAtPercentile(Percentile.P999.rank),
                micros.getMaxValue());
        for (Percentile percentile : Percentile.values()) {
            results.computeIfAbsent(title, unseen -> new LinkedHashMap<>())
                    .computeIfAbsent(percentile, unseen -> new Samples())
                    .add((double) micros.getValueAtPercentile(percentile.rank));
        }
    }

    private void printTable() {
        List<String> header = new ArrayList<>();
        header.add(String.format(Locale.ROOT, "Microseconds at %,d puts per second", rate));
        Stream.of(Percentile.values()).forEach(percentile -> header.add(percentile.title));
        header.add("Capacity, puts/s");
        header.add("Failed puts");
        MarkdownTable table = new MarkdownTable(spec.commandLine().getOut(), 1, header);
        results.forEach((title, figures) -> {
            List<String> row = new ArrayList<>(List.of(title));
            figures.values().forEach(samples -> row.add(samples.toString()));
            row.add(Objects.toString(capacities.get(title), ""));
            row.add(Objects.toString(failures.get(title), ""));
            table.row(row);
        });
    }

    private String chart() {
        Map<String, Map<String, Double>> charts = new LinkedHashMap<>();
        results.forEach((title, figures) -> figures.forEach((percentile, samples) -> charts.computeIfAbsent(
                        percentile.title + " of puts, in microseconds", unseen -> new LinkedHashMap<>())
                .put(title, samples.median())));
        Plot image = new Plot("The slowest puts at a fixed rate");
        image.bars(charts);
        return image.toSvg();
    }
}
