package io.elastickv.jgroupsraft;

import static io.elastickv.jgroupsraft.NamedNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.jgroupsraft.internal.node.JGroupsRaftNode;
import java.time.Duration;
import java.util.List;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.raft.RAFT;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a partial network partition: the leader and one other member cannot reach each other, while the third member
 * reaches both.
 */
final class PartialPartitionIT {
    private static final Bytes KEY = Bytes.utf8("key");

    private final LocalCluster cluster = JGroupsTestEngine.cluster().nodes(3).startAndAwaitReady();

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Returns the numbers of the members in the order of the JGroups view, which starts with the coordinator. */
    private List<Integer> view() {
        GMS membership = RAFT.findProtocol(GMS.class, ((JGroupsRaftNode) cluster.node(0)).raft(), true);
        return await().atMost(PATIENCE).until(membership::view, view -> view.size() == 3).getMembers().stream()
                .map(address -> LocalCluster.numberOf(address.toString()))
                .toList();
    }

    private void cutLeaderFrom(int leader, int other) {
        cluster.node(leader).admin().transferLeadership(0, LocalCluster.nameOf(leader), PATIENCE);
        cluster.cutOneWay(leader, other);
        cluster.cutOneWay(other, leader);
    }

    private void awaitService(int member) {
        KeyValueStore store = cluster.store(member).withTimeout(Duration.ofSeconds(1));
        Bytes value = Bytes.utf8("written through " + member);
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> {
            store.put(KEY, value);
            assertThat(store.get(KEY))
                    .hasValueSatisfying(entry -> assertThat(entry.value()).isEqualTo(value));
        });
    }

    @Test
    void aFollowerThatStaysInTheViewSendsItsRequestsThroughTheThirdMember() {
        List<Integer> view = view();
        cutLeaderFrom(view.get(1), view.get(2));
        awaitService(view.get(2));
    }

    @Test
    @Tag("ci")
    void theMajorityServesAfterTheCoordinatorHasExcludedTheLeader() {
        List<Integer> view = view();
        cutLeaderFrom(view.get(2), view.get(0));
        awaitService(view.get(0));
        awaitService(view.get(1));
    }
}
