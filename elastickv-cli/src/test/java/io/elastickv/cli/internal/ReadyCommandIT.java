package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the readiness checks that a script runs between the steps of a rolling restart. */
class ReadyCommandIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    private Path directory;

    private final List<ElastickvNode> nodes = new ArrayList<>();
    private final ByteArrayOutputStream said = new ByteArrayOutputStream();

    @AfterEach
    void stop() {
        nodes.forEach(ElastickvNode::close);
    }

    private int client(ToolSession session, String line) {
        said.reset();
        return ClientCommands.commandLine(new Client(), session).execute(line.split(" "));
    }

    /**
     * Repeats a command until the command is refused with the expected reason. On a stalled machine, a running node can
     * miss the command's short deadline, and the command then reports a different reason.
     */
    private void awaitRefusal(ToolSession session, String line, String reason) {
        await().atMost(PATIENCE)
                .pollInSameThread()
                .until(
                        () -> {
                            assertThat(client(session, line))
                                    .as(said.toString(UTF_8))
                                    .isEqualTo(ExitCode.NOT_APPLIED);
                            return said.toString(UTF_8);
                        },
                        output -> output.contains(reason));
    }

    @Test
    void aScriptLearnsWhatAnyNodeLacksAndWhetherItMayStop() throws Exception {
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
        PrintStream out = new PrintStream(said, true, UTF_8);
        ToolSession.Settings settings = new ToolSession.Settings(
                seeds, PATIENCE, "127.0.0.1", new SecurityOptions(), EngineOptions.Choice.of(Engine.BUILT_IN));
        try (ToolSession session = new ToolSession(() -> settings, out, out)) {
            assertThat(client(session, "ready n2")).as(said.toString(UTF_8)).isEqualTo(ExitCode.OK);
            assertThat(client(session, "ready n2 --to-stop"))
                    .as(said.toString(UTF_8))
                    .isEqualTo(ExitCode.OK);

            nodes.get(2).close();
            assertThat(client(session, "ready n1")).as(said.toString(UTF_8)).isEqualTo(ExitCode.OK);
            awaitRefusal(
                    session,
                    "ready n2 --wait 1s",
                    "shard 0: 2 of 3 replicas are complete; the replica on n2 does not answer");
            awaitRefusal(
                    session,
                    "ready n1 --to-stop --wait 1s",
                    "shard 0: without node n1, 1 complete replica would be left");
            assertThat(client(session, "ready n7")).isEqualTo(ExitCode.USAGE);
        }
    }
}
