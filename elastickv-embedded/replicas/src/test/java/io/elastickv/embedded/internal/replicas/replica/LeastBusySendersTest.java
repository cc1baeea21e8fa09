package io.elastickv.embedded.internal.replicas.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.base.Pace;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LeastBusySendersTest {
    private final Peers peers = new Peers("leader", () -> 0);

    private static Pace pace(int usePercent, long load, boolean slow) {
        return new Pace(0, 0, 0, usePercent, load, slow);
    }

    private PeerProgress follower(String node, Pace pace) {
        return follower(node, pace, true, 10);
    }

    private PeerProgress follower(String node, Pace pace, boolean caughtUp, long matchIndex) {
        String id = node.repeat(8);
        peers.reachable(node, true);
        peers.recordStatus(
                node, new NodeStatus("h:1", id, false, "", 0, Map.of(), List.of(), Map.of(), 6, 0, false, "", pace));
        return new PeerProgress(
                MemberId.of(node, id),
                true,
                true,
                caughtUp,
                PeerProgress.State.REPLICATE,
                matchIndex,
                0,
                0,
                0,
                true,
                0,
                0);
    }

    private Optional<String> choice(Pace own, PeerProgress... followers) {
        peers.announce(own);
        return new LeastBusySenders("leader", Map.of(), peers)
                .among(List.of(followers), "r", 10)
                .map(MemberId::node);
    }

    @Test
    void theLeastBusyFollowerSendsIfThatClearlyHelps() {
        PeerProgress[] followers = {follower("a", pace(70, 100, false)), follower("b", pace(60, 100, false))};
        assertThat(choice(pace(95, 100, false), followers)).contains("b");
        assertThat(choice(pace(65, 100, false), followers)).isEmpty();
        assertThat(choice(pace(60, 200, false), followers)).contains("b");
        assertThat(choice(pace(50, 200, false), followers)).isEmpty();
        assertThat(choice(pace(5, 100, true), followers)).contains("b");
        assertThat(choice(null, followers)).isEmpty();
    }

    @Test
    void unsuitableFollowersNeverSend() {
        Pace idle = pace(0, 0, false);
        PeerProgress[] followers = {
            follower("a", idle),
            follower("b", idle),
            follower("c", idle, false, 10),
            follower("d", idle, true, 9),
            follower("e", pace(0, 0, true)),
            follower("f", null),
            follower("r", idle)
        };
        peers.dismiss(List.of("aaaaaaaa"));
        peers.leaves("b");
        assertThat(choice(pace(100, 100, false), followers)).isEmpty();
    }
}
