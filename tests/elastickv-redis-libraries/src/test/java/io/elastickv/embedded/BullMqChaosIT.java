package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.redis.RedisAdapter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that BullMQ loses no acknowledged job while the processes of a cluster are killed, paused and partitioned. The
 * program {@code node/soak-bullmq.js} runs the producers and workers and checks the jobs. The module's README.md
 * explains how to run this test.
 *
 * <p>This class is in the package of the node's tests because their fault injection classes are package-private.
 */
@Tag("soak")
@Tag("netns")
final class BullMqChaosIT {
    private static final int SIZE = 3;
    /** The port is always free, because each node has its own network namespace. */
    private static final int REDIS_PORT = 6379;

    private static final long EPOCH_NANOS = 30_000_000_000L;

    @TempDir
    Path directory;

    private final long seed = Long.getLong("elastickv.chaos.seed", System.nanoTime());
    private final Duration duration = Duration.ofSeconds(Integer.getInteger("elastickv.chaos.seconds", 600));

    /** Starts a Redis adapter in the process of a node. */
    static final class Adapter implements ProcessNode.Extension {
        @Override
        public void start(ElastickvNode node, Map<String, String> settings) {
            RedisAdapter.builder(node).bind(settings.get("host"), REDIS_PORT).start();
        }
    }

    @Test
    void everyAcknowledgedJobIsCompleted() throws Exception {
        System.out.println("seed " + seed);
        Map<String, String> settings = Map.of("extension", Adapter.class.getName(), "checkpointBytes", "4000000");
        Path output = directory.resolve("bullmq.log");
        try (NetworkNamespaces network = new NetworkNamespaces(SIZE);
                ProcessCluster cluster = new ProcessCluster(directory, "256m", settings, SIZE, network)) {
            Process bullMq = startBullMq(network, output);
            try {
                await().atMost(Duration.ofMinutes(2))
                        .until(() ->
                                !bullMq.isAlive() || Files.readString(output).contains("started"));
                injectFaults(cluster, network, bullMq);
                bullMq.getOutputStream().close();
                assertThat(bullMq.waitFor(10, TimeUnit.MINUTES)).isTrue();
                assertThat(bullMq.exitValue())
                        .as("exit status of soak-bullmq.js")
                        .isZero();
            } finally {
                bullMq.destroyForcibly();
                System.out.println(Files.readString(output));
            }
            for (int i = 0; i < SIZE; i++) {
                assertThat(cluster.member(i).output()).doesNotContain(" ERROR ");
            }
        }
    }

    private static Process startBullMq(NetworkNamespaces network, Path output) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("node", "node/soak-bullmq.js")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        String addresses = IntStream.range(0, SIZE)
                .mapToObj(i -> network.addressOf(i) + ":" + REDIS_PORT)
                .collect(Collectors.joining(","));
        builder.environment().put("REDIS_ADDRESSES", addresses);
        builder.environment().putIfAbsent("NODE_PATH", "target/node/node_modules");
        return builder.start();
    }

    private void injectFaults(ProcessCluster cluster, NetworkNamespaces network, Process bullMq) {
        NetworkNemesis nemesis = new NetworkNemesis(cluster, network, new ProcessHistories(cluster, seed, 0, 1), seed);
        long endNanos = System.nanoTime() + duration.toNanos();
        while (bullMq.isAlive() && endNanos - System.nanoTime() > 0) {
            nemesis.run(Math.min(EPOCH_NANOS, endNanos - System.nanoTime()));
            cluster.awaitServingAgain();
        }
        System.out.println(nemesis);
    }
}
