package io.elastickv.benchmarks.storage;

import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.measure.MarkdownTable;
import io.elastickv.benchmarks.measure.OptionLimits;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Prints how the cost of each storage operation changes with the number of entries. */
@Command(
        name = "storage",
        description = "Prints the CPU time per item of storage operations, and the bytes per entry, for stores of "
                + "different sizes. Each engine and size runs as one node in a new JVM.")
public final class StorageCommand implements Callable<Integer> {

    private static final int MIN_ENTRIES = 1_000;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--sizes",
            split = ",",
            paramLabel = "N",
            description = "The store sizes to measure, as numbers of entries. The output's Ratio column shows the "
                    + "result for the last size divided by the result for the first size.")
    private List<Integer> sizes = List.of(300_000, 3_000_000);

    @Option(names = "--engines", split = ",", paramLabel = "off-heap|heap", description = "The storage engines.")
    private List<StorageEngine> engines = List.of(StorageEngine.OFF_HEAP, StorageEngine.HEAP);

    @Option(names = "--rows", split = ",", paramLabel = "ROW", description = "The rows to measure.")
    private List<StorageRow> rows = List.of(StorageRow.values());

    @Option(
            names = "--rounds",
            paramLabel = "N",
            description = "The maximum number of times that each measurement runs. The output shows the lowest cost "
                    + "that was measured.")
    private int rounds = 5;

    @Option(
            names = "--sample-millis",
            paramLabel = "N",
            description = "How long one round of a small operation, such as a get, lasts.")
    private int sampleMillis = 300;

    @Option(names = "--no-warmup", description = "Skips the warm-up, which makes the figures unreliable.")
    private boolean noWarmUp;

    @Mixin
    private Workspace workspace = new Workspace();

    @Override
    public Integer call() throws IOException, InterruptedException {
        sizes.forEach(size -> OptionLimits.check(spec, "--sizes", size, MIN_ENTRIES, OptionLimits.MAX_KEYS));
        OptionLimits.check(spec, "--rounds", rounds, 1, 1000);
        OptionLimits.check(spec, "--sample-millis", sampleMillis, 1, 60_000);
        Set<StorageRow> chosen = EnumSet.copyOf(rows);
        List<String> titles = new ArrayList<>(List.of("Measurement", "Unit"));
        List<List<Map<String, Double>>> figuresByEngine = new ArrayList<>();
        for (StorageEngine engine : engines) {
            List<Map<String, Double>> figuresBySize = new ArrayList<>();
            for (int size : sizes) {
                String title =
                        String.format(Locale.ROOT, "%s, %,d", engine == StorageEngine.HEAP ? "Heap" : "Off heap", size);
                spec.commandLine().getErr().println("measuring: " + title + " entries");
                figuresBySize.add(measure(engine, size, chosen));
                titles.add(title);
            }
            if (sizes.size() > 1) {
                titles.add("Ratio");
            }
            figuresByEngine.add(figuresBySize);
        }
        MarkdownTable table = new MarkdownTable(spec.commandLine().getOut(), 2, titles);
        for (StorageRow row : chosen) {
            List<String> cells = new ArrayList<>(List.of(row.title, row.unit));
            figuresByEngine.forEach(figuresBySize -> cells.addAll(cells(row, figuresBySize)));
            table.row(cells);
        }
        return 0;
    }

    /** Runs the measurement in a new JVM, and returns the figure of each row under the row's name. */
    private Map<String, Double> measure(StorageEngine engine, int entries, Set<StorageRow> chosen) throws IOException {
        long heapMegabytes = engine == StorageEngine.HEAP ? 256 + entries / 1_500L : 128;
        String names = chosen.stream().map(StorageRow::name).collect(Collectors.joining(","));
        try (TemporaryDirectory directory = workspace.create()) {
            Object[] arguments = {engine, entries, names, rounds, sampleMillis, !noWarmUp, directory.path()};
            return ChildJvm.measure(StorageRun.class, heapMegabytes, arguments);
        }
    }

    /** Returns a row's figure for each size, followed by the ratio if there are several sizes. */
    private static List<String> cells(StorageRow row, List<Map<String, Double>> figuresBySize) {
        List<Double> figures = new ArrayList<>();
        figuresBySize.forEach(byRow -> figures.add(byRow.getOrDefault(row.name(), Double.NaN)));
        if (figures.size() > 1) {
            figures.add(figures.get(figures.size() - 1) / figures.get(0));
        }
        return figures.stream().map(MarkdownTable::number).toList();
    }
}
