package io.elastickv.jgroupsraft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.jgroupsraft.internal.node.JGroupsRaftNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.RAFT;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests that jgroups-raft replicates into Chronicle Map, by looking into both libraries through their own APIs. */
final class ReplicationPathIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static LocalCluster cluster;

    private record LoggedEntry(long index, long term, String bytes) {}

    @BeforeAll
    static void startCluster() {
        // Do not select a replication engine here. This test also checks that LocalCluster uses jgroups-raft by default
        // in this module. The tests that are shared with the built-in engine rely on that default.
        cluster = LocalCluster.builder()
                .storage(StorageEngine.OFF_HEAP)
                .requestTimeout(PATIENCE)
                .startAndAwaitReady();
    }

    @AfterAll
    static void closeCluster() {
        cluster.close();
    }

    private static RAFT raftOf(ElastickvNode node) {
        return ((JGroupsRaftNode) node).raft();
    }

    private static List<LoggedEntry> entriesContaining(RAFT raft, String text) {
        List<LoggedEntry> entries = new ArrayList<>();
        raft.logEntries((entry, index) -> {
            String bytes = new String(entry.command(), entry.offset(), entry.length(), ISO_8859_1);
            if (bytes.contains(text)) {
                entries.add(new LoggedEntry(index, entry.term(), bytes));
            }
        });
        return entries;
    }

    @Test
    void theSharedTestsRunOnRaftAndElectionOfJGroupsRaft() {
        for (ElastickvNode node : cluster.running()) {
            RAFT raft = raftOf(node);
            assertThat(raft.getProtocolStack().getChannel().isConnected()).isTrue();
            assertThat(raft.getProtocolStack().<ELECTION>findProtocol(ELECTION.class))
                    .isNotNull();
            assertThat(raft.members()).containsExactlyInAnyOrder("n0", "n1", "n2");
        }
    }

    @Test
    void aPutIsCommittedInTheLogOfEveryNodeAndStoredInItsChronicleMap() {
        for (int writer = 0; writer < cluster.size(); writer++) {
            Bytes key = Bytes.utf8("key-of-" + writer);
            String value = "written through node " + writer;
            for (ElastickvNode node : cluster.running()) {
                assertThat(entriesContaining(raftOf(node), value)).isEmpty();
                assertThat(ChronicleMaps.get(node, key.toByteArray())).isEmpty();
            }

            cluster.store(writer).put(key, Bytes.utf8(value));

            List<LoggedEntry> written = entriesContaining(raftOf(cluster.node(cluster.awaitLeaderOf(0))), value);
            assertThat(written).isNotEmpty();
            LoggedEntry entry = written.get(0);
            assertThat(entry.bytes()).contains(key.toUtf8());
            for (ElastickvNode node : cluster.running()) {
                await().atMost(PATIENCE).untilAsserted(() -> {
                    assertThat(entriesContaining(raftOf(node), value)).contains(entry);
                    assertThat(raftOf(node).commitIndex()).isGreaterThanOrEqualTo(entry.index());
                    assertThat(ChronicleMaps.get(node, key.toByteArray()))
                            .map(stored -> new String(stored, ISO_8859_1))
                            .singleElement()
                            .asString()
                            .endsWith(value);
                });
            }
        }
    }
}
