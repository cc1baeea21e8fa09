package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.common.Slowdown;
import io.elastickv.embedded.internal.handshake.PeerSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.jgroups.blocks.cs.Connection;
import org.jgroups.stack.IpAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes received frames. A frame is a batch of messages, which are called items. For each frame, this class
 * performs three steps:
 *
 * <ul>
 *   <li>Identify the sender.
 *   <li>Check that the frame is addressed to this process, and not to the process that ran this node before a restart.
 *   <li>Pass each message to its handler.
 * </ul>
 *
 * <p>The methods run on the connections' reader threads and on the event loops. Exceptions from handlers do not
 * propagate to those threads.
 */
public final class FrameReceiver {
    private static final Logger log = LoggerFactory.getLogger(FrameReceiver.class);

    private final LinkContext context;
    private final LinkTable links;
    private final Wires wires;
    private final LinkMonitor monitor;
    private final NodeRpc rpc;
    private final SendScopes sends;
    private final ChannelListener listener;
    private final LinkFilter filter;
    private final Slowdown slowdown;
    private final WatchRing ring;
    private final long ownIncarnation;
    private final long ownToken;
    private final OncePerInterval foreignClusterWarnings = new OncePerInterval(Duration.ofSeconds(10));
    private final OncePerInterval duplicateNameWarnings = new OncePerInterval(Duration.ofSeconds(10));
    private final OncePerInterval malformedWarnings = new OncePerInterval(Duration.ofSeconds(10));

    private volatile ClusterId clusterId = ClusterId.NONE;

    private record ClusterId(long high, long low) {
        static final ClusterId NONE = new ClusterId(0, 0);

        /**
         * Returns whether a frame with the given cluster id is accepted. A node that is still forming a cluster has no
         * id and may talk to any node.
         */
        boolean accepts(long otherHigh, long otherLow) {
            return (high == otherHigh && low == otherLow)
                    || (otherHigh == 0 && otherLow == 0)
                    || (high == 0 && low == 0);
        }
    }

    public FrameReceiver(
            ChannelConfig config,
            ChannelListener listener,
            LinkContext context,
            LinkTable links,
            Wires wires,
            LinkMonitor monitor,
            NodeRpc rpc,
            SendScopes sends) {
        this.listener = listener;
        this.context = context;
        this.links = links;
        this.wires = wires;
        this.monitor = monitor;
        this.rpc = rpc;
        this.sends = sends;
        this.filter = config.linkFilter();
        this.slowdown = config.slowdown();
        this.ring = monitor.ring;
        this.ownIncarnation = config.incarnation();
        this.ownToken = Frames.token(Frames.nameBytes(config.nodeName()), config.incarnation());
    }

    public void setClusterId(byte[] id) {
        ByteBuffer in = ByteBuffer.wrap(id);
        clusterId = new ClusterId(in.getLong(), in.getLong());
    }

    /** Returns whether the link filter allows a message received from the given address. */
    @SuppressWarnings("ReferenceEquality")
    boolean accepts(IpAddress from) {
        if (filter == LinkFilter.OPEN || context.tcp().isSelf(from)) {
            return true;
        }
        Link link = links.to(from);
        return link == null || context.mayHear(link);
    }

    /** Called when a JGroups message has arrived from the given address. */
    void heard(IpAddress from) {
        Link link = links.at(from);
        if (link != null) {
            link.heard();
        }
    }

    /** Queues a message that JGroups wants to send. Must not block. */
    void sendJGroups(IpAddress to, byte[] data, int offset, int length) {
        Link link = links.to(to);
        if (link == null) {
            return;
        }
        if (link.outbox.addJGroups(data, offset, length)) {
            link.signal();
        } else {
            context.stats().messagesDropped.increment();
        }
    }

    /**
     * Takes over a socket on which the peer has requested a connection for small messages (see {@link Wire}). The first
     * bytes, which identify this kind of connection, have already been read.
     */
    void greeted(PeerSocket socket) throws IOException {
        wires.accept(socket);
    }

    void connectionClosed(IpAddress peer, Connection connection) {
        Link link = links.at(peer);
        if (link != null) {
            link.connectionClosed(connection);
        }
    }

    /** Handles a received frame. The bytes are valid only during this call. Must not throw. */
    void frame(IpAddress from, byte[] bytes, int length) {
        try {
            Link link = links.to(from);
            if (link != null) {
                take(link, bytes, length);
            }
        } catch (RuntimeException | Error e) {
            context.callbackFailed(e); // Keep the connection's reader thread alive.
        }
    }

    /**
     * Like {@link #frame}, for a frame that arrived over the connection for small messages ({@link Wire}), which an
     * event loop reads directly.
     */
    public void wireFrame(Link link, byte[] bytes, int length) {
        try {
            if (accepts(link.address)) {
                take(link, bytes, length);
            }
        } catch (RuntimeException | Error e) {
            context.callbackFailed(e); // Keep the event loop alive.
        }
    }

    private void take(Link arrivedOver, byte[] bytes, int length) {
        IpAddress from = arrivedOver.address;
        ByteBuffer in = ByteBuffer.wrap(bytes, 0, length).asReadOnlyBuffer();
        Frames.Header received = Frames.readHeader(in);
        if (received == null) {
            malformed(from);
            return;
        }
        if (!clusterId.accepts(received.clusterHigh(), received.clusterLow())) {
            context.stats().framesOfOtherClusters.increment();
            if (foreignClusterWarnings.tryAcquire(context.nanos())) {
                log.warn(
                        "{}: dropping messages from {} at {}: the sender belongs to the cluster {}, but"
                                + " this node belongs to the cluster {}. Check the seed lists of both nodes. If the"
                                + " lists are correct, either the sender or this node lost its data directory, could"
                                + " not reach its original cluster, and founded an empty cluster. In that case, keep"
                                + " the node of the original cluster running, and restart the node that lost its data"
                                + " with an empty directory so that it rejoins",
                        context.nodeName(),
                        received.name(bytes),
                        from,
                        clusterIdText(received.clusterHigh(), received.clusterLow()),
                        clusterIdText(clusterId.high(), clusterId.low()));
                listener.foreignNodeSeen(arrivedOver.peerAddress);
            }
            return;
        }
        Link link = links.ofSender(arrivedOver, received, bytes);
        if (link == null) {
            return;
        }
        LinkTable.Sender sender = links.identify(link, received, bytes);
        if (sender == LinkTable.Sender.STALE || link.token == link.leftToken) {
            return;
        }
        if (link.duplicateName && duplicateNameWarnings.tryAcquire(context.nanos())) {
            warnOfDuplicateName(link);
        }
        if (link.duplicateName
                && context.nodeName().equals(link.name)
                && received.incarnation() != ownIncarnation
                && !received.storageless()
                && (received.clusterHigh() | received.clusterLow()) != 0) {
            listener.duplicateNodeSeen(link.peerAddress);
        }
        if (sender == LinkTable.Sender.NEW) {
            link.failAll();
            link.assembly.clear();
        }
        boolean news = !link.reachable && !link.duplicateName;
        link.heardNanos = context.nanos();
        link.contact.hear();
        link.heard();
        if (news) {
            monitor.wake();
        }
        if (received.destination() != 0 && received.destination() != ownToken) {
            // The frame is addressed to a process that used this address earlier. Reply anyway, so that the sender
            // learns that a new process now has the address.
            link.outbox.addStamp(Frames.PONG, -1);
            link.signal();
            return;
        }
        sends.batched(() -> {
            if (!Frames.readItems(in, new Items(link))) {
                malformed(from);
            }
        });
    }

    private void warnOfDuplicateName(Link link) {
        String name = String.valueOf(link.name);
        Link known = links.named(name); // Null if the duplicated name is the name of this node.
        log.warn(
                "{}: the process at {} has the name {}, which belongs to the running node at {}. This"
                        + " node answers the process's requests, but does not treat the process as the running"
                        + " node. Give each node a name of its own",
                context.nodeName(),
                link.peerAddress,
                name,
                known == null ? context.tcp().localPhysicalAddress() : known.peerAddress);
    }

    private void malformed(IpAddress from) {
        context.stats().framesMalformed.increment();
        if (malformedWarnings.tryAcquire(context.nanos())) {
            log.warn(
                    "{}: a frame from {} is malformed or of another version; such frames are dropped",
                    context.nodeName(),
                    from);
        }
    }

    private static String clusterIdText(long high, long low) {
        return String.format("%016x%016x", high, low);
    }

    /** Dispatches the items of one frame. */
    private final class Items implements Frames.Items {
        private final Link link;
        private boolean insideChunks;

        Items(Link link) {
            this.link = link;
        }

        private String from() {
            String name = link.name;
            return name == null || link.duplicateName ? "" : name;
        }

        @Override
        public void group(int groupId, ByteBuffer payload) {
            if (link.duplicateName) {
                return;
            }
            try {
                listener.groupMessage(from(), groupId, payload);
            } catch (RuntimeException | Error e) {
                context.callbackFailed(e);
            }
        }

        @Override
        public void request(long id, int method, ByteBuffer payload) {
            rpc.request(link, from(), id, method, payload);
        }

        @Override
        public void response(long id, long incarnation, byte status, ByteBuffer payload) {
            if (incarnation == ownIncarnation) {
                rpc.response(link, id, status, payload);
            }
        }

        @Override
        public void ping(long stamp) {
            if (stamp == Frames.ALARM_STAMP) {
                monitor.onAlarm();
            }
            link.outbox.addStamp(Frames.PONG, Frames.pongStamp(stamp, slowdown.factor()));
            sends.send(link);
        }

        @Override
        public void pong(long stamp) {
            ring.reportSlowdown(link.contact, Frames.slowdownIn(stamp), link.heardNanos);
        }

        @Override
        public void chunk(int transfer, int total, int offset, ByteBuffer part) {
            if (insideChunks) {
                context.stats().framesMalformed.increment();
                return;
            }
            ByteBuffer item = link.assembly.add(transfer, total, offset, part);
            if (item != null) {
                insideChunks = true;
                if (!Frames.readItems(item, this)) {
                    context.stats().framesMalformed.increment();
                }
                insideChunks = false;
            }
        }

        @Override
        public void goodbye() {
            link.leftToken = link.token;
            link.markSilent();
        }
    }
}
