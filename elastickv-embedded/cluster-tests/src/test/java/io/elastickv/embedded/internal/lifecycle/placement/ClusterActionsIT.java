package io.elastickv.embedded.internal.lifecycle.placement;

import static io.elastickv.embedded.internal.node.SplitCluster.leader;
import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.SplitCluster;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.placement.driver.Ownership;
import io.elastickv.embedded.internal.raft.contract.FreezeCallback;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.routing.ShardRoute;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the requests that the placement driver (the component that splits, merges and moves shards) sends to Raft
 * groups. In these tests, the driver's information about the groups is stale or missing.
 */
@Tag("ci")
final class ClusterActionsIT {

    private static final int SHARD = 1;

    private static ShardRoute ledBy(String node) {
        ShardRoute route = new ShardRoute(SHARD, 1, List.of(new SlotRange(0, 16_383)), List.of("n0", "n1", "n2"));
        route.learn(1_000, node);
        return route;
    }

    /** Starts a cluster whose leaders keep their roles even if the machine stalls for a few seconds. */
    private static LocalCluster start(int nodes) {
        return LocalCluster.builder()
                .nodes(nodes)
                .shards(2)
                .electionTimeout(Duration.ofSeconds(5))
                .startAndAwaitReady();
    }

    /** Repeats a request that got no response within its timeout of one second, as the placement driver does. */
    private static <T> T answered(Callable<T> request) {
        return Awaitility.await()
                .atMost(SplitCluster.PATIENCE)
                .until(
                        request,
                        answer -> answer != null
                                && !(answer instanceof Answer given
                                        && given.text().endsWith("does not answer")));
    }

    /** Returns the actions of a placement driver that knows the leader. */
    private static ClusterActions askedOf(EmbeddedNode leader) {
        return askedOf(leader, ClusterVersion.CURRENT);
    }

    private static ClusterActions askedOf(EmbeddedNode leader, int activeVersion) {
        ClusterVersion version = new ClusterVersion();
        version.raise(activeVersion);
        return new ClusterActions(
                shard -> ledBy(leader.name()), leader.control(), shard -> List.of(), version, Environment.SYSTEM);
    }

    /** A leader of cluster version 2 cannot decode the limit, so the limit is not sent during a rolling upgrade. */
    @Test
    void theLeaderKeepsTheRequestedNumberOfVotersFromClusterVersion3On() {
        try (LocalCluster cluster = start(3)) {
            assertThat(removeFollower(cluster, ClusterVersion.THIRD).text()).contains("only 2 of 3 replicas");
            assertThat(removeFollower(cluster, ClusterVersion.SECOND).state()).isEqualTo(Answer.State.DONE);
        }
    }

    /** Requests the removal of a replica on condition that three voters remain, and returns the final answer. */
    private static Answer removeFollower(LocalCluster cluster, int activeVersion) {
        String follower = leader(cluster, SHARD).name().equals("n0") ? "n1" : "n0";
        return Awaitility.await()
                .atMost(SplitCluster.PATIENCE)
                .until(
                        () -> askedOf(leader(cluster, SHARD), activeVersion).removeReplica(SHARD, follower, 3),
                        answer -> answer.isDone() || answer.state() == Answer.State.REFUSED);
    }

    @Test
    void aLeadershipIsHandedOverWhenTheGroupSaysSo() {
        try (LocalCluster cluster = start(3)) {
            EmbeddedNode leader = leader(cluster, SHARD);
            String follower = nodes(cluster).stream()
                    .map(EmbeddedNode::name)
                    .filter(name -> !name.equals(leader.name()))
                    .findFirst()
                    .orElseThrow();
            ClusterActions mistaken = new ClusterActions(
                    shard -> ledBy(follower),
                    leader.control(),
                    shard -> List.of(),
                    new ClusterVersion(),
                    Environment.SYSTEM);
            assertThat(mistaken.transfer(SHARD, follower).state()).isEqualTo(Answer.State.NO_LEADER);

            // If the leader needs more than a second to confirm its leadership, the result is also NO_LEADER.
            Awaitility.await()
                    .atMost(SplitCluster.PATIENCE)
                    .untilAsserted(() -> assertThat(askedOf(leader)
                                    .transfer(SHARD, leader.name())
                                    .state())
                            .isEqualTo(Answer.State.DONE));
        }
    }

    /**
     * A Raft group that is missing from the routing table must still be reachable. For example, a shard that was merged
     * into another shard has no route, but must still be told to delete its old data.
     */
    @Test
    void aGroupWithoutARouteIsFoundThroughItsReplicas() {
        try (LocalCluster cluster = start(3)) {
            List<String> names = nodes(cluster).stream().map(EmbeddedNode::name).toList();
            ClusterActions actions = new ClusterActions(
                    shard -> null,
                    leader(cluster, SHARD).control(),
                    shard -> names,
                    new ClusterVersion(),
                    Environment.SYSTEM);
            assertThat(answered(() -> actions.ownership(SHARD)).slots()).isNotEmpty();
            // The search for the leader gives each replica only 200 ms.
            Awaitility.await()
                    .atMost(SplitCluster.PATIENCE)
                    .untilAsserted(
                            () -> assertThat(actions.drop(SHARD, 7).state()).isEqualTo(Answer.State.DONE));
            assertThat(new ClusterActions(
                                    shard -> null,
                                    leader(cluster, SHARD).control(),
                                    shard -> List.of(),
                                    new ClusterVersion(),
                                    Environment.SYSTEM)
                            .ownership(SHARD))
                    .isNull();
        }
    }

    /**
     * While a merge transfers slots, no shard serves those slots. The receiving shard must therefore take the slots at
     * once, without waiting for a further request.
     */
    @Test
    void whatIsGivenIsTakenInAtOnce() {
        try (LocalCluster cluster = start(1)) {
            EmbeddedNode node = leader(cluster, SHARD);
            ClusterActions actions = askedOf(node);
            Ownership before = answered(() -> actions.ownership(SHARD));
            SlotRange slots = before.slots().get(0);

            actions.give(SHARD, before.epoch(), before.epoch() + 1, slots, 0);
            Awaitility.await()
                    .untilAsserted(() -> assertThat(
                                    answered(() -> actions.ownership(0)).slots())
                            .containsExactly(new SlotRange(0, slots.last())));
        }
    }

    /**
     * A delayed request of an aborted merge must be refused (fenced off). Otherwise, the request could make a shard
     * give away slots that no other shard takes over.
     */
    @Test
    void whatIsFencedOffHappensNoMore() {
        try (LocalCluster cluster = start(1)) {
            EmbeddedNode node = leader(cluster, SHARD);
            ClusterActions actions = askedOf(node);
            Ownership before = answered(() -> actions.ownership(SHARD));
            SlotRange slots = before.slots().get(0);

            assertThat(answered(() -> actions.fence(SHARD, before.epoch(), before.epoch() + 1))
                            .state())
                    .isEqualTo(Answer.State.DONE);
            Ownership fenced = new Ownership(before.epoch() + 1, before.slots(), null);
            assertThat(answered(() -> actions.ownership(SHARD))).isEqualTo(fenced);
            assertThat(answered(() -> actions.give(SHARD, before.epoch(), before.epoch() + 1, slots, 0))
                            .state())
                    .isEqualTo(Answer.State.REFUSED);
            assertThat(answered(() -> actions.fence(SHARD, before.epoch(), before.epoch() + 2))
                            .state())
                    .isEqualTo(Answer.State.DONE);
            assertThat(answered(() -> actions.ownership(SHARD))).isEqualTo(fenced);

            ShardHost host = Objects.requireNonNull(node.hosts().get(SHARD));
            long token = freeze(host);
            assertThat(actions.give(SHARD, fenced.epoch(), fenced.epoch() + 1, slots, 0)
                            .state())
                    .isEqualTo(Answer.State.NO_LEADER);
            assertThat(actions.fence(SHARD, fenced.epoch(), fenced.epoch() + 1).state())
                    .as("what is given is in the log, and may still happen")
                    .isEqualTo(Answer.State.NO_LEADER);
            host.loop().execute(() -> host.group().thaw(token));
            Awaitility.await()
                    .untilAsserted(() -> assertThat(actions.fence(SHARD, fenced.epoch(), fenced.epoch() + 1)
                                    .state())
                            .isEqualTo(Answer.State.DONE));
            assertThat(answered(() -> actions.ownership(SHARD)))
                    .isEqualTo(new Ownership(
                            fenced.epoch() + 1, List.of(), new Ownership.Given(fenced.epoch() + 1, slots, 0)));
        }
    }

    /** A leader asked a node to create a replica, but failed before adding the replica to the Raft group. */
    @Test
    void aReplicaThatNeverBecameAMemberIsDeleted() {
        try (LocalCluster cluster = start(4)) {
            EmbeddedNode leader = leader(cluster, SHARD);
            EmbeddedNode stranger = nodes(cluster).stream()
                    .filter(node -> !node.hosts().containsKey(SHARD))
                    .findFirst()
                    .orElseThrow();
            Configuration members = leader.hosts().get(SHARD).group().status().committedConfiguration();
            String refusal = make(leader, stranger, "another", members).text();
            String directory = refusal.substring(refusal.lastIndexOf(' ') + 1);
            assertThat(make(leader, stranger, directory, members).made()).isTrue();
            assertThat(stranger.hosts()).containsKey(SHARD);
            Awaitility.await()
                    .atMost(SplitCluster.PATIENCE)
                    .untilAsserted(() -> assertThat(stranger.hosts()).doesNotContainKey(SHARD));
            assertThat(leader(cluster, SHARD)
                            .hosts()
                            .get(SHARD)
                            .group()
                            .members()
                            .configuration()
                            .members())
                    .isEqualTo(members.members());
        }
    }

    private static ReplicaProtocol.Made make(
            EmbeddedNode leader, EmbeddedNode on, String directory, Configuration members) {
        ReplicaKey key = ReplicaKey.added(directory, members.version() + 1);
        byte[] request = new ReplicaProtocol.Make(SHARD, directory, key, null, members).encode();
        byte[] answer = answered(
                () -> leader.control().ask(on.name(), RpcMethods.CREATE_REPLICA, request, SplitCluster.deadline()));
        return ReplicaProtocol.Made.decode(ByteBuffer.wrap(answer));
    }

    /** Prevents the shard from committing entries. */
    private static long freeze(ShardHost host) {
        CompletableFuture<Long> frozen = new CompletableFuture<>();
        host.loop()
                .execute(() -> host.group().freeze(60_000_000_000L, new FreezeCallback() {
                    @Override
                    public void frozen(long token, long index, long term) {
                        frozen.complete(token);
                    }

                    @Override
                    public void broken(String reason) {
                        frozen.completeExceptionally(new IllegalStateException(reason));
                    }
                }));
        return frozen.orTimeout(10, TimeUnit.SECONDS).join();
    }
}
