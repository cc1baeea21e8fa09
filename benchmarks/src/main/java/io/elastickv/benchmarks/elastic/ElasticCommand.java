package io.elastickv.benchmarks.elastic;

import io.elastickv.benchmarks.cluster.ReleaseOption;
import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.measure.ProcessUsage;
import io.elastickv.embedded.LoadSpreading;
import io.elastickv.samples.Plot;
import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Measures how a multi-process cluster grows, shrinks and resolves hot spots. */
@Command(
        name = "elastic",
        description = "Runs each node in a separate process, and measures how the cluster reacts to load and "
                + "how its reactions affect requests.")
public final class ElasticCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    /** The available scenarios. */
    public enum Run {
        HOT_SHARD,
        HOT_KEY,
        HOT_QUEUE,
        HOT_LOCK,
        MOVING_HOT_SPOT,
        JOIN,
        SPEEDUP,
        TAIL
    }

    @Parameters(
            paramLabel = "SCENARIO",
            showDefaultValue = Visibility.NEVER,
            description = "The scenario. hot-shard sends all load to one shard of a five-node cluster. "
                    + "hot-key reads one key, first without and then with relief. In hot-queue and hot-lock, all "
                    + "five nodes use one queue or one lock. "
                    + "moving-hot-spot sends all load to slots that change regularly, first with automation off "
                    + "and then with automation on. join adds a fourth node to three busy nodes. speedup "
                    + "compares clusters of different sizes. tail measures the slowest puts at a fixed rate.")
    private Run run = Run.HOT_SHARD;

    @Option(names = "--load", paramLabel = "N", description = "The number of operations in flight.")
    private int load = 64;

    @Option(names = "--warm", paramLabel = "S", description = "The seconds of load before the quota applies.")
    private int warm;

    @Option(
            names = "--spread-load",
            paramLabel = "WHEN",
            description = "Sets when the cluster moves load between nodes. With 'when-saturated', load moves only"
                    + " if one node is saturated while another has spare capacity, which rarely happens unless"
                    + " --quota limits the nodes' CPU time. With 'when-uneven', load moves whenever it is"
                    + " uneven, so the cluster reacts even without a CPU limit.")
    private LoadSpreading spreading = LoadSpreading.WHEN_SATURATED;

    @Option(names = "--seconds", paramLabel = "S", description = "How long each phase is measured.")
    private int seconds = 10;

    @Option(names = "--most", paramLabel = "S", description = "The maximum seconds to wait for the cluster to react.")
    private int most = 60;

    @Option(
            names = "--rounds",
            paramLabel = "N",
            description = "For speedup, hot-queue and hot-lock: the number of measurements.")
    private int rounds = 11;

    @Option(
            names = "--sizes",
            showDefaultValue = Visibility.NEVER,
            paramLabel = "N",
            split = ",",
            description = "For speedup: the numbers of nodes to compare. Default: --nodes and twice as many")
    private List<Integer> sizes = List.of();

    @Option(names = "--nodes", paramLabel = "N", description = "For speedup: the size of the smaller cluster.")
    private int nodes = 3;

    @Option(
            names = "--rate",
            paramLabel = "N",
            description = "For hot-shard: the maximum operations per second. For tail: the rate of the puts.")
    private double rate = Double.POSITIVE_INFINITY;

    @Option(
            names = "--proportional",
            description = "Scales the load in proportion to the number of nodes. The first cluster in --sizes gets"
                    + " the load that --load specifies. Applies to the speedup scenario.")
    private boolean proportional;

    @Option(
            names = "--settle",
            paramLabel = "S",
            description = "For join, speedup and hot-key: the seconds of load between the warm-up and the "
                    + "measurement, during which the quota already applies (default: half of --seconds). For "
                    + "hot-shard: the seconds before the last measurement (default: 30). For tail: the seconds "
                    + "after each disturbance.")
    private @Nullable Integer settle;

    @Option(
            names = "--keys",
            paramLabel = "uniform|zipf|both",
            description = "For hot-shard: the distribution of the keys.")
    private HotShardRun.Keys keys = HotShardRun.Keys.BOTH;

    @Option(
            names = "--keys-count",
            paramLabel = "N",
            description = "For hot-shard: the number of keys in the hot shard.")
    private int keysCount = ElasticSetup.KEYS;

    @Option(names = "--megabytes", paramLabel = "N", description = "For tail: the total size of the values.")
    private int megabytes = 250;

    @Option(
            names = "--dwell",
            paramLabel = "S",
            description = "For moving-hot-spot: the seconds after which the hot spot moves.")
    private int dwell = 30;

    @Option(
            names = "--duration",
            paramLabel = "S",
            description = "For moving-hot-spot: the seconds with automation on, rounded up to a multiple of --dwell "
                    + "(default: 300). For join: the seconds to measure after the new node is ready (default: 60).")
    private @Nullable Integer duration;

    @Option(
            names = "--baseline",
            paramLabel = "S",
            description = "For moving-hot-spot: the seconds with automation off, rounded up to a multiple of --dwell. "
                    + "Default: --duration")
    private @Nullable Integer baseline;

    @Option(
            names = "--plot",
            paramLabel = "FILE.svg",
            description = "Plots the throughput and the placement operations.")
    private @Nullable Path plot;

    @Option(
            names = "--quota",
            paramLabel = "PERCENT",
            description = "The percentage of one processor for each node after the warm-up. Needs Linux and root.")
    private int quotaPercent;

    @Option(names = "--quota-period", paramLabel = "MS", description = "How often the quota is renewed.")
    private int quotaMillis = 10;

    @Mixin
    private Workspace workspace = new Workspace();

    @Mixin
    private ReleaseOption release = new ReleaseOption();

    private void validate() {
        requireAtLeast(0, "--warm", warm);
        requireAtLeast(1, "--rounds", rounds);
        requireAtLeast(1, "--nodes", nodes);
        requireAtLeast(1, "--rate", (int) Math.ceil(rate));
        if (quotaPercent != 0 && (quotaPercent < 0 || quotaPercent * quotaMillis < 100 || quotaMillis > 1_000)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--quota " + quotaPercent + " --quota-period " + quotaMillis
                            + ": the period must be at most 1000 ms, and the quota must amount to at least 1 ms per "
                            + "period");
        }
        requireAtLeast(1, "--keys-count", keysCount);
        requireAtLeast(1, "--dwell", dwell);
        requireAtLeast(1, "--megabytes", megabytes);
        requireAtLeast(1, "--duration", duration);
        requireAtLeast(1, "--baseline", baseline);
        requireAtLeast(0, "--settle", settle);
        sizes.forEach(size -> requireAtLeast(1, "--sizes", size));
        if (plot != null && (Files.isDirectory(plot) || !Files.isDirectory(plot.resolveSibling(".")))) {
            throw new ParameterException(
                    spec.commandLine(), "--plot " + plot + ": must be a file in an existing directory");
        }
    }

    private void requireAtLeast(int least, String option, @Nullable Integer value) {
        if (value != null && value < least) {
            throw new ParameterException(spec.commandLine(), option + " " + value + ": must be at least " + least);
        }
    }

    /** Returns the number of positions that the moving hot spot needs to fill the given time. */
    private int windows(@Nullable Integer totalSeconds) {
        return ((totalSeconds != null ? totalSeconds : 300) - 1) / dwell + 1;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        validate();
        sizes = sizes.isEmpty() ? List.of(nodes, 2 * nodes) : sizes;
        ProcessUsage.printMachine();
        Duration window = Duration.ofSeconds(seconds);
        Duration settling = settle != null ? Duration.ofSeconds(settle) : window.dividedBy(2);
        int baselineWindows = windows(baseline != null ? baseline : duration);
        Plot charts = new Plot("Throughput over time, with the placement operations");
        try (TemporaryDirectory data = workspace.create();
                CpuQuota quota = new CpuQuota(quotaPercent, quotaMillis)) {
            Path directory = data.path();
            ElasticSetup setup = new ElasticSetup(
                    spreading,
                    quota,
                    load,
                    Duration.ofSeconds(warm),
                    window,
                    timeline -> timeline.drawOn(charts),
                    release.classPath(true));
            long failed = switch (run) {
                case HOT_SHARD ->
                    new HotShardRun(setup, rate, most, keysCount, Duration.ofSeconds(settle != null ? settle : 30))
                            .run(directory, keys);
                case HOT_KEY -> new HotKeyRun(setup, settling).run(directory);
                case HOT_QUEUE, HOT_LOCK -> {
                    HotObjectRun.Kind kind = run == Run.HOT_LOCK ? HotObjectRun.Kind.LOCK : HotObjectRun.Kind.QUEUE;
                    new HotObjectRun(kind, 5, load, quota, setup.warming(), window, rounds)
                            .measure(directory, release.isGiven() ? "other build" : "this build", setup.classPath());
                    yield 0;
                }
                case MOVING_HOT_SPOT ->
                    new MovingHotSpotRun(setup, Duration.ofSeconds(dwell), baselineWindows, windows(duration))
                            .run(directory);
                case JOIN ->
                    new JoinRun(setup, settling, most, Duration.ofSeconds(duration != null ? duration : 60))
                            .run(directory);
                case TAIL -> new TailRun(setup, megabytes, rate, settling).run(directory);
                case SPEEDUP -> new SpeedupRun(setup, sizes, proportional, settling, rounds).run(directory);
            };
            if (plot != null) {
                Files.writeString(plot, charts.toSvg());
            }
            return failed == 0 ? 0 : 1;
        }
    }
}
