package io.elastickv.samples;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.cli.internal.ClientArguments;
import io.elastickv.cli.internal.CommandLines;
import io.elastickv.cli.internal.ExitCode;
import io.elastickv.cli.internal.Figures;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.LoadSpreading;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Creates hot spots and shows how the cluster resolves them. The demo prints a table and writes an HTML report.
 *
 * <p>The demo has two workloads. Each workload runs first with automatic rebalancing off, and then with automatic
 * rebalancing on:
 *
 * <ul>
 *   <li>The first workload has a Zipf distribution over the slots of one shard.
 *   <li>The second workload sends a large share of its operations to a single slot.
 * </ul>
 */
@Command(
        name = "hotspot",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Creates hot spots on five nodes in this process, or on an existing cluster, and shows "
                + "how the cluster resolves them. Prints a table and writes a single-page HTML report.")
public final class HotSpotDemo implements Callable<Integer> {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);
    private static final int NODES = 5;
    private static final String[] HEADINGS = {
        "storm", "when", "ops/s", "p50 ms", "p99 ms", "max ms", "hottest node", "failed"
    };
    private static final int KEYS = 20_000;
    private static final int KEYS_OF_ONE_SLOT = 2_000;
    private static final double EXPONENT = 0.99;
    /**
     * The fraction of the operations that the demo's second workload sends to a single slot.
     *
     * <p>A slot cannot be split, so one node serves all of the slot's operations. With five nodes, a node's fair share
     * is one fifth of all operations. If one slot received more than a fifth, the cluster could not balance the load.
     */
    private static final double PART_OF_ONE_SLOT = 0.2;

    private static final double EVEN = 1.3;

    @Option(
            names = "--seeds",
            paramLabel = "HOST:PORT",
            split = ",",
            description = "The addresses of members of an existing cluster. Without this option, five nodes are "
                    + "started in this process.")
    private List<String> seeds = List.of();

    @Option(
            names = "--port",
            paramLabel = "P",
            description = "The first of five ports for the nodes in this process. Default: ${DEFAULT-VALUE}")
    private int port = 7811;

    @Option(
            names = "--storage",
            paramLabel = "off-heap|heap",
            defaultValue = "off-heap",
            description = "Where the nodes in this process keep values in memory. Default: ${DEFAULT-VALUE}")
    private StorageEngine storage = StorageEngine.OFF_HEAP;

    @Option(
            names = "--outstanding",
            paramLabel = "N",
            description = "The number of operations in flight. Default: ${DEFAULT-VALUE}")
    private int outstanding = 64;

    @Option(
            names = "--reads",
            paramLabel = "PERCENT",
            description = "The percentage of operations that are reads. Default: ${DEFAULT-VALUE}")
    private int reads = 50;

    @Option(
            names = "--for",
            paramLabel = "DURATION",
            defaultValue = "30s",
            description =
                    "The maximum time that the cluster gets to resolve each hot spot. Default: " + "${DEFAULT-VALUE}")
    private Duration length = Duration.ofSeconds(30);

    @Option(
            names = "--measure",
            paramLabel = "DURATION",
            defaultValue = "8s",
            description = "The duration of the measurements before and after the cluster reacts. Default: "
                    + "${DEFAULT-VALUE}")
    private Duration measure = Duration.ofSeconds(8);

    @Option(
            names = "--report",
            paramLabel = "FILE",
            defaultValue = "hotspot-report.html",
            description = "Where the report is written. Default: ${DEFAULT-VALUE}")
    private Path file = Path.of("hotspot-report.html");

    @Option(
            names = "--heat-map",
            paramLabel = "FILE",
            description = "Also writes an SVG heat map of the load on each node during the first hot spot.")
    private @Nullable Path heatMapFile;

    private final PrintStream out = System.out;

    /** Runs the demo. */
    public static void main(String[] args) {
        System.exit(prepare(new CommandLine(new HotSpotDemo())).execute(args));
    }

    static CommandLine prepare(CommandLine line) {
        return CommandLines.prepare(line)
                .registerConverter(String.class, ClientArguments::text)
                .registerConverter(Duration.class, ClientArguments::duration)
                .setExecutionExceptionHandler((e, failed, parsed) -> {
                    failed.getErr().println(failed.getCommandName() + ": " + CommandLines.firstLine(e));
                    return ExitCode.FAILED;
                });
    }

    /**
     * Lowers the default log level, so that log lines do not bury the demo's output. Must be called before anything is
     * logged.
     */
    static void logOnlyWarnings() {
        System.setProperty("elastickv.log", System.getProperty("elastickv.log", "WARN"));
    }

    @Override
    public Integer call() throws Exception {
        logOnlyWarnings();
        file = ConfiguredPaths.resolve("--report", file);
        heatMapFile = heatMapFile == null ? null : ConfiguredPaths.resolve("--heat-map", heatMapFile);
        if (!seeds.isEmpty()) {
            try (ElastickvNode client = Elastickv.builder()
                    .name("hotspot-" + Long.toHexString(System.nanoTime()))
                    .address("127.0.0.1", 0)
                    .seeds(seeds)
                    .storageless()
                    .start()) {
                client.awaitReady(TIMEOUT);
                return run(client, List.of(client.asyncStore()));
            }
        }
        try (var directory = TemporaryDirectory.create("elastickv-sample-");
                var cluster = new LocalCluster<>(directory.path(), port, this::startNode)) {
            out.println("starting " + NODES
                    + " nodes; because they share this machine's processors, they are configured to spread any "
                    + "uneven load, even if no node is saturated");
            cluster.form(NODES, node -> node.awaitReady(READY_TIMEOUT));
            List<ElastickvNode> nodes = cluster.nodes();
            return run(
                    nodes.get(0), nodes.stream().map(ElastickvNode::asyncStore).toList());
        }
    }

    private ElastickvNode startNode(LocalCluster.Member member) {
        return member.builder()
                .shards(8)
                .eventLoops(1)
                .storage(storage)
                .spreadLoad(LoadSpreading.WHEN_UNEVEN)
                .start();
    }

    private int run(ElastickvNode node, List<AsyncKeyValueStore> stores) throws InterruptedException, IOException {
        ClusterView cluster = node.cluster();
        long members = cluster.nodes().stream().filter(NodeInfo::member).count();
        Recorder recorder = new Recorder(cluster, "Hot spots on " + members + " nodes", HEADINGS);
        List<ShardInfo> shards = cluster.shards();
        ShardInfo first = shards.get(0);
        Automation before = cluster.automation();
        // Restore the automation setting even if the demo is interrupted, because the cluster may have other users.
        Thread restore = new Thread(() -> node.admin().setAutomation(before, TIMEOUT), "elastickv-hotspot-shutdown");
        Runtime.getRuntime().addShutdownHook(restore);
        long failed;
        try {
            Storm zipf = new Storm(stores, Storm.keysIn(first::owns, KEYS), Storm.zipf(KEYS, EXPONENT), reads / 100.0);
            failed = storm(node, recorder, "Zipf " + EXPONENT + " in shard " + first.id(), zipf);
            if (heatMapFile != null) {
                Files.writeString(heatMapFile, recorder.report().heatMap("Load per node while one shard is hot"));
            }
            SlotRange middle = shards.get(shards.size() / 2).slots().get(0);
            int slot = (middle.first() + middle.last()) / 2;
            Storm.Choice choice = Storm.partly(PART_OF_ONE_SLOT, KEYS_OF_ONE_SLOT, KEYS_OF_ONE_SLOT + KEYS);
            Storm hotSlot = new Storm(stores, oneSlotAndAll(slot), choice, reads / 100.0);
            failed += storm(node, recorder, Math.round(100 * PART_OF_ONE_SLOT) + " % in slot " + slot, hotSlot);
        } finally {
            try {
                node.admin().setAutomation(before, TIMEOUT);
            } finally {
                Runtime.getRuntime().removeShutdownHook(restore);
            }
        }
        recorder.finish(
                out, Figures.operations(recorder.operations(), Instant.now()).toString(), file);
        return failed == 0 ? ExitCode.OK : ExitCode.FAILED;
    }

    private static Bytes[] oneSlotAndAll(int slot) {
        Bytes[] keys = Arrays.copyOf(Storm.keysOfOneSlot(slot, KEYS_OF_ONE_SLOT), KEYS_OF_ONE_SLOT + KEYS);
        System.arraycopy(Storm.keysIn(any -> true, KEYS), 0, keys, KEYS_OF_ONE_SLOT, KEYS);
        return keys;
    }

    private long storm(ElastickvNode node, Recorder recorder, String name, Storm storm) throws InterruptedException {
        ClusterView cluster = node.cluster();
        node.admin().setAutomation(Automation.OFF, TIMEOUT);
        storm.fill();
        out.println("storm: " + name);
        recorder.mark("storm: " + name + ", automation off");
        storm.outstanding(outstanding);
        watch(recorder, storm, Duration.ofSeconds(4), false); // Warm up.
        measured(recorder, name, "before", storm);
        node.admin().setAutomation(Automation.ALL, TIMEOUT);
        Instant allowed = Instant.now();
        recorder.mark("automation on");
        Storm.Counts counts = storm.counts();
        boolean even = watch(recorder, storm, length, true);
        row(name, "meanwhile", counts.until(storm.counts()), recorder);
        out.println(
                even
                        ? "even after " + Figures.duration(Duration.between(allowed, Instant.now()))
                        : "not even after " + Figures.duration(length) + whyNot(cluster));
        watch(recorder, storm, Duration.ofSeconds(5), false);
        measured(recorder, name, "after", storm);
        storm.outstanding(0);
        recorder.mark("end of the storm");
        if (!storm.awaitEnd(30_000)) {
            out.println("some operations have not ended");
            return storm.failed() + 1;
        }
        storm.clear();
        return storm.failed();
    }

    /**
     * Returns the cluster's reason for not balancing the load, or an empty string if the cluster gives no reason. For
     * example, an existing cluster may report that no node is short of CPU.
     */
    private static String whyNot(ClusterView cluster) {
        return cluster.plan(TIMEOUT).notDone().stream()
                .filter(not -> not.reason().contains("load"))
                .map(not -> "; " + not.subject() + ": " + not.reason())
                .findFirst()
                .orElse("");
    }

    /**
     * Records samples until the duration {@code most} has elapsed. If {@code untilEven} is set, stops early and returns
     * true once the load has been balanced for three seconds.
     */
    private boolean watch(Recorder recorder, Storm storm, Duration most, boolean untilEven)
            throws InterruptedException {
        int even = 0;
        for (long second = 0; second < most.toSeconds(); second++) {
            recorder.second(storm);
            even = recorder.hottest() <= EVEN ? even + 1 : 0;
            if (untilEven && even >= 3) {
                return true;
            }
        }
        return false;
    }

    private void measured(Recorder recorder, String name, String when, Storm storm) throws InterruptedException {
        Storm.Counts counts = storm.counts();
        watch(recorder, storm, measure, false);
        row(name, when, counts.until(storm.counts()), recorder);
    }

    private void row(String name, String when, Storm.Span span, Recorder recorder) {
        recorder.row(List.of(name, when), span, String.format(Locale.ROOT, "%.2f x mean", recorder.hottest()));
    }
}
