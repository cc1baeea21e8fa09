package io.elastickv.embedded.it.disposable;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.DisposableCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that new instances cannot harm a running cluster of disposable nodes. {@code NewcomerScripts} simulates further
 * scenarios.
 */
@Tag("ci")
final class NewcomerIT {

    @TempDir
    Path root;

    private static List<String> members(ElastickvNode node) {
        return node.cluster().nodes().stream()
                .filter(NodeInfo::member)
                .map(NodeInfo::name)
                .toList();
    }

    @Test
    void aNodeThatTheMembersCannotReachIsNotAdmitted() throws IOException {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> builder.shards(1))) {
            ElastickvNode member = cluster.startReady(1).get(0);
            int port;
            try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                port = free.getLocalPort();
            }

            ElastickvNode laptop =
                    cluster.start(builder -> builder.address("127.0.0.2", port).bindAddress("127.0.0.1", port));

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThatThrownBy(() -> laptop.awaitReady(Duration.ofMillis(10)))
                            .hasMessageContaining("the members cannot connect to the new node"));
            assertThat(members(member)).containsExactly(member.name());
        }
    }
}
