package io.elastickv.cli.internal;

import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Option;

/** Prints one row of a heat map each second, and reports placement operations as they start and finish. */
@Command(
        name = "heat",
        description = "Prints a heat map of the load on the slots, one row per second. Slots run from left to "
                + "right. Placement operations are reported between the rows.")
final class HeatCommand extends Subcommand {

    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss");
    private static final int HEADING_EVERY = 20;
    /**
     * The minimum load, in operations per second, that a column needs to get the hottest color. A column with less load
     * never gets that color, even if all other columns are idle.
     */
    private static final double LEAST_HOT = 100;

    @Option(
            names = "--for",
            paramLabel = "DURATION",
            defaultValue = "30s",
            description = "How long to run. Default: ${DEFAULT-VALUE}")
    private Duration length = Duration.ofSeconds(30);

    @Option(
            names = "--columns",
            paramLabel = "N",
            description = "The number of columns into which the 16384 slots are grouped, up to 512. Default: "
                    + "${DEFAULT-VALUE}")
    private int columns = 64;

    @Option(
            names = "--plain",
            description = "Uses characters instead of colors. This is the default if the output is not a terminal "
                    + "or NO_COLOR is set.")
    private boolean plain;

    @Override
    public Integer call() throws InterruptedException {
        if (columns < 1 || columns > 512) {
            throw new IllegalArgumentException("--columns " + columns + ": must be within 1-512");
        }
        ClusterView cluster = session().cluster();
        boolean colours = !plain && Help.Ansi.AUTO.enabled();
        HeatHistory history = new HeatHistory(columns);
        Set<String> reported = new HashSet<>();
        cluster.operations().forEach(operation -> reported.add(operation.id() + " " + operation.outcome()));
        Output output = output();
        String heading = "";
        long startNanos = System.nanoTime();
        long endNanos = startNanos + length.toNanos();
        for (long next = startNanos; next - endNanos < 0; next += 1_000_000_000L) {
            reportOperations(cluster, reported);
            List<ShardInfo> shards = cluster.shards();
            String shardLine = HeatText.shards(shards, columns);
            if (!output.isJson()
                    && (!shardLine.equals(heading) || history.rows().size() % HEADING_EVERY == 0)) {
                heading = shardLine;
                output.text(" ".repeat(9) + shardLine);
            }
            try {
                HeatHistory.Row row =
                        history.add(Instant.now(), cluster.slotLoads(session().timeout()));
                double sum = 0;
                for (double load : row.loads()) {
                    sum += load;
                }
                if (output.isJson()) {
                    output.json(
                            Json.of("time", row.time()).and("opsPerSecond", sum).and("columns", row.loads()));
                } else {
                    output.raw()
                            .println(TIME.format(row.time().atZone(ZoneId.systemDefault())) + " "
                                    + HeatText.row(row.loads(), Math.max(LEAST_HOT, history.most()), colours) + " "
                                    + Figures.count(sum) + "/s");
                }
            } catch (ElastickvException e) {
                output.warning(CommandLines.firstLine(e));
            }
            output.raw().flush();
            long wait = next + 1_000_000_000L - System.nanoTime();
            if (wait > 0) {
                TimeUnit.NANOSECONDS.sleep(wait);
            }
        }
        return ExitCode.OK;
    }

    private void reportOperations(ClusterView cluster, Set<String> reported) {
        for (OperationInfo operation : cluster.operations()) {
            if (reported.add(operation.id() + " " + operation.outcome())) {
                output().result(
                                Json.of("operation", operation),
                                "         " + (operation.isRunning() ? "begins " : "ended ") + operation.id() + ": "
                                        + operation.what()
                                        + (operation.isRunning()
                                                ? " because " + operation.reason()
                                                : ", " + Figures.word(operation.outcome()) + " in "
                                                        + Figures.duration(operation.duration(Instant.now()))));
            }
        }
    }
}
