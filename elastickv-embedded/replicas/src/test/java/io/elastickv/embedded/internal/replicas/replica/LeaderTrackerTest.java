package io.elastickv.embedded.internal.replicas.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.NoNetwork;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which leader a node assumes for a shard after its local replica is removed or has failed. */
class LeaderTrackerTest {

    private static final String SELF = "n1";
    private static final int SHARD = 4;

    private final Peers peers = new Peers(SELF, () -> 1000);
    private final List<ShardInfo.State> requestedOrigin = new ArrayList<>();
    private final EventLoop loop = new EventLoop("loop", null, () -> 1000, new NoNetwork());
    private ShardRoute route;
    private LeaderTracker leaders;

    @BeforeEach
    void open() {
        ClusterChannel channel = new ClusterChannel(
                ChannelConfig.builder("elastickv", SELF, new PeerAddress("127.0.0.1", 1), 1)
                        .build(),
                new LocalReplicasTest.NoOpListener());
        Router router = new Router(Environment.SYSTEM, SELF, channel.rpc(), 10, 1_000);
        router.open(
                List.of(new Claim(SHARD, 1, List.of(new SlotRange(0, 16_383)), List.of("n2", "n3", "n4"))), id -> loop);
        route = Objects.requireNonNull(router.route(SHARD));
        EventDispatcher events = new EventDispatcher(Runnable::run);
        events.add(event -> {
            if (event instanceof ClusterEvent.ShardStateChanged changed) {
                requestedOrigin.add(changed.state());
            }
        });
        leaders = new LeaderTracker(SELF, router, peers, Map.of(), events, (group, configuration) -> {}, () -> {});
        leaders.leaderChanged(SHARD, 3, "n2");
        peers.reachable("n2", true);
        requestedOrigin.clear();
    }

    @AfterEach
    void close() {
        loop.close();
    }

    /**
     * When a node's replica is removed, the node must forget the leader that this replica reported. The replica may
     * have missed elections, and nothing would ever correct the outdated report.
     */
    @Test
    void aLeaderThatOnlyTheReplicaKnewOfIsForgottenWithIt() {
        peers.recordStatus("n2", status(new NodeStatus.Shard(3, false, null)));
        leaders.replicaGone(SHARD);
        assertThat(route.leader()).isNull();
        assertThat(requestedOrigin).containsExactly(ShardInfo.State.NO_LEADER);
    }

    @Test
    void aLeaderThatItsOwnStatusConfirmsIsKept() {
        peers.recordStatus("n2", status(new NodeStatus.Shard(3, true, null)));
        leaders.replicaGone(SHARD);
        assertThat(route.leader()).isEqualTo("n2");
        assertThat(requestedOrigin).isEmpty();
    }

    @Test
    void listenersHearOfShardsThatFailButNeverOfTheCatalog() {
        leaders.failed(SHARD, "the replica failed", new IllegalStateException());
        assertThat(requestedOrigin).containsExactly(ShardInfo.State.FAILED);
        leaders.failed(Catalog.GROUP, "the replica failed", new IllegalStateException());
        leaders.announce(Catalog.GROUP, 3, "n2");
        assertThat(requestedOrigin).hasSize(1);
    }

    private static NodeStatus status(NodeStatus.Shard shard) {
        return new NodeStatus(
                "h:1",
                "bbbbbbbb",
                false,
                "",
                1,
                Map.of(),
                List.of(),
                Map.of(SHARD, shard),
                ClusterVersion.CURRENT,
                NodeStatus.NO_CLOCK,
                false,
                "",
                null);
    }
}
