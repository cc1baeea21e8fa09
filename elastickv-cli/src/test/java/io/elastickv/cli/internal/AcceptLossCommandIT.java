package io.elastickv.cli.internal;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.DisposableCluster;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an operator can recover a cluster of disposable nodes with the client. */
class AcceptLossCommandIT {

    private static final Bytes KEY = Bytes.utf8("key");

    private final ByteArrayOutputStream said = new ByteArrayOutputStream();

    @TempDir
    private Path directory;

    private int acceptLoss(ElastickvNode seed) {
        return run(seed, "accept-loss");
    }

    private int run(ElastickvNode seed, String... command) {
        PrintStream out = new PrintStream(said, true, UTF_8);
        ToolSession.Settings settings = new ToolSession.Settings(
                List.of(seed.cluster().localAddress()),
                Duration.ofSeconds(5),
                "127.0.0.1",
                new SecurityOptions(),
                EngineOptions.Choice.of(Engine.BUILT_IN));
        try (ToolSession session = new ToolSession(() -> settings, out, out)) {
            return ClientCommands.commandLine(new Client(), session).execute(command);
        }
    }

    @Test
    @Tag("ci")
    void aHealthyClusterRefuses() {
        try (DisposableCluster cluster = new DisposableCluster(directory, builder -> builder.shards(1))) {
            ElastickvNode node = cluster.startReady(1).get(0);

            assertThat(acceptLoss(node)).as(said::toString).isEqualTo(ExitCode.USAGE);
            assertThat(said.toString(UTF_8)).contains("has not found a loss");
        }
    }

    /** This test waits for a whole roll call. */
    @Test
    void aNewInstanceContinuesFromTheLogAfterTheOnlyInstanceHasCrashed() {
        try (DisposableCluster cluster = new DisposableCluster(directory, builder -> builder.shards(1))) {
            cluster.startReady(1).get(0).store().withTimeout(PATIENCE).put(KEY, KEY);
            cluster.stop(cluster.running());
            cluster.crash(cluster.startReady(1).get(0));
            ElastickvNode next = cluster.start();
            await().atMost(PATIENCE)
                    .until(() -> !cluster.events(next, ClusterEvent.MajorityLost.class)
                            .isEmpty());
            assertThat(cluster.events(next, ClusterEvent.MajorityLost.class)
                            .get(0)
                            .description())
                    .contains("elastickv accept-loss --seeds " + next.cluster().localAddress());

            assertThat(run(next, "status")).isEqualTo(ExitCode.NOT_APPLIED);
            assertThat(said.toString(UTF_8)).contains("elastickv accept-loss").doesNotContain("--engine");
            assertThat(next.cluster().status().problems()).anyMatch(problem -> problem.contains("accept-loss"));
            said.reset();

            assertThat(acceptLoss(next)).as(said::toString).isEqualTo(ExitCode.OK);

            assertThat(said.toString(UTF_8)).contains("The log in the meeting place ends at", "ALWAYS", "accepted.");
            assertThat(next.store().withTimeout(PATIENCE).get(KEY)).isPresent();
            await().atMost(PATIENCE).until(() -> next.statistics().acceptedLosses() == 1);
        }
    }
}
