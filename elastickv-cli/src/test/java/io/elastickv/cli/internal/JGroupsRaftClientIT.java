package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.jgroupsraft.JGroupsRaft;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the client's commands against a cluster that replicates through jgroups-raft. */
@Timeout(120)
class JGroupsRaftClientIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    private Path directory;

    private List<Integer> ports;
    private List<String> seeds;
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();

    private ElastickvNode start(int number) {
        return Elastickv.builder()
                .name("n" + number)
                .port(ports.get(number))
                .seeds(seeds)
                .dataDirectory(directory.resolve("n" + number))
                .storage(StorageEngine.HEAP)
                .replication(JGroupsRaft.members("n0"))
                .start();
    }

    private String run(ToolSession session, String line, int expectedCode) {
        output.reset();
        int code = ClientCommands.commandLine(new Client(), session).execute(line.split(" "));
        assertThat(code).as(output.toString(UTF_8)).isEqualTo(expectedCode);
        return output.toString(UTF_8);
    }

    @Test
    void theClientShowsTheStatusAndReplacesAMember() throws IOException {
        ports = FreePorts.choose(2);
        seeds = ports.stream().map(port -> "127.0.0.1:" + port).toList();
        PrintStream out = new PrintStream(output, true, UTF_8);
        ToolSession.Settings settings = new ToolSession.Settings(
                seeds, PATIENCE, "127.0.0.1", new SecurityOptions(), EngineOptions.Choice.of(Engine.JGROUPS_RAFT));
        try (ElastickvNode founder = start(0);
                ElastickvNode learner = start(1);
                ToolSession session = new ToolSession(() -> settings, out, out)) {
            learner.awaitReady(PATIENCE);
            run(session, "put key value", ExitCode.OK);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(run(session, "status", ExitCode.OK))
                            .contains(founder.cluster().clusterId())
                            .contains("loss of a machine: not safe. The machine ", "has 1 of 1 voters")
                            .contains("loss of a zone: not safe. No second zone", "for the meeting place: no")
                            .contains("health: healthy", "meeting place: none")
                            .containsPattern("n0 .* member")
                            .containsPattern("n1 .* learner"));
            assertThat(run(session, "split 0 100", ExitCode.USAGE))
                    .contains("split is not available", "built-in default engine supports split;");

            assertThat(run(session, "add-replica 0 n1 --json", ExitCode.OK)).contains("{\"shard\":0,\"added\":\"n1\"}");
            assertThat(run(session, "drain n0 --json", ExitCode.OK))
                    .contains("node n0: replicas left: 1, leaderships left: ")
                    .endsWith("{\"node\":\"n0\",\"drained\":true}" + System.lineSeparator());
            founder.close();
            assertThat(run(session, "get key", ExitCode.OK)).contains("value");
        }
    }
}
