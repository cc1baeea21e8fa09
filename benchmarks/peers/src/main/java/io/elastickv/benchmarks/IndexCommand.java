package io.elastickv.benchmarks;

import io.elastickv.api.KeySlot;
import io.elastickv.benchmarks.measure.MarkdownTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Compares the ordered index of Elastickv with the ordered collections of other libraries. */
@Command(
        name = "index",
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        description = "Compares ordered indexes of 16-byte keys, with the keys spread over all slots and with all "
                + "keys in one slot. Each measurement runs in a new JVM. Times are CPU times.")
final class IndexCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--candidates", split = ",", description = "The indexes to measure.")
    private List<IndexRun.Candidate> candidates = List.of(IndexRun.Candidate.values());

    @Option(names = "--keys", description = "The number of keys.")
    private int keys = 3_000_000;

    @Option(
            names = "--insert-seconds",
            description = "The time limit for inserting the keys. A slow index is measured with the keys that it has "
                    + "accepted by then, and the table shows their number.")
    private int insertSeconds = 12;

    @Override
    public Integer call() throws IOException, InterruptedException {
        BenchmarkMain.check(spec, "--keys", keys, 1, BenchmarkMain.MAX_KEYS);
        BenchmarkMain.check(spec, "--insert-seconds", insertSeconds, 1, 3600);
        MarkdownTable table = new MarkdownTable(
                spec.commandLine().getOut(),
                1,
                List.of(
                        "Index",
                        "Slots",
                        "Keys",
                        "Insert, µs",
                        "Seek and read 10 keys, µs",
                        "Count a range, µs",
                        "Heap bytes per key",
                        "Off-heap bytes per key"));
        // The heap size is also the default limit of direct buffers, which the other libraries use.
        long heapMegabytes = 256 + keys / 3_000L;
        Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
        for (int slots : new int[] {KeySlot.COUNT, 1}) {
            for (IndexRun.Candidate candidate : candidates) {
                List<String> cells = new ArrayList<>(List.of(candidate.name(), Integer.toString(slots)));
                ChildJvm.run(IndexRun.class, heapMegabytes, temporary, candidate, slots, keys, insertSeconds)
                        .values()
                        .forEach(figure -> cells.add(MarkdownTable.number(figure)));
                table.row(cells);
            }
        }
        return 0;
    }
}
