package io.elastickv.embedded.it.disposable;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.MeetingPlace;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that new instances cannot harm a running cluster of disposable nodes. */
@Tag("ci")
final class NewcomerIT {

    private static final Bytes KEY = Bytes.utf8("key");

    @TempDir
    Path root;

    private static List<String> members(ElastickvNode node) {
        return node.cluster().nodes().stream()
                .filter(NodeInfo::member)
                .map(NodeInfo::name)
                .toList();
    }

    @Test
    void theOldInstanceContinuesWhenMoreNewInstancesCrash() {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> builder.shards(2))) {
            ElastickvNode old = cluster.startReady(1).get(0);
            List<ElastickvNode> newcomers = cluster.startReady(3);
            old.admin().splitShard(old.cluster().shardOfSlot(100).id(), 100, PATIENCE);
            for (ElastickvNode newcomer : newcomers) {
                await().atMost(PATIENCE)
                        .until(() -> newcomer.cluster()
                                .readiness(newcomer.name(), Duration.ofSeconds(1))
                                .isReady());
            }
            old.store().put(KEY, KEY);

            newcomers.forEach(cluster::blind);
            newcomers.forEach(cluster::isolate);

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(members(old)).containsExactly(old.name()));
            assertThat(old.store().get(KEY)).isPresent();
            assertThat(old.statistics().acceptedLosses()).isZero();
        }
    }

    @Test
    void newNodesVoteAtOnceBesideANodeThatCannotContinueAlone() {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> {});
                ElastickvNode fixed = Elastickv.builder()
                        .name("fixed")
                        .port(0)
                        .dataDirectory(root.resolve("fixed"))
                        .shards(1)
                        .meetingPlace(cluster.place())
                        .start()) {
            fixed.awaitReady(PATIENCE);
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> cluster.record().contains("state=RUNNING"));

            cluster.startReady(2);

            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(fixed.cluster().shards().get(0).replicas())
                                    .hasSize(3));
        }
    }

    @Test
    void aNodeFromACopyOfTheMeetingPlaceIsRefused() throws IOException {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> builder.shards(1))) {
            ElastickvNode production = cluster.startReady(1).get(0);
            MeetingPlace copy = MeetingPlace.directory(root.resolve("copy"));
            copy.compareAndSet("cluster", null, cluster.record());

            ElastickvNode staging = cluster.start(builder -> builder.meetingPlace(copy));

            assertThatThrownBy(() -> staging.awaitReady(PATIENCE))
                    .hasMessageContainingAll("probably a copy", "its own cluster");
            assertThat(members(production)).containsExactly(production.name());
        }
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
