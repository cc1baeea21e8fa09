package io.elastickv.benchmarks.storage;

import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.measure.MarkdownTable;
import io.elastickv.benchmarks.measure.OptionLimits;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Prints how storage behaves with large slots, large values and large deletions. */
@Command(
        name = "storage-limits",
        description = "Measures storage with large slots, large values and large deletions. Each scenario "
                + "runs as one node in a new JVM.")
public final class StorageLimitsCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--scenarios", split = ",", paramLabel = "NAME", description = "The scenarios to run.")
    private List<StorageLimitsRun.Scenario> scenarios = List.of(StorageLimitsRun.Scenario.values());

    @Option(
            names = "--percent",
            paramLabel = "N",
            description = "Scales the amount of data and the length of each sample.")
    private int percent = 100;

    @Option(
            names = "--settle",
            paramLabel = "S",
            description = "How many seconds to wait before measuring, so that the node can release memory and disk "
                    + "space. The 'delete' scenario waits this long after deleting all entries. The "
                    + "'large-values' scenario waits a quarter of this time after writing its values.")
    private int settleSeconds = 40;

    @Option(names = "--storage", paramLabel = "off-heap|heap", description = "Where values are kept.")
    private StorageEngine storage = StorageEngine.OFF_HEAP;

    @Mixin
    private Workspace workspace = new Workspace();

    @Override
    public Integer call() throws IOException, InterruptedException {
        OptionLimits.check(spec, "--percent", percent, 1, 1000);
        OptionLimits.check(spec, "--settle", settleSeconds, 0, 3600);
        MarkdownTable table = new MarkdownTable(spec.commandLine().getOut(), 1, List.of("Measurement", "Result"));
        for (StorageLimitsRun.Scenario scenario : scenarios) {
            try (TemporaryDirectory directory = workspace.create()) {
                StorageLimitsRun.fork(scenario, storage, percent, settleSeconds, directory.path())
                        .forEach((title, figure) -> table.row(List.of(title, MarkdownTable.number(figure))));
            }
        }
        return 0;
    }
}
