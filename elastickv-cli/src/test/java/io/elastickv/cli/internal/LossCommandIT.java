package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an operator can recover a cluster with the client after two of three nodes are lost. */
@Tag("ci")
class LossCommandIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    private Path directory;

    private final List<ElastickvNode> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(ElastickvNode::close);
    }

    private List<String> startCluster() throws IOException {
        List<Integer> ports = FreePorts.choose(3);
        List<String> seeds = ports.stream().map(port -> "127.0.0.1:" + port).toList();
        for (int i = 0; i < 3; i++) {
            nodes.add(Elastickv.builder()
                    .name("n" + i)
                    .address("127.0.0.1", ports.get(i))
                    .seeds(seeds)
                    .dataDirectory(directory.resolve("n" + i))
                    .storage(StorageEngine.HEAP)
                    .shards(1)
                    .start());
        }
        nodes.forEach(node -> node.awaitReady(PATIENCE));
        return seeds;
    }

    @Test
    void theLastNodeGoesOnWhenItsOwnerAcceptsTheLoss() throws IOException {
        List<String> seeds = startCluster();
        nodes.get(0).store().withTimeout(PATIENCE).put(Bytes.utf8("key"), Bytes.utf8("value"));
        nodes.get(1).close();
        nodes.get(2).close();
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(said, true, UTF_8);
        ToolSession.Settings settings = new ToolSession.Settings(
                seeds,
                Duration.ofSeconds(2),
                "127.0.0.1",
                new SecurityOptions(),
                EngineOptions.Choice.of(Engine.BUILT_IN));
        try (ToolSession session = new ToolSession(() -> settings, out, out)) {
            // Two of the three nodes are gone, so each command waits until its timeout. A short timeout keeps the test
            // fast. Joining the cluster may take longer than this timeout, so wait for the join before running the
            // commands.
            ElastickvNode client = session.node();
            await().atMost(PATIENCE).until(() -> !client.cluster().shards().isEmpty());
            for (String line : List.of("go-on-without n1 n2", "go-on-without n1 n2 --accept-loss")) {
                assertThat(ClientCommands.commandLine(new Client(), session).execute(line.split(" ")))
                        .as(said.toString(UTF_8))
                        .isEqualTo(ExitCode.OK);
            }
            assertThat(client.store().withTimeout(PATIENCE).get(Bytes.utf8("key")))
                    .hasValueSatisfying(found -> assertThat(found.value()).isEqualTo(Bytes.utf8("value")));
        }
        assertThat(said.toString(UTF_8))
                .contains("the catalog: continues from log entry ")
                .contains("Writes that nodes [n1, n2] acknowledged later may be lost")
                .contains("nothing was changed; --accept-loss does it")
                .contains("done. Start lost nodes with empty directories only");
    }
}
