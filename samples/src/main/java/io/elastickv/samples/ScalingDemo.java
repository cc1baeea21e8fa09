package io.elastickv.samples;

import io.elastickv.api.Automation;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.cli.internal.ExitCode;
import io.elastickv.cli.internal.Figures;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Demonstrates automatic scaling under a load that first doubles and then halves. When the nodes are overloaded, new
 * nodes start in this process and join the cluster. When the nodes are underused, some are drained and stopped. No
 * request fails in the process.
 */
@Command(
        name = "scaling",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Demonstrates automatic scaling. The load doubles and then halves, while a cluster in "
                + "this process adds nodes and drains them again. Writes a single-page HTML report.")
public final class ScalingDemo implements Callable<Integer> {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);
    private static final int LEAST_NODES = 3;
    private static final int MOST_NODES = 6;
    private static final String[] HEADINGS = {"load", "ops/s", "p50 ms", "p99 ms", "max ms", "nodes", "failed"};
    private static final int KEYS = 2_000;
    private static final int TICK_MILLIS = 5;
    private static final int WARM_SECONDS = 12;

    @Option(
            names = "--port",
            paramLabel = "P",
            description = "The first of ten ports for the nodes. Default: ${DEFAULT-VALUE}")
    private int port = 7821;

    @Option(
            names = "--storage",
            paramLabel = "off-heap|heap",
            defaultValue = "off-heap",
            description = "Where the nodes keep values in memory. Default: ${DEFAULT-VALUE}")
    private StorageEngine storage = StorageEngine.OFF_HEAP;

    @Option(
            names = "--rate",
            paramLabel = "N",
            description = "The initial operations per second. The rate then doubles and finally returns to this "
                    + "value. Default: ${DEFAULT-VALUE}")
    private int rate = 600;

    @Option(
            names = "--for",
            paramLabel = "DURATION",
            defaultValue = "40s",
            description = "The duration of each of the three load phases. Default: ${DEFAULT-VALUE}")
    private Duration length = Duration.ofSeconds(40);

    @Option(
            names = "--report",
            paramLabel = "FILE",
            defaultValue = "scaling-report.html",
            description = "Where the report is written. Default: ${DEFAULT-VALUE}")
    private Path file = Path.of("scaling-report.html");

    private final PrintStream out = System.out;
    private final AtomicInteger wantedRate = new AtomicInteger();

    /** Runs the demo. */
    public static void main(String[] args) {
        System.exit(HotSpotDemo.prepare(new CommandLine(new ScalingDemo())).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        HotSpotDemo.logOnlyWarnings();
        file = ConfiguredPaths.resolve("--report", file);
        Recorder[] recorder = new Recorder[1];
        Consumer<String> news = text -> {
            out.println(text);
            Recorder present = recorder[0];
            if (present != null) {
                present.mark(text);
            }
        };
        try (var directory = TemporaryDirectory.create("elastickv-sample-");
                var provisioner = new InProcess(directory.path(), news)) {
            LocalCluster<ElastickvNode> nodes = provisioner.nodes;
            out.println("starting " + LEAST_NODES + " nodes");
            nodes.form(LEAST_NODES, node -> node.awaitReady(READY_TIMEOUT));
            try (ElastickvNode client = nodes.client().start()) {
                client.awaitReady(READY_TIMEOUT);
                recorder[0] = new Recorder(client.cluster(), "A load that doubles and halves", HEADINGS);
                return run(nodes, client, recorder[0]);
            }
        }
    }

    /**
     * Returns a policy under which the initial load needs three nodes and the doubled load needs five. The policy's
     * delays are shortened for the demo.
     */
    private ScalingPolicy policy() {
        return ScalingPolicy.of(rate * 0.7, LEAST_NODES, MOST_NODES)
                .withTargetUtilisation(0.6)
                .withTimes(Duration.ofSeconds(3), Duration.ofSeconds(8), Duration.ofSeconds(5));
    }

    private int run(LocalCluster<ElastickvNode> nodes, ElastickvNode client, Recorder recorder) throws Exception {
        client.admin().setAutomation(Automation.ALL, TIMEOUT);
        Storm storm =
                new Storm(List.of(client.asyncStore()), Storm.keysIn(any -> true, KEYS), Storm.uniform(KEYS), 0.5);
        storm.fill();
        Thread pacer = new Thread(() -> pace(storm), "scaling-demo-load");
        pacer.setDaemon(true);
        pacer.start();
        try {
            wantedRate.set(rate);
            // Wait until the initial writing of the keys has stopped affecting the cluster's load averages.
            for (int second = 0; second < WARM_SECONDS; second++) {
                recorder.second(storm);
            }
            for (int factor : new int[] {1, 2, 1}) {
                wantedRate.set(rate * factor);
                String name = rate * factor + "/s wanted";
                recorder.mark(name);
                Storm.Counts counts = storm.counts();
                for (long second = 0; second < length.toSeconds(); second++) {
                    recorder.second(storm);
                }
                recorder.row(List.of(name), counts.until(storm.counts()), String.join(" ", nodes.names()));
            }
        } finally {
            wantedRate.set(0);
            pacer.interrupt();
        }
        boolean ended = storm.awaitEnd(30_000);
        recorder.finish(out, kinds(recorder.operations()) + System.lineSeparator(), file);
        return ended && storm.failed() == 0 ? ExitCode.OK : ExitCode.FAILED;
    }

    /** Returns a summary that counts the operations by kind and outcome. */
    static String kinds(List<OperationInfo> operations) {
        Map<String, Integer> counts = new TreeMap<>();
        for (OperationInfo operation : operations) {
            counts.merge(Figures.word(operation.kind()) + " " + Figures.word(operation.outcome()), 1, Integer::sum);
        }
        return operations.size() + " operations: " + counts;
    }

    /** Every few milliseconds, starts the operations that are due at the target rate. */
    private void pace(Storm storm) {
        SplittableRandom random = new SplittableRandom(11);
        long lastNanos = System.nanoTime();
        double due = 0;
        try {
            while (true) {
                TimeUnit.MILLISECONDS.sleep(TICK_MILLIS);
                long now = System.nanoTime();
                due += wantedRate.get() * ((now - lastNanos) / 1e9);
                lastNanos = now;
                int count = (int) due;
                due -= count;
                storm.start(count, random);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A provisioner that starts and stops nodes in this process, one at a time, on its own thread. */
    private final class InProcess implements NodeProvisioner, AutoCloseable {

        private final LocalCluster<ElastickvNode> nodes;
        private final Consumer<String> news;
        private final ExecutorService thread = Executors.newSingleThreadExecutor(task -> {
            Thread made = new Thread(task, "scaling-demo-nodes");
            made.setDaemon(true);
            return made;
        });

        InProcess(Path directory, Consumer<String> news) {
            this.nodes = new LocalCluster<>(directory, port, this::startNode);
            this.news = news;
        }

        private ElastickvNode startNode(LocalCluster.Member member) {
            return member.builder()
                    .shards(12)
                    .eventLoops(1)
                    .storage(storage)
                    .scaling(policy(), this)
                    .start();
        }

        @Override
        public void addNodes(int count, String reason) {
            news.accept(count + " more wanted: " + reason);
            for (int i = 0; i < count; i++) {
                thread.execute(() -> {
                    ElastickvNode node = nodes.add();
                    node.awaitReady(READY_TIMEOUT);
                    news.accept(node.name() + " has joined");
                });
            }
        }

        @Override
        public void nodeReleased(String node) {
            thread.execute(() -> {
                nodes.stop(node);
                news.accept(node + " was drained, and is stopped");
            });
        }

        @Override
        public void close() {
            thread.shutdownNow();
            nodes.close();
        }
    }
}
