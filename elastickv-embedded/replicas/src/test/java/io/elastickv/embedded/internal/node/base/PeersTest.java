package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PeersTest {

    private final Peers peers = new Peers("n1", () -> 1000);

    private static NodeStatus status(String nodeId, long catalogRevision) {
        return new NodeStatus(
                "h:1",
                nodeId,
                false,
                "",
                catalogRevision,
                Map.of(),
                List.of(),
                Map.of(),
                ClusterVersion.CURRENT,
                NodeStatus.NO_CLOCK,
                false,
                "",
                null);
    }

    @Test
    void aMemberWithoutAFreshStatusOrWithANewerCatalogIsUnheard() {
        peers.layout(new ClusterLayout(
                List.of(
                        new Member("n1", "h", 1, "aaaaaaaa"),
                        new Member("n2", "h", 2, "bbbbbbbb"),
                        new Member("n3", "h", 3, "cccccccc")),
                2,
                3));
        assertThat(peers.withoutCurrentStatus(7)).containsExactly("n2", "n3");
        peers.reachable("n2", true);
        peers.reachable("n3", true);
        assertThat(peers.withoutCurrentStatus(7)).containsExactly("n2", "n3");
        peers.recordStatus("n2", status("bbbbbbbb", 7));
        peers.recordStatus("n3", status("cccccccc", 8));
        assertThat(peers.withoutCurrentStatus(7)).containsExactly("n3");
        assertThat(peers.withoutCurrentStatus(8)).isEmpty();

        peers.reachable("n2", false);
        peers.reachable("n2", true);
        assertThat(peers.withoutCurrentStatus(8))
                .as("what it said before it was away may be out of date")
                .containsExactly("n2");
    }

    /**
     * A node must forget the names of clients that have gone. An application may use a new client name on every start,
     * so remembered names would accumulate.
     */
    @Test
    void nothingIsKeptOfClientsThatHaveGone() {
        peers.reachable("early", true);
        peers.recordStatus("early", status("", 0));
        peers.reachable("early", false);
        peers.layout(new ClusterLayout(
                List.of(new Member("n1", "h", 1, "aaaaaaaa"), new Member("n2", "h", 2, "bbbbbbbb")), 2, 3));
        peers.reachable("n2", true);
        peers.reachable("n2", false);
        for (int i = 0; i < 10; i++) {
            peers.reachable("client" + i, true);
            peers.recordStatus("client" + i, status("", 0));
            peers.reachable("client" + i, false);
        }
        assertThat(peers.remembered()).containsExactly("n1", "n2");
    }
}
