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
import org.jgroups.JChannel;
import org.jgroups.protocols.SHARED_LOOPBACK;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts nodes with mistakes in their names or members, which must not result in a second cluster. */
@Timeout(120)
class MistakenStartsIT {

    private static final Bytes KEY = Bytes.utf8("key");

    /** Longer than the time for which a founder listens for other nodes. */
    private static final Duration FOUNDING = Duration.ofSeconds(2);

    @TempDir
    Path directory;

    private static void assertNotReady(ElastickvNode node, Duration timeout, String reason) {
        assertThatThrownBy(() -> node.awaitReady(timeout))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(reason);
    }

    @Test
    void aSecondNodeWithTheNameOfTheOnlyFounderDoesNotFoundAnEmptyCluster() {
        try (NamedNodes nodes = new NamedNodes(directory, 3)) {
            nodes.found("a");
            try (ElastickvNode twin = nodes.builder("c", "a").name("a").start()) {
                assertNotReady(twin, FOUNDING, "");
                await().atMost(PATIENCE)
                        .untilAsserted(
                                () -> assertNotReady(twin, Duration.ofMillis(10), "two running nodes are named a"));
                nodes.get("a").store().put(KEY, KEY);
            }
        }
    }

    @Test
    void nodesThatEachNameOnlyThemselvesDoNotFoundTwoClusters() {
        try (NamedNodes nodes = new NamedNodes(directory, 3)) {
            // Node "a" cannot found a cluster yet, so the outcome does not depend on the timing of the starts.
            nodes.start(nodes.builder("a", "a").seeds().join("127.0.0.1:" + nodes.portOf("b")));
            ElastickvNode b = nodes.start("b", "b");

            assertNotReady(b, FOUNDING, "disagree about the founding members");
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
