package io.elastickv.embedded.internal.lifecycle.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.replicas.directory.Hello;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class OtherClustersTest {

    private static final Hello SELF = new Hello("n1", "new", false, new PeerAddress("h", 7801), 1, 3, List.of(), null);
    private static final ClusterLayout FOUNDED = layout(new Member("n1", "h", 7801, "new"));

    private static ClusterLayout layout(Member... members) {
        return new ClusterLayout(List.of(members), 1, 3);
    }

    private static boolean isMissed(Member... others) {
        return OtherClusters.isMissed(SELF, FOUNDED, layout(others), false);
    }

    @Test
    void aMemberThatLostItsDirectoryIsMissed() {
        assertThat(isMissed(new Member("n1", "h", 7801, "lost"), new Member("n2", "h", 7802, "id2")))
                .isTrue();
    }

    @Test
    void nobodyMissesAnotherNode() {
        assertThat(isMissed(new Member("n2", "h", 7802, "id2"))).isFalse();
        assertThat(isMissed(new Member("n1", "h", 7809, "lost")))
                .as("elsewhere")
                .isFalse();
        assertThat(isMissed(new Member("n1", "h", 7801, "new"), new Member("n2", "h", 7802, "id2")))
                .as("with the same directory")
                .isFalse();
    }

    /**
     * A node that has returned to its original cluster must stay there. Without this rule, the node could keep
     * switching between two clusters.
     */
    @Test
    void whoHasComeBackToItsClusterStaysThere() {
        ClusterLayout own = layout(new Member("n1", "h", 7801, "lost"), new Member("n2", "h", 7802, "id2"))
                .succeeded("n1", "new", 1);
        assertThat(OtherClusters.isMissed(SELF, own, layout(new Member("n1", "h", 7801, "other")), false))
                .isFalse();
    }

    @Test
    void withADiscoveryTheAddressSaysNothing() {
        assertThat(OtherClusters.isMissed(SELF, FOUNDED, layout(new Member("n1", "g", 7809, "lost")), true))
                .isTrue();
    }
}
