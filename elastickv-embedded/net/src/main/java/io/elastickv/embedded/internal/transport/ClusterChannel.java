package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.HostNames;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.handshake.Announcement;
import io.elastickv.embedded.internal.handshake.Handshakes;
import io.elastickv.embedded.internal.handshake.PeerSocket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jgroups.JChannel;
import org.jgroups.PhysicalAddress;
import org.jgroups.stack.IpAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The network endpoint of one node. The channel carries Raft messages and RPCs between nodes, packed into batches
 * called frames.
 *
 * <p>The channel uses two connections to each peer. Small messages use the <em>fast connection</em>, which an event
 * loop reads and writes directly (see {@link Wire}). Large messages use the <em>bulk connection</em>, which JGroups
 * manages. While there is no fast connection, the bulk connection carries the small messages too.
 *
 * <p>JGroups provides the TCP transport and a view, which is a list of the connected processes. The view does not
 * define the cluster's membership. The membership is stored in the catalog, the cluster's replicated metadata.
 *
 * <p>Two nodes can exchange messages without being in the same JGroups view. A peer therefore counts as reachable as
 * soon as a connection to its process works.
 *
 * <p>The channel's own messages bypass JGroups' protocol stack. Raft tolerates lost messages and so does not need
 * JGroups' sequence numbers and retransmission. The small messages that are queued for one peer are sent together in
 * one frame, even if they belong to different Raft groups (docs/adr/0010).
 *
 * <p>Thread-safe. No method blocks except {@link #start} and {@link #close}.
 */
public final class ClusterChannel implements NodeChannel, LinkContext {
    private static final Logger log = LoggerFactory.getLogger(ClusterChannel.class);
    private static final long CLOSE_DRAIN_NANOS = 200_000_000L;

    static {
        JGroupsLog.install();
    }

    private final ChannelConfig config;
    private final byte[] nameBytes;
    private final int headerBytes;
    private final long origin = System.nanoTime() - 1_000_000_000L;
    private final TransportThreads threads;
    private final TransportStats stats = new TransportStats();
    private final NodeTcp tcp;
    private final LinkTable links = new LinkTable(this);
    private final Wires wires;
    private final WatchRing ring;
    private final LinkMonitor monitor;
    private final NodeRpc rpc = new NodeRpc(this);
    private final SendScopes sends = new SendScopes();
    private final FrameReceiver receiver;
    private final ViewTracker views;
    private final SeedLinks seedLinks;
    private final DiscoveredLinks discovered;
    private final Handshakes handshakes;
    private final Object lifecycle = new Object();
    private final OncePerInterval callbackWarnings = new OncePerInterval(Duration.ofSeconds(10));

    private volatile byte[] header;
    private volatile boolean started;
    private volatile boolean closed;
    private @Nullable JChannel channel;

    /** Creates a channel, which opens no socket until {@link #start} is called. */
    public ClusterChannel(ChannelConfig config, ChannelListener listener) {
        this(config, listener, HostNames::lookUp, SeedLinks.RESOLVE_INTERVAL_NANOS);
    }

    ClusterChannel(
            ChannelConfig config, ChannelListener listener, SeedLinks.Resolver resolver, long resolveIntervalNanos) {
        this.seedLinks = new SeedLinks(this, links, resolver, resolveIntervalNanos);
        this.config = config;
        this.nameBytes = Frames.nameBytes(config.nodeName());
        this.headerBytes = Frames.headerBytes(nameBytes.length);
        this.header = Frames.encodeHeader(
                new byte[Frames.CLUSTER_ID_BYTES], nameBytes, config.incarnation(), config.storageless());
        this.threads = new TransportThreads(config.nodeName());
        ChannelConfig.Timeouts timeouts = config.timeouts();
        this.wires = new Wires(this, links);
        this.ring = new WatchRing(config);
        this.monitor = new LinkMonitor(this, links, listener, wires, ring);
        this.views = new ViewTracker(this, links, listener);
        this.receiver = new FrameReceiver(config, listener, this, links, wires, monitor, rpc, sends);
        this.handshakes =
                new Handshakes(this::announcement, config.tls(), timeouts.connectTimeoutMillis(), config.slowdown());
        this.tcp = new NodeTcp(receiver, handshakes);
        this.discovered = new DiscoveredLinks(this, links, seedLinks, resolver, config.discovery());
    }

    private Announcement announcement() {
        IpAddress own = (IpAddress) tcp.localPhysicalAddress();
        return new Announcement(
                ClusterVersion.CURRENT,
                config.version().active(),
                Announcement.Encryption.of(config.tls()),
                config.nodeName(),
                config.address().host(),
                new InetSocketAddress(own.getIpAddress(), own.getPort()));
    }

    @Override
    public void start() throws TransportException {
        synchronized (lifecycle) {
            if (started || closed) {
                throw new IllegalStateException("the channel of " + config.nodeName() + " was started before");
            }
            started = true;
            List<PhysicalAddress> seeds = seedLinks.resolve(config.seeds());
            JChannel created = null;
            try {

                created = ChannelStack.create(
                        config,
                        tcp,
                        seeds,
                        links::refuses,
                        views::isComplete,
                        new LazyHeartbeats(config, ring, links),
                        threads);
                created.setReceiver(views);
                channel = created;
                // This starts listening, so frames may arrive before connect() returns.
                created.connect(config.clusterName());
            } catch (Exception e) {
                closed = true;
                links.close();
                if (created != null) {
                    created.close();
                }
                stopLinks();
                throw TransportException.ofStart(config, e);
            }
            monitor.start();
            config.linkFilter().nodeStarted(config.nodeName(), localAddress());
            seedLinks.connect(created, seeds);
            discovered.start();
            log.debug(
                    "{}: listens on {} with {} seeds, incarnation {}",
                    nodeName(),
                    localAddress(),
                    config.seeds().size(),
                    config.incarnation());
        }
    }

    @Override
    public PeerAddress localAddress() {
        PhysicalAddress physical = tcp.localPhysicalAddress();
        int port = physical instanceof IpAddress ip
                ? ip.getPort()
                : config.address().port();
        return new PeerAddress(config.address().host(), port);
    }

    @Override
    public void setClusterId(byte[] id) {
        if (id.length != Frames.CLUSTER_ID_BYTES) {
            throw new IllegalArgumentException(
                    "a cluster id has " + Frames.CLUSTER_ID_BYTES + " bytes, not " + id.length);
        }
        receiver.setClusterId(id);
        header = Frames.encodeHeader(id, nameBytes, config.incarnation(), config.storageless());
    }

    @Override
    public void sendGroup(String peer, int groupId, EncodedMessage message) {
        enqueue(peer, groupId, message, false);
    }

    @Override
    public boolean sendGroupBulk(String peer, int groupId, EncodedMessage message) {
        return enqueue(peer, groupId, message, true);
    }

    private boolean enqueue(String peer, int groupId, EncodedMessage message, boolean bulk) {
        Link link = links.named(peer);
        if (link == null || !link.isIdentified() || !link.isOpen()) {
            stats.messagesDropped.increment();
            return false;
        }
        if (message.size() > config.maxMessageBytes()) {
            throw new IllegalArgumentException("a message of group " + groupId + " has " + message.size()
                    + " bytes; the channel takes at most " + config.maxMessageBytes());
        }
        link.contact.ask();
        if (link.outbox.addGroup(groupId, message, bulk)) {
            sends.later(link);
            return true;
        }
        stats.messagesDropped.increment();
        link.signal();
        return false;
    }

    @Override
    public void flush() {
        sends.flush();
    }

    @Override
    public void batchSendsOfThisThread() {
        sends.batch();
    }

    @Override
    public WireLoop addLoop() {
        return new WireLoop(receiver, wires);
    }

    @Override
    public NodeRpc rpc() {
        return rpc;
    }

    /**
     * Returns whether a frame has arrived from the peer within the failure detector's timeout. For the local node,
     * returns true until the channel is closed.
     */
    public boolean isConnected(String peer) {
        Link link = links.named(peer);
        return peer.equals(config.nodeName()) ? !closed : link != null && link.reachable;
    }

    @Override
    public String nameAt(PeerAddress address) throws IOException {
        try (PeerSocket socket = handshakes.connect(new InetSocketAddress(address.host(), address.port()))) {
            return socket.peer().node();
        } catch (UnresolvedAddressException e) {
            throw new UnknownHostException(address.host());
        }
    }

    @Override
    public boolean isStorageless(String peer) {
        Link link = links.named(peer);
        return link != null && link.storageless;
    }

    @Override
    public @Nullable PeerAddress addressOf(String peer) {
        if (peer.equals(config.nodeName())) {
            return localAddress();
        }
        Link link = links.named(peer);
        return link == null ? null : link.peerAddress;
    }

    @Override
    public void learnPeer(String name, PeerAddress address) {

        seedLinks.learn(name, address);
    }

    @Override
    public void forgetPeer(String name) {
        seedLinks.forget(name);
        Link link = links.named(name);
        if (link != null) {
            link.learned = false;
        }
    }

    @Override
    public Discovered discovered() {
        return discovered.current();
    }

    @Override
    public List<String> refusals() {
        return handshakes.refusals();
    }

    @Override
    public void onOutdated(Consumer<String> listener) {
        handshakes.onOutdated(listener);
    }

    @Override
    public long saturatedNanos() {
        return monitor.saturatedNanos();
    }

    /** Returns the JGroups channel, or null before the start. */
    public @Nullable JChannel jgroups() {
        return channel;
    }

    /** Notifies the peers of the shutdown, leaves the JGroups view, and fails all pending RPCs. Idempotent. */
    @Override
    public void close() {
        synchronized (lifecycle) {
            if (closed) {
                return;
            }
            if (!started) {
                closed = true;
                return;
            }

            seedLinks.stop();
            discovered.stop();
            sayGoodbye();
            closed = true;
            JChannel main = channel;
            if (main != null) {
                main.close();
            }
            links.close();
            stopLinks();
            monitor.stop();
            for (Link link : links.all()) {
                link.failAll();
            }
            log.debug("{}: closed its channel", nodeName());
        }
    }

    private void sayGoodbye() {
        for (Link link : links.all()) {
            if (!link.self && link.reachable) {
                link.outbox.addGoodbye();
                link.signal();
            }
        }
        long until = nanos() + CLOSE_DRAIN_NANOS;
        for (Link link : links.all()) {
            while (link.reachable && !link.isDrained() && nanos() < until) {
                LockSupport.parkNanos(500_000);
            }
        }
    }

    private void stopLinks() {
        handshakes.close();
        for (Link link : links.all()) {
            link.stop();
        }
        links.all().forEach(link -> link.join(2_000));
    }

    // The following methods are used by NodeRpc.

    public ChannelConfig config() {
        return config;
    }

    @Override
    public String nodeName() {
        return config.nodeName();
    }

    public LinkMonitor monitor() {
        return monitor;
    }

    LinkTable links() {
        return links;
    }

    @Override
    public long nanos() {
        return System.nanoTime() - origin;
    }

    public boolean isClosed() {
        return closed;
    }

    public @Nullable Link linkTo(String peer) {
        Link link = links.named(peer);
        if (link == null && peer.equals(config.nodeName()) && tcp.localPhysicalAddress() instanceof IpAddress own) {
            return closed ? null : links.to(own);
        }
        return closed || link == null || !link.isIdentified() ? null : link;
    }

    public @Nullable Link linkTo(PeerAddress address) {
        IpAddress ip = closed ? null : seedLinks.find(address);
        return ip == null ? null : links.to(ip);
    }

    /**
     * Triggers the sending of the messages that are queued for a peer. If this thread batches its sends, the sending is
     * deferred to the thread's next flush.
     */
    public void send(Link link) {
        sends.send(link);
    }

    public void finishLater(RpcCallback callback, RpcFailure failure) {
        if (closed || !started) {
            finish(callback, failure);
        } else {
            monitor.execute(() -> finish(callback, failure));
        }
    }

    @Override
    public void finish(RpcCallback callback, RpcFailure failure) {
        try {
            callback.failure(failure);
        } catch (RuntimeException | Error e) {
            callbackFailed(e);
        }
    }

    @Override
    public void callbackFailed(Throwable e) {
        stats.callbackFailures.increment();
        if (callbackWarnings.tryAcquire(nanos())) {
            log.warn("{}: a transport callback threw an exception; the transport continues", nodeName(), e);
        }
    }

    @Override
    public NodeTcp tcp() {
        return tcp;
    }

    @Override
    public byte[] header() {
        return header;
    }

    @Override
    public int headerBytes() {
        return headerBytes;
    }

    @Override
    public int maxOutboxBytes() {
        return config.maxOutboxBytesPerPeer() + Frames.MAX_ITEM_HEADER_BYTES;
    }

    @Override
    public int maxItemBytes() {
        return config.maxMessageBytes() + Frames.MAX_ITEM_HEADER_BYTES;
    }

    @Override
    public long reconnectDelayNanos() {
        return config.timeouts().reconnectDelayMillis() * 1_000_000L;
    }

    @Override
    public TransportStats stats() {
        return stats;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean mayReach(Link link) {
        LinkFilter filter = config.linkFilter();
        return filter == LinkFilter.OPEN || link.self || filter.allows(localAddress(), link.peerAddress);
    }

    @Override
    public boolean mayHear(Link link) {
        return config.linkFilter().allows(link.peerAddress, localAddress());
    }

    @Override
    public void wakeMonitor() {
        monitor.wake();
    }

    @Override
    public Thread thread(String role, Runnable body) {
        return threads.thread(role, body);
    }
}
