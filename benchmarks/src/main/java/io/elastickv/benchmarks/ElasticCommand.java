package io.elastickv.benchmarks;

import io.elastickv.embedded.LoadSpreading;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Measures how a cluster of processes grows, shrinks and dissolves its hot spots. */
@Command(
        name = "elastic",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        usageHelpAutoWidth = true,
        description = "Nodes in processes of their own: what a cluster does about load, and what callers notice of it.")
final class ElasticCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    /** What is measured. */
    enum Run {
        HOT_SHARD,
        HOT_KEY,
        SCALE,
        SPLIT,
        PAUSES,
        SPEEDUP
    }

    @Parameters(
            paramLabel = "hot-shard|hot-key|scale|split|pauses|speedup",
            description = "All load on one shard of five nodes; nine of ten reads on one key; three nodes become five, "
                    + "then two leave and one is killed; a large shard is split; shards are handed over,"
                    + " moved, split and "
                    + "merged one at a time; --nodes against twice as many.")
    private Run run = Run.HOT_SHARD;

    @Option(names = "--load", paramLabel = "N", defaultValue = "64", description = "How many operations are under way.")
    private int load = 64;

    @Option(
            names = "--rate",
            paramLabel = "N",
            description =
                    "hot-shard, split, pauses: at most so many operations a second, so that processors are left over; "
                            + "each is measured from when it was due.")
    private double rate = Double.POSITIVE_INFINITY;

    @Option(
            names = "--warm",
            paramLabel = "S",
            defaultValue = "0",
            description = "hot-shard, pauses, speedup: how long all shards are under load before anything is measured.")
    private int warm;

    @Option(
            names = "--spread-load",
            paramLabel = "WHEN",
            defaultValue = "when-saturated",
            description = "hot-shard, hot-key: what makes nodes spread load. when-saturated: one has no "
                    + "capacity left while another has, so usually nothing without --quota; when-uneven: the "
                    + "load alone, to measure there what is done and how soon. Default: ${DEFAULT-VALUE}")
    private LoadSpreading spreading = LoadSpreading.WHEN_SATURATED;

    @Option(
            names = "--seconds",
            paramLabel = "S",
            defaultValue = "10",
            description = "How long each phase is measured.")
    private int seconds = 10;

    @Option(names = "--most", paramLabel = "S", defaultValue = "60", description = "How long is waited for an effect.")
    private int most = 60;

    @Option(
            names = "--entries",
            paramLabel = "N",
            defaultValue = "1000000",
            description = "Entries of the split shard.")
    private int entries = 1_000_000;

    @Option(
            names = "--rounds",
            paramLabel = "N",
            defaultValue = "11",
            description = "split, pauses, speedup: how often each.")
    private int rounds = 11;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "speedup: nodes of the smaller cluster. Default: ${DEFAULT-VALUE}")
    private int nodes = 3;

    @Option(
            names = "--quota",
            paramLabel = "PERCENT",
            description =
                    "hot-shard, speedup: each node has so much of a processor once it is warm. Needs Linux and root.")
    private int quotaPercent;

    @Option(
            names = "--quota-period",
            paramLabel = "MS",
            description = "How often the quota is renewed. Default: ${DEFAULT-VALUE}")
    private int quotaMillis = 10;

    @Option(names = "--data", paramLabel = "DIR", description = "Where files are written, in a new directory.")
    private @Nullable Path data;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!(rate > 0)) {
            throw new ParameterException(spec.commandLine(), "--rate " + rate + ": must be positive");
        }
        if (warm < 0) {
            throw new ParameterException(spec.commandLine(), "--warm " + warm + ": must not be negative");
        }
        if (nodes < 1 || rounds < 1) {
            throw new ParameterException(spec.commandLine(), "--nodes and --rounds must be positive");
        }
        if (quotaPercent != 0 && (quotaPercent < 0 || quotaPercent * quotaMillis < 100 || quotaMillis > 1_000)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--quota " + quotaPercent + " --quota-period " + quotaMillis
                            + ": Linux takes periods up to 1000 ms, of which the quota is 1 ms at least");
        }
        Path parent = data != null ? data : Path.of(System.getProperty("java.io.tmpdir"));
        Path directory = Files.createTempDirectory(Files.createDirectories(parent), "elastickv-elastic-");
        System.out.printf(
                "JDK %s, %d processors, machine load %.2f at the start%n",
                Runtime.version(), Runtime.getRuntime().availableProcessors(), ProcessUsage.machineLoad());
        Duration window = Duration.ofSeconds(seconds);
        try (CpuQuota quota = new CpuQuota(quotaPercent, quotaMillis)) {
            long failed = switch (run) {
                case HOT_SHARD ->
                    new HotShardRun(spreading, quota, load, rate, Duration.ofSeconds(warm), window, most)
                            .run(directory);
                case HOT_KEY -> new HotKeyRun(spreading, load, window, most).run(directory);
                case SPEEDUP ->
                    new SpeedupRun(nodes, load, quota, Duration.ofSeconds(warm), window, rounds).run(directory);
                case SCALE -> new ScaleRun(load, window).run(directory);
                case SPLIT -> new SplitRun(entries, rate, rounds, window).run(directory);
                case PAUSES -> new PauseRun(load, rate, Duration.ofSeconds(warm), rounds).run(directory);
            };
            return failed == 0 ? 0 : 1;
        } finally {
            BenchmarkMain.remove(directory);
        }
    }
}
