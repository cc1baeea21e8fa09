package io.elastickv.jgroupsraft;

import static io.elastickv.jgroupsraft.NamedNodes.PATIENCE;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.PutOptions;
import io.elastickv.embedded.Ballast;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks the effects of the status messages that the nodes exchange. */
@Timeout(120)
class NodeStatusIT {

    private static final Bytes KEY = Bytes.utf8("key");

    @Test
    void aLeaderWhoseClockRunsAheadDoesNotExpireKeysEarly() {
        try (LocalCluster cluster = JGroupsTestEngine.cluster().nodes(3).startAndAwaitReady()) {
            cluster.store(0).put(KEY, KEY, PutOptions.defaults().expireAfter(Duration.ofMinutes(10)));
            int follower = (cluster.awaitLeaderOf(0) + 1) % 3;
            // Change the node's clock while the node is stopped. A running node would detect the clock jump, and this
            // test needs a node that does not know that its clock is wrong.
            cluster.stop(follower);
            cluster.setClockOffset(follower, Duration.ofHours(1));
            ElastickvNode ahead = cluster.restart(follower);
            ahead.awaitReady(PATIENCE);
            await().until(() -> ahead.cluster().nodes().stream().allMatch(node -> node.state() == NodeInfo.State.UP));
            ahead.admin().transferLeadership(0, ahead.name(), PATIENCE);
            ahead.store().put(Bytes.utf8("other"), KEY);
            await().during(Duration.ofMillis(500))
                    .until(() -> ahead.store().get(KEY).isPresent());
        }
    }

    @Test
    void aStoragelessNodeRefusesWritesWhileTheMembersAreFull() {
        try (LocalCluster cluster = Ballast.smallCluster(3);
                ElastickvNode client = Elastickv.builder()
                        .name("client")
                        .seeds(cluster.seeds())
                        .storageless()
                        .requestTimeout(PATIENCE)
                        .replication(JGroupsRaft.members("n0"))
                        .start()) {
            client.awaitReady(PATIENCE);
            Ballast.fill(cluster);
            await().untilAsserted(() -> Ballast.assertFull(client));

            client.store().clear();
            await().atMost(PATIENCE)
                    .ignoreException(OverloadedException.class)
                    .until(() -> client.store().put(KEY, KEY) > 0);
        }
    }
}
