package io.elastickv.benchmarks;

import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.cluster.SingleNode;
import io.elastickv.benchmarks.cluster.Workspace;
import io.elastickv.benchmarks.measure.OptionLimits;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.redis.RedisAdapter;
import io.elastickv.samples.LocalCluster;
import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Compares the Redis adapter of a cluster of three nodes with a Redis server that syncs every write to disk. */
@Command(
        name = "redis",
        description = "Compares the Redis adapter of three nodes with redis-server and 'appendfsync always', and "
                + "compares writes to collections with SET. Needs redis-server and redis-benchmark on the PATH.")
final class RedisCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--no-strings", description = "Skips the comparison with redis-server.")
    private boolean noStrings;

    @Option(names = "--no-collections", description = "Skips the writes to collections.")
    private boolean noCollections;

    @Option(
            names = "--pipelines",
            split = ",",
            paramLabel = "N",
            description = "The numbers of SET or GET commands in a pipeline.")
    private List<Integer> pipelines = List.of(1, 16);

    @Option(names = "--writes", split = ",", paramLabel = "COMMAND", description = "The commands on collections.")
    private List<RedisRun.Write> writes = List.of(RedisRun.Write.values());

    @Option(names = "--sizes", split = ",", paramLabel = "N", description = "The numbers of elements in a collection.")
    private List<Integer> sizes = List.of(100, 1_000_000);

    @Option(names = "--millis", paramLabel = "MS", description = "The approximate duration of each measurement.")
    private int millis = 1000;

    @Option(names = "--rounds", paramLabel = "N", description = "The number of measurements for each load.")
    private int rounds = 3;

    @Option(
            names = "--warmup-passes",
            paramLabel = "N",
            description = "The maximum number of unmeasured runs of each load. The warm-up ends earlier if the JIT "
                    + "compiler is almost idle.")
    private int warmupPasses = 15;

    @Option(names = "--unordered", description = "Starts the adapters with orderAcrossKeys(false).")
    private boolean unordered;

    @Option(names = "--lease-reads", description = "Starts the nodes with leaseReads().")
    private boolean leaseReads;

    @Option(names = "--only-gets", description = "Measures only GET, with values of 100 bytes.")
    private boolean onlyGets;

    @Option(
            names = "--replicated",
            description =
                    "Measures only SET, and compares it with redis-server and two replicas that sync every write.")
    private boolean replicated;

    @Mixin
    private Workspace workspace = new Workspace();

    @Override
    public Integer call() throws IOException, InterruptedException {
        OptionLimits.check(spec, "--millis", millis, 1, 600_000);
        OptionLimits.check(spec, "--rounds", rounds, 1, 100);
        OptionLimits.check(spec, "--warmup-passes", warmupPasses, 1, 100);
        pipelines.forEach(pipeline -> OptionLimits.check(spec, "--pipelines", pipeline, 1, 10_000));
        sizes.forEach(size -> OptionLimits.check(spec, "--sizes", size, 1, OptionLimits.MAX_KEYS));
        BenchmarkCluster.Settings settings = new BenchmarkCluster.Settings(8, StorageEngine.OFF_HEAP)
                .with(builder -> leaseReads ? builder.leaseReads() : builder);
        List<RedisAdapter> adapters = new ArrayList<>();
        try (TemporaryDirectory directory = workspace.create();
                BenchmarkCluster cluster = new BenchmarkCluster(settings, directory.path())) {
            try {
                cluster.nodes()
                        .forEach(node -> adapters.add(RedisAdapter.builder(node)
                                .bind("127.0.0.1", 0)
                                .orderAcrossKeys(!unordered)
                                .timeout(Duration.ofSeconds(60))
                                .start()));
                measure(new RedisPort(adapters.get(0).address().getPort()), directory.path());
            } finally {
                adapters.forEach(RedisAdapter::close);
            }
        }
        return 0;
    }

    private void measure(RedisPort adapter, Path directory) throws IOException, InterruptedException {
        if (replicated) {
            new ReplicatedSets(
                            adapter,
                            millis,
                            rounds,
                            warmupPasses,
                            spec.commandLine().getOut())
                    .run(directory);
            return;
        }
        RedisRun run = new RedisRun(
                adapter,
                millis / 1000.0,
                rounds,
                warmupPasses,
                spec.commandLine().getOut());
        if (!noStrings) {
            RedisPort redis = new RedisPort(LocalCluster.freePort());
            Process server = startRedis(List.of("redis-server"), redis.port(), directory);
            try {
                SingleNode.await("redis-server to start", redis::answers);
                run.compareStrings(redis, pipelines, onlyGets);
            } finally {
                server.destroyForcibly().waitFor();
            }
        }
        if (!noCollections && !onlyGets) {
            run.compareCollections(writes, sizes);
        }
    }

    /** Starts a server that syncs every write. {@code program} is the command without the server's options. */
    static Process startRedis(List<String> program, int port, Path directory) throws IOException {
        List<String> command = new ArrayList<>(program);
        command.addAll(List.of("--bind", "127.0.0.1", "--port", "" + port));
        command.addAll(List.of("--appendonly", "yes", "--appendfsync", "always", "--save", ""));
        return new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }
}
