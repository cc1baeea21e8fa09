package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes all nodes out of a cluster that was founded by mistake. The mistake happens when a member of an existing
 * cluster loses its data directory, restarts while the other members are down, and founds a new cluster. That node
 * detects the mistake when the old members contact it again (see {@link OtherClusters}).
 *
 * <p>A node that leaves a mistakenly founded cluster stops serving requests and notifies all connected nodes. Each
 * notified node leaves too, and passes on the notice. When a node that has left is restarted, the node enters the older
 * cluster that existed before the mistake.
 *
 * <p>A member that is down or cut off misses the notice that its cluster was abandoned. Each node therefore records in
 * its data directory which clusters the node has left. If a remaining member of an abandoned cluster makes contact
 * later, the node tells that member to leave too. Thread-safe.
 *
 * <pre>
 * notice: sender's name | count u16, each: cluster id         (texts: u16 length, modified UTF-8; the answer is empty)
 * </pre>
 */
public final class Abandonment {

    static final RpcMethod<Boolean> NOTICE = RpcMethod.confirmed(RpcMethods.ABANDONED_CLUSTERS, 1_000_000_000L);
    private static final long NOTIFY_MILLIS = 1_000;
    private static final byte[] NOTHING = {};

    private record Notice(String sender, List<String> clusters) {

        byte[] encode() {
            return ByteWriter.encode(
                    out -> out.putText(sender).putShort(clusters.size()).putEach(clusters, out::putText));
        }

        static Notice decode(ByteBuffer bytes) {
            return ByteReader.decodeNext(
                    "a notice of abandoned clusters",
                    bytes,
                    in -> new Notice(in.getText(), in.getList(in.getShort(), in::getText)));
        }
    }

    private final String self;
    private final @Nullable NodeDirectory directory;
    private final Rpc rpc;
    private final Peers peers;
    private final NodeThreads threads;
    private final Supplier<@Nullable ClusterLayout> layout;
    private final Consumer<String> stop;
    private final AtomicBoolean leaving = new AtomicBoolean();

    /**
     * Registers the handler of notices.
     *
     * @param layout returns the layout of this node's cluster, or null if the node is in none
     * @param stop stops the node with the given reason
     */
    public Abandonment(NodeContext context, Supplier<@Nullable ClusterLayout> layout, Consumer<String> stop) {
        this.self = context.config().name();
        this.directory = context.directory();
        this.rpc = context.channel().rpc();
        this.peers = context.peers();
        this.threads = context.threads();
        this.layout = layout;
        this.stop = stop;
        rpc.register(RpcMethods.ABANDONED_CLUSTERS, (from, payload, responder) -> {
            Notice notice = Notice.decode(payload);
            responder.reply(NOTHING);
            threads.control(() -> follow(notice));
        });
    }

    /**
     * Starts sending periodic notices to the connected nodes. Each notice lists the clusters that this node has left
     * because they were founded by mistake. A recipient that is still in a listed cluster leaves that cluster too.
     *
     * <p>After leaving a mistakenly founded cluster, this node keeps telling that cluster's remaining members to leave
     * too, but only until this node joins another cluster. Once this node has joined, it refuses connections from those
     * members. If such a member makes contact later, {@link OtherClusters} tells it to leave instead.
     */
    public void begin() {
        List<String> left = directory == null ? List.of() : directory.leftClusters();
        if (!left.isEmpty()) {
            threads.soonAndWhile(NOTIFY_MILLIS, () -> {
                boolean searching = layout.get() == null;
                if (searching) {
                    notifyPeers(left, () -> {});
                }
                return searching;
            });
        }
    }

    private void follow(Notice notice) {
        ClusterLayout own = layout.get();
        if (own != null && notice.clusters.contains(own.clusterIdText())) {
            leave(
                    own,
                    "node " + notice.sender + " reports that this node's cluster " + own.clusterIdText()
                            + " was abandoned, because it was founded by accident beside an existing cluster."
                            + " Start this node again, and it joins the existing cluster"
                            + (directory == null ? "" : ". Its present data is kept in " + directory.leftBehind(own)));
        }
    }

    /** Records that this node has left its cluster, notifies the connected nodes, and stops the node. */
    void leave(ClusterLayout own, String reason) {
        if (!leaving.compareAndSet(false, true)) {
            return;
        }
        try {
            if (directory != null) {
                directory.leave(own);
            }
        } catch (UncheckedIOException e) {
            leaving.set(false); // The next contact with the original cluster triggers another attempt to leave.
            throw e;
        }
        notifyPeers(List.of(own.clusterIdText()), () -> stop.accept(reason));
    }

    /** Returns the notice that a cluster was abandoned. */
    byte[] noticeOf(ClusterLayout left) {
        return new Notice(self, List.of(left.clusterIdText())).encode();
    }

    /** Sends a notice to all connected nodes, and runs {@code then} when each has answered or timed out. */
    private void notifyPeers(List<String> clusters, Runnable then) {
        byte[] notice = new Notice(self, clusters).encode();
        Futures.consume(
                NOTICE.callAll(rpc, peers.others().stream(), notice), answers -> then.run(), failure -> then.run());
    }
}
