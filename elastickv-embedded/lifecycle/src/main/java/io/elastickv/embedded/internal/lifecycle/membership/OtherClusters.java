package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.replicas.directory.Hello;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.ChannelListener;
import io.elastickv.embedded.internal.transport.NodeChannel;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcReply;
import io.elastickv.embedded.internal.transport.TransportException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that this node has founded a new cluster although the node belongs to an existing cluster. The mistake
 * happens if the node loses its data directory and restarts while all members that know the node are down.
 *
 * <p>The node leaves the new cluster if both of these conditions hold:
 *
 * <ul>
 *   <li>The new cluster is empty or was founded less than a minute ago.
 *   <li>This node's original cluster is still in use. Either of two signs is enough: the original cluster is serving
 *       requests again, or this node's discovery mechanism returns the address of one of that cluster's nodes.
 * </ul>
 *
 * <p>A node returns to its original cluster only if that cluster is still in use, because the new cluster may be
 * intended. For example, an operator shuts down cluster A for good, wipes one of its nodes, and founds cluster B on
 * that node. If another node of A was left running by accident, its messages must not make the wiped node abandon B.
 */
public final class OtherClusters {

    private static final Logger LOG = LoggerFactory.getLogger(OtherClusters.class);
    private static final long NEW_CLUSTER_NANOS = 60_000_000_000L;
    private static final long TIMEOUT_NANOS = 2_000_000_000L;
    private static final RpcMethod<Hello> HELLO = new RpcMethod<>(RpcMethods.HELLO, TIMEOUT_NANOS, Hello::decode);
    /** A node that has nothing new to report sends an empty answer. */
    private static final RpcMethod<Optional<NodeStatus>> STATUS = new RpcMethod<>(
            RpcMethods.NODE_STATUS,
            TIMEOUT_NANOS,
            answer -> answer.hasRemaining() ? Optional.of(NodeStatus.decode(answer)) : Optional.empty());

    private final NodeConfig config;
    private final NodeDirectory directory;
    private final LongSupplier keys;
    private final Abandonment abandonment;
    private volatile @Nullable Long enteredNanos;

    /**
     * Creates an instance.
     *
     * @param keys counts the keys in this node's cluster; may block or throw
     * @param abandonment takes this node and the others out of their cluster
     */
    public OtherClusters(NodeConfig config, NodeDirectory directory, LongSupplier keys, Abandonment abandonment) {
        this.config = config;
        this.directory = directory;
        this.keys = keys;
        this.abandonment = abandonment;
    }

    /** Records that this node has just founded or joined its cluster. */
    public void entered() {
        enteredNanos = config.environment().nanoTime();
    }

    /**
     * Handles a node of another cluster that has contacted this node's address. Blocks while it queries that node.
     *
     * @param discovered whether this node's discovery lists the other node, which means that both nodes are meant to be
     *     in the same cluster
     */
    public void onForeignNode(PeerAddress stranger, boolean discovered, Hello self) {
        ClusterLayout own = self.layout();
        Hello hello = own == null ? null : ask(stranger, discovered, self, own);
        ClusterLayout other = hello == null ? null : hello.layout();
        if (own == null || hello == null || other == null || !isDispensable()) {
            return;
        }
        abandonment.leave(
                own,
                "this node lost its data directory and founded an empty cluster by mistake, because no"
                        + " member of its original cluster was reachable. Node " + hello.name() + " at "
                        + hello.address() + " now reports that this node belongs to cluster " + other.clusterIdText()
                        + ", the original cluster. Restart this node to rejoin the original cluster. The node's"
                        + " current data is kept in "
                        + directory.leftBehind(own)
                        + ". If the original cluster is no longer needed, stop that cluster's nodes before you"
                        + " restart this node");
    }

    /**
     * Returns whether this node really belongs to the cluster {@code other} instead of its current cluster {@code own}.
     * That is the case if both of these conditions hold:
     *
     * <ul>
     *   <li>This node founded {@code own} with its current data directory.
     *   <li>The cluster {@code other} remembers this node from before it lost its data. In other words, that cluster
     *       lists a member with this node's name and address, but with a different data directory. If
     *       {@code anyAddress} is true, the member's address need not match.
     * </ul>
     */
    static boolean isMissed(Hello self, ClusterLayout own, ClusterLayout other, boolean anyAddress) {
        Member founder = own.initialMember(self.name());
        Member member = other.member(self.name()).orElse(null);
        return founder != null
                && founder.nodeId().equals(self.nodeId())
                && member != null
                && !own.clusterIdText().equals(other.clusterIdText())
                && (anyAddress || member.isAt(self.address()))
                && !other.knows(self.name(), self.nodeId());
    }

    private boolean isDispensable() {
        Long entered = enteredNanos;
        if (entered != null && config.environment().nanoTime() - entered < NEW_CLUSTER_NANOS) {
            return true;
        }
        try {
            return keys.getAsLong() == 0;
        } catch (RuntimeException e) {
            LOG.debug("node {} cannot count the keys of its cluster at the moment", config.name(), e);
            return false;
        }
    }

    /**
     * Asks {@code stranger}, a node of another cluster, whether this node should return to that cluster. If this node
     * should return, the result is the stranger's description of itself. Otherwise the result is null.
     *
     * <p>This node should return to the other cluster only if both of these conditions hold:
     *
     * <ul>
     *   <li>The other cluster lists this node as a member.
     *   <li>The other cluster is serving requests, or this node's discovery (its source of peer addresses) lists
     *       {@code stranger}.
     * </ul>
     *
     * <p>Nodes drop messages from members of other clusters, so this node cannot query a node of another cluster
     * through its normal channel. This method therefore opens a temporary channel that belongs to no cluster.
     *
     * <p>If {@code stranger} is still in a cluster that this node has abandoned, this method also tells
     * {@code stranger} that the cluster was abandoned.
     */
    private @Nullable Hello ask(PeerAddress stranger, boolean discovered, Hello self, ClusterLayout own) {
        ChannelConfig guest = ChannelConfig.builder(
                        "elastickv",
                        config.name() + "-asks-"
                                + Long.toHexString(config.environment().nanoTime()),
                        new PeerAddress(self.address().host(), 0),
                        config.environment().wallMillis())
                .bindAddress(new PeerAddress(config.network().bindAddress().host(), 0))
                .tls(config.network().tls())
                .storageless(true)
                .linkFilter(config.network().linkFilter())
                .build();
        try (NodeChannel channel = config.environment().newChannel(guest, new NoOpListener())) {
            channel.start();
            byte[] question = self.asGuest().encode();
            Hello hello = await(HELLO.call(channel.rpc()::call, stranger, question));
            ClusterLayout other = hello == null ? null : hello.layout();
            if (other != null && directory.hasLeft(other)) {
                byte[] notice = abandonment.noticeOf(other);
                await(Abandonment.NOTICE.call(channel.rpc()::call, stranger, notice));
                return null;
            }
            return other != null
                            && isMissed(self, own, other, discovered)
                            && (discovered || isServing(channel, self, other))
                    ? hello
                    : null;
        } catch (TransportException e) {
            LOG.debug("node {}: the node at {} cannot be asked about its cluster", config.name(), stranger, e);
            return null;
        }
    }

    private <T> @Nullable T await(CompletableFuture<RpcReply<T>> reply) {
        return config.environment().await(reply, 2 * TIMEOUT_NANOS)
                ? reply.join().value()
                : null;
    }

    /**
     * Returns whether any member of the cluster {@code other} reports that it leads a Raft group, which proves that the
     * group has a majority.
     *
     * <p>This method queries the members of the cluster {@code other} at their recorded addresses. However, such an
     * address may now belong to a node of the local cluster. Each answer therefore must identify its sender's data
     * directory, and counts only if that ID belongs to a member of {@code other}.
     */
    private boolean isServing(NodeChannel channel, Hello self, ClusterLayout other) {
        byte[] question = new NodeStatus(
                        self.address().toString(),
                        "",
                        true,
                        "",
                        0,
                        Map.of(),
                        List.of(),
                        Map.of(),
                        ClusterVersion.CURRENT,
                        NodeStatus.NO_CLOCK,
                        false,
                        "",
                        null)
                .encode();
        List<CompletableFuture<RpcReply<Optional<NodeStatus>>>> answers = other.members().stream()
                .filter(member -> !member.isAt(self.address()))
                .map(member -> STATUS.call(channel.rpc()::call, PeerAddress.parse(member.address()), question))
                .toList();
        return answers.stream()
                .flatMap(answer -> Stream.ofNullable(await(answer)))
                .flatMap(Optional::stream)
                .filter(status -> other.members().stream()
                        .anyMatch(member -> status.nodeId().equals(other.nodeIdOf(member.name()))))
                .anyMatch(status -> status.shards().values().stream().anyMatch(NodeStatus.Shard::leads));
    }

    private static final class NoOpListener implements ChannelListener {

        @Override
        public void groupMessage(String from, int groupId, ByteBuffer payload) {
            // The temporary channel has no groups.
        }

        @Override
        public void viewChanged(Set<String> joined, Set<String> left, Set<String> members) {
            // The temporary channel is closed again immediately.
        }

        @Override
        public void peerReachable(String peer, boolean reachable) {
            // The temporary channel is closed again immediately.
        }
    }
}
