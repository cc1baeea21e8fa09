package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvents;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests starting a node with a name that is already in use. The node that owns the name, and all other nodes, must
 * continue to serve requests.
 */
@SuppressWarnings("deprecation") // Uses the API of release 0.0.1 on purpose.
@Tag("ci")
final class NameOfAnotherIT {

    /** How long the test observes the cluster. This is five times the time needed to detect a silent node. */
    private static final Duration WATCHED = Duration.ofSeconds(5);

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static List<String> nodesThatLeft(LocalCluster cluster) {
        List<String> left = new CopyOnWriteArrayList<>();
        for (ElastickvNode node : cluster.running()) {
            node.cluster().addListener(new ClusterEvents() {
                @Override
                public void nodeLeft(String gone) {
                    left.add(gone + " for " + node.name());
                }
            });
        }
        return left;
    }

    @Test
    @Tag("slow")
    void aStrangerUnderTheNameOfAMemberIsRefusedAndDisturbsNobody(@TempDir Path directory) {
        try (LocalCluster cluster = LocalCluster.builder().shards(2).startAndAwaitReady()) {
            List<String> left = nodesThatLeft(cluster);
            int port = FreePorts.choose();
            for (boolean joins : new boolean[] {true, false}) {
                Elastickv builder = Elastickv.builder()
                        .name("n1")
                        .address("127.0.0.1", port)
                        .storage(StorageEngine.HEAP)
                        .dataDirectory(directory.resolve(joins ? "joins" : "forms"));
                if (joins) {
                    builder.join(cluster.seeds());
                } else {
                    builder.seeds("127.0.0.1:" + port, cluster.seeds().get(0));
                }
                try (ElastickvNode stranger = builder.start()) {
                    assertThatThrownBy(() -> stranger.awaitReady(PATIENCE))
                            .isInstanceOf(UnavailableException.class)
                            .hasMessageContaining("n1 at 127.0.0.1:" + cluster.portOf(1));
                    long untilNanos = System.nanoTime() + WATCHED.toNanos();
                    for (int i = 0; System.nanoTime() - untilNanos < 0; i++) {
                        cluster.store(i % 3).put(Bytes.utf8("k" + i), Bytes.utf8("v"));
                    }
                }
            }
            assertThat(left).isEmpty();
        }
    }

    /**
     * Two clients have the same name when several instances of an application share one configuration that contains the
     * name.
     */
    @Test
    @Tag("slow")
    void twoClientsOfOneNameAreBothServed() {
        try (LocalCluster cluster = LocalCluster.builder().shards(2).startAndAwaitReady()) {
            List<String> left = nodesThatLeft(cluster);
            ElastickvNode first = cluster.startClient("app");
            first.awaitReady(PATIENCE);
            ElastickvNode second = cluster.startClient("app");
            second.awaitReady(PATIENCE);
            long untilNanos = System.nanoTime() + WATCHED.toNanos();
            for (int i = 0; System.nanoTime() - untilNanos < 0; i++) {
                first.store().increment(Bytes.utf8("count" + i % 10), 1);
                assertThat(second.store().increment(Bytes.utf8("count" + i % 10), 1))
                        .isEqualTo(2 * (i / 10) + 2);
            }
            assertThat(left).isEmpty();
        }
    }
}
