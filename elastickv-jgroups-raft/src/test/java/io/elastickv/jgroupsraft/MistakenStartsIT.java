package io.elastickv.jgroupsraft;

import static io.elastickv.jgroupsraft.NamedNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Elastickv;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.jgroups.JChannel;
import org.jgroups.protocols.SHARED_LOOPBACK;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts nodes with mistakes in their names or members, which must not result in a second cluster. */
@Timeout(120)
class MistakenStartsIT {

    private static final Bytes KEY = Bytes.utf8("key");

    /**
     * How long a test watches a misconfigured node to confirm that the node does not create a new cluster. Before
     * creating a cluster, a node normally waits for other nodes to appear. The tests skip that wait by advancing a
     * clock, so this time needs to cover only the creation itself.
     */
    private static final Duration FOUNDING = Duration.ofSeconds(2);

    private final AtomicLong foundingNanos = new AtomicLong();

    @TempDir
    Path directory;

    private static void assertNotReady(ElastickvNode node, Duration timeout, String reason) {
        assertThatThrownBy(() -> node.awaitReady(timeout))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(reason);
    }

    /**
     * Returns an engine whose only founding member is {@code name}, and whose clock is stopped. Before a node founds a
     * cluster, the node waits a while for other nodes to appear. With the stopped clock, this wait lasts until
     * {@link #assertDoesNotFound} advances the clock.
     */
    private JGroupsRaft listeningFounder(String name) {
        return JGroupsRaft.members(name).foundingClock(foundingNanos::get);
    }

    /**
     * Checks that a misconfigured node founds no cluster. The method first waits until the node reports the mistake. It
     * then ends the period in which the node listens for other nodes, after which the node would normally found a
     * cluster.
     */
    private void assertDoesNotFound(ElastickvNode node, String reason) {
        await().atMost(PATIENCE).untilAsserted(() -> assertNotReady(node, Duration.ofMillis(10), reason));
        foundingNanos.set(Duration.ofHours(1).toNanos());
        assertNotReady(node, FOUNDING, reason);
    }

    @Test
    void aSecondNodeWithTheNameOfTheOnlyFounderDoesNotFoundAnEmptyCluster() {
        try (NamedNodes nodes = new NamedNodes(directory, 3)) {
            nodes.found("a");
            try (ElastickvNode twin = nodes.builder("c", "a")
                    .name("a")
                    .replication(listeningFounder("a"))
                    .start()) {
                assertDoesNotFound(twin, "two running nodes are named a");
                nodes.get("a").store().put(KEY, KEY);
            }
        }
    }

    @Test
    void nodesThatEachNameOnlyThemselvesDoNotFoundTwoClusters() {
        try (NamedNodes nodes = new NamedNodes(directory, 3)) {
            // Start "a" with a join address, which keeps "a" from founding a cluster. The test then does not depend on
            // how soon "b" starts.
            nodes.start(nodes.builder("a", "a").seeds().join("127.0.0.1:" + nodes.portOf("b")));
            ElastickvNode b = nodes.start(nodes.builder("b", "b").replication(listeningFounder("b")));

            assertDoesNotFound(b, "disagree about the founding members");
        }
    }

    @Test
    void aMisspelledNameIsPointedOut() {
        try (NamedNodes nodes = new NamedNodes(directory, 1)) {
            ElastickvNode node = nodes.start(nodes.builder("a", "a").name("A"));

            assertNotReady(node, Duration.ofMillis(10), "[A] are not founding members");
        }
    }

    @Test
    void anInterruptedStartSaysSoAndKeepsTheInterrupt() throws Exception {
        // The channel never connects, so it opens no socket.
        try (NamedNodes nodes = new NamedNodes(directory, 1);
                JChannel interrupted = new JChannel(new SHARED_LOOPBACK()) {
                    @Override
                    public JChannel connect(String cluster) throws InterruptedException {
                        throw new InterruptedException();
                    }
                }) {
            Elastickv builder =
                    nodes.builder("a", "a").replication(JGroupsRaft.members("a").channel(interrupted));

            assertThatThrownBy(builder::start)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("the starting thread was interrupted");
            assertThat(Thread.interrupted()).isTrue();
            assertThat(nodes.start("a", "a").store().get(KEY)).isEmpty();
        }
    }
}
