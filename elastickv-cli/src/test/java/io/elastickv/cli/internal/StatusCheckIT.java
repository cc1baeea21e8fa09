package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.LocalCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the exit codes and the advice of {@code status}. */
@Tag("ci")
@Timeout(180)
class StatusCheckIT {

    private static String run(int expectedCode, String line) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        assertThat(Client.run("tool", line.split(" "), out, out))
                .as(() -> output.toString(UTF_8))
                .isEqualTo(expectedCode);
        return output.toString(UTF_8);
    }

    @Test
    void theCheckFailsOnlyWhileAMemberIsMissing() {
        try (LocalCluster cluster = LocalCluster.builder().nodes(3).shards(1).startAndAwaitReady()) {
            String status = "status --timeout 30s --seeds " + cluster.seeds().get(0);
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(run(ExitCode.OK, status + " --check"))
                            .doesNotContain("Next step")
                            .doesNotContainPattern("(?m)^machine .*client-"));

            String missing = cluster.node(2).name();
            cluster.stop(2);

            assertThat(run(ExitCode.UNHEALTHY, status + " --check")).contains("Next step: Start or replace " + missing);
            assertThat(run(ExitCode.UNHEALTHY, status + " --check --json")).contains("\"problems\":[\"");
            assertThat(run(ExitCode.OK, status)).doesNotContain("health: healthy");
        }
    }

    @Test
    void thePortOfAnotherServiceIsNamedAsAPossibleCause() throws IOException {
        try (ServerSocket other = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"))) {
            assertThat(run(ExitCode.NOT_APPLIED, "status --timeout 100ms --seeds 127.0.0.1:" + other.getLocalPort()))
                    .contains("A seed accepts connections", "not a Redis or HTTP port");
        }
    }

    @Test
    void aClosedPortIsNotBlamedOnTheEngine() {
        assertThat(run(ExitCode.NOT_APPLIED, "status --check --timeout 100ms --seeds 127.0.0.1:" + FreePorts.choose()))
                .contains("No seed accepts connections")
                .doesNotContain("--engine");
    }
}
