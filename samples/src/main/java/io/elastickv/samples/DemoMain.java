package io.elastickv.samples;

import io.elastickv.cli.internal.CommandLines;
import io.elastickv.cli.internal.ExitCode;
import io.elastickv.cli.internal.Versions;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * Starts a demo cluster: either three nodes in this process, or one node of a multi-process cluster. Prints one line to
 * standard output when the nodes are ready, and logs to standard error.
 */
@Command(
        name = "elastickv-demo",
        mixinStandardHelpOptions = true,
        versionProvider = Versions.class,
        sortOptions = false,
        usageHelpAutoWidth = true,
        description = "Runs a cluster that redis-cli can connect to. By default, three nodes run in this "
                + "process. With --node, this process runs one node of a multi-process cluster.",
        footer = {
            "",
            "Three processes:",
            "  S=127.0.0.1:7801,127.0.0.1:7802,127.0.0.1:7803",
            "  java -jar elastickv-demo.jar --node n1 --port 7801 --seeds $S --redis-port 63791 --data d1",
            "  java -jar elastickv-demo.jar --node n2 --port 7802 --seeds $S --redis-port 63792 --data d2",
            "  java -jar elastickv-demo.jar --node n3 --port 7803 --seeds $S --redis-port 63793 --data d3"
        })
public final class DemoMain implements Callable<Integer> {

    /**
     * The time allowed for closing the nodes. Shutdown should take at most five seconds, and the last second is
     * reserved for removing files.
     */
    private static final long CLOSE_MILLIS = 4_000;

    private volatile boolean stopping;

    @Mixin
    private DemoOptions options = new DemoOptions();

    /** Runs the demo until it receives a signal or a node fails. */
    public static void main(String[] args) {
        System.exit(commandLine(new DemoMain()).execute(args));
    }

    static CommandLine commandLine(DemoMain command) {
        CommandLine root =
                new CommandLine(command).addSubcommand(new HotSpotDemo()).addSubcommand(new ScalingDemo());
        return HotSpotDemo.prepare(root).setExecutionExceptionHandler((e, line, parsed) -> {
            if (!command.stopping) { // A failure during shutdown is expected and is not reported.
                line.getErr().println(line.getCommandName() + ": " + CommandLines.firstLine(e));
            }
            return ExitCode.FAILED;
        });
    }

    @Override
    public Integer call() {
        List<NodeSettings> nodes = options.nodes();
        try (DemoCluster cluster = new DemoCluster(options)) {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> closeInTime(cluster), "elastickv-demo-shutdown"));
            List<String> redis = cluster.start(nodes);
            if (stopping) {
                return ExitCode.FAILED; // Ignored, because the signal that is stopping the JVM sets the exit code.
            }
            System.out.println("ready redis=" + String.join(",", redis));
            System.out.flush();
            throw new StartException(cluster.awaitFailure(), null);
        }
    }

    /** Closes the cluster with a time limit, so that the process exits after a signal even if closing hangs. */
    private void closeInTime(DemoCluster cluster) {
        stopping = true;
        Thread closer = new Thread(cluster::close, "elastickv-demo-close");
        closer.setDaemon(true);
        closer.start();
        try {
            closer.join(CLOSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (closer.isAlive()) {
            System.err.println("elastickv-demo: closing took more than " + CLOSE_MILLIS
                    + " ms; gave up waiting and exited without a clean shutdown");
            cluster.removeTemporaryFiles();
        }
    }

    DemoOptions options() {
        return options;
    }
}
