package io.elastickv.embedded.internal.replicas.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.node.base.Peers;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests how nodes treat a peer that announces that it is closing. */
class DepartureTest {

    private final AtomicLong millis = new AtomicLong(1_000);
    private final Peers peers = new Peers("n1", millis::get);

    @Test
    void whoLeavesCountsAsDownThoughItCanStillBeReached() {
        peers.reachable("n2", true);
        peers.reachable("n3", true);
        millis.set(9_000);
        peers.leaves("n2");
        assertThat(peers.isUp("n2")).isFalse();
        assertThat(peers.sinceMillis("n2"))
                .as("or its replicas would be replaced at once")
                .isEqualTo(9_000);
        assertThat(peers.staying()).containsExactly("n3");
        assertThat(peers.others()).as("it still follows").containsExactlyInAnyOrder("n2", "n3");
    }

    @Test
    void whoComesBackIsUp() {
        peers.reachable("n2", true);
        peers.leaves("n2");
        peers.reachable("n2", false);
        peers.leaves("n2"); // This announcement arrives late.
        peers.reachable("n2", true);
        assertThat(peers.isUp("n2")).isTrue();
    }
}
