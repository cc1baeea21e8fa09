package io.elastickv.embedded.internal.node.membership;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.control.ControlProtocol;
import io.elastickv.embedded.internal.node.directory.Hello;
import io.elastickv.embedded.internal.node.directory.NodeDirectory;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.ChannelListener;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.TransportException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that this node has founded a cluster although it belongs to another one: it had lost its directory, and was
 * up before anybody who remembers it. It leaves the new cluster then, if that is empty or was founded only just now,
 * and if its discovery names the other one or that is there again: a new cluster must not end because a forgotten node
 * of an old one turns up, which serves nobody.
 */
public final class OtherClusters {

    private static final Logger LOG = LoggerFactory.getLogger(OtherClusters.class);
    private static final long JUST_NOW_NANOS = 60_000_000_000L;
    private static final long TIMEOUT_NANOS = 2_000_000_000L;

    private final NodeConfig config;
    private final NodeDirectory directory;
    private final LongSupplier keys;
    private final Abandonment abandonment;
    private volatile @Nullable Long enteredNanos;

    /**
     * @param keys counts what is in this node's cluster; may block, and throw
     * @param abandonment takes this node and the others out of their cluster
     */
    public OtherClusters(NodeConfig config, NodeDirectory directory, LongSupplier keys, Abandonment abandonment) {
        this.config = config;
        this.directory = directory;
        this.keys = keys;
        this.abandonment = abandonment;
    }

    /** The node's cluster is new, or the node is new in it. */
    public void entered() {
        enteredNanos = System.nanoTime();
    }

    /**
     * A node of another cluster looks for somebody at this node's address; blocks until it has said for whom.
     *
     * @param discovered whether this node's discovery names it, so that it is meant to be in the same cluster
     */
    public void heard(PeerAddress stranger, boolean discovered, Hello self) {
        ClusterLayout own = self.layout();
        Hello hello = own == null ? null : ask(stranger, discovered, self, own);
        ClusterLayout other = hello == null ? null : hello.layout();
        if (own == null || hello == null || other == null || !isDispensable()) {
            return;
        }
        abandonment.leave(
                own,
                "the cluster " + other.clusterIdText() + " that node " + hello.name() + " at " + hello.address()
                        + " belongs to knows this node, which has lost its data directory and "
                        + "founded an empty cluster when nobody was there to tell it. Start it again: it comes back to"
                        + " that one, and what it has now is kept in "
                        + directory.leftBehind(own)
                        + ". If that cluster is not wanted any more, stop its nodes first");
    }

    /**
     * Whether {@code other} has a member with the name and address of this node that is in another directory, while
     * this directory has been in no cluster but the one that was founded with it.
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
        if (entered != null && System.nanoTime() - entered < JUST_NOW_NANOS) {
            return true;
        }
        try {
            return keys.getAsLong() == 0;
        } catch (RuntimeException e) {
            LOG.debug("node {}: cannot count its keys now", config.name(), e);
            return false;
        }
    }

    /**
     * What {@code stranger} says if its cluster misses this node and serves; else null. What members say is dropped by
     * other clusters, so the question comes from a guest that is in none. A stranger whose cluster this node has left
     * is notified of that.
     */
    private @Nullable Hello ask(PeerAddress stranger, boolean discovered, Hello self, ClusterLayout own) {
        ChannelConfig guest = ChannelConfig.builder(
                        "elastickv",
                        config.name() + "-asks-" + Long.toHexString(System.nanoTime()),
                        new PeerAddress(self.address().host(), 0),
                        System.currentTimeMillis())
                .bindAddress(new PeerAddress(config.network().bindAddress().host(), 0))
                .tls(config.network().tls())
                .storageless(true)
                .linkFilter(config.network().linkFilter())
                .build();
        try (ClusterChannel channel = new ClusterChannel(guest, new Deaf())) {
            channel.start();
            Hello hello = call(
                            channel,
                            stranger,
                            Formation.METHOD_HELLO,
                            self.asGuest().encode(),
                            Hello::decode)
                    .get(2 * TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
            ClusterLayout other = hello.layout();
            if (other != null && directory.hasLeft(other)) {
                call(channel, stranger, Abandonment.METHOD_ABANDONED, abandonment.noticeOf(other), answer -> true)
                        .get(2 * TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
                return null;
            }
            return other != null
                            && isMissed(self, own, other, discovered)
                            && (discovered || isServing(channel, self, other))
                    ? hello
                    : null;
        } catch (TransportException | ExecutionException | TimeoutException e) {
            LOG.debug("node {}: {} does not say who it is", config.name(), stranger, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return null;
    }

    /**
     * Whether any member of {@code other} leads something, for which it needs a majority. Where a member was there may
     * be one of the new cluster by now, in another directory.
     */
    private static boolean isServing(ClusterChannel channel, Hello self, ClusterLayout other)
            throws InterruptedException {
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
                        false)
                .encode();
        List<CompletableFuture<NodeStatus>> answers = other.members().stream()
                .filter(member -> !member.isAt(self.address()))
                .map(member -> call(
                        channel,
                        PeerAddress.parse(member.address()),
                        ControlProtocol.METHOD_STATUS,
                        question,
                        NodeStatus::decode))
                .toList();
        for (CompletableFuture<NodeStatus> answer : answers) {
            try {
                NodeStatus status = answer.get(2 * TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
                boolean isMember = other.members().stream()
                        .anyMatch(member -> status.nodeId().equals(other.nodeIdOf(member.name())));
                if (isMember && status.shards().values().stream().anyMatch(NodeStatus.Shard::leads)) {
                    return true;
                }
            } catch (ExecutionException | TimeoutException e) {
                LOG.debug("a member of the cluster {} does not answer", other.clusterIdText(), e);
            }
        }
        return false;
    }

    private static <T> CompletableFuture<T> call(
            ClusterChannel channel,
            PeerAddress address,
            int method,
            byte[] question,
            Function<ByteBuffer, T> decoding) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        channel.rpc().call(address, method, question, TIMEOUT_NANOS, new RpcCallback() {
            @Override
            public void success(ByteBuffer payload) {
                try {
                    answer.complete(decoding.apply(payload));
                } catch (RuntimeException e) {
                    answer.completeExceptionally(e);
                }
            }

            @Override
            public void failure(RpcFailure failure) {
                answer.completeExceptionally(new IllegalStateException(failure.toString()));
            }
        });
        return answer;
    }

    private static final class Deaf implements ChannelListener {

        @Override
        public void groupMessage(String from, int groupId, ByteBuffer payload) {
            // It has no groups.
        }

        @Override
        public void viewChanged(Set<String> joined, Set<String> left, Set<String> members) {
            // It is gone in a moment.
        }

        @Override
        public void peerReachable(String peer, boolean reachable) {
            // Likewise.
        }
    }
}
