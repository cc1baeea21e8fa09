package io.elastickv.jgroupsraft.internal.channel;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.handshake.Announcement;
import io.elastickv.embedded.internal.handshake.Handshakes;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.jgroupsraft.internal.channel.frame.Frame;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.protocols.BasicTCP;
import org.jgroups.stack.DiagnosticsHandler;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.MaxOneThreadPerSender;
import org.jspecify.annotations.Nullable;

/**
 * The TCP transport of the default stack. It differs from JGroups' {@code TCP} in three ways:
 *
 * <ul>
 *   <li>Each connection starts with the same handshake as in Elastickv's default engine (see {@link Handshakes}). The
 *       handshake provides TLS with mutual authentication and checks the shared secret. If the handshake fails, the
 *       error names the cause.
 *   <li>JGroups' own threads never connect or write to a socket, so a paused peer cannot delay the traffic to other
 *       peers (see {@link Destination}). JGroups' standard transport, in contrast, blocks on a paused peer when it
 *       connects, multicasts or closes a connection.
 *   <li>If two nodes connect to each other at the same time, both connections stay open, and no message is lost.
 * </ul>
 */
final class PeerTcp extends BasicTCP {
    private static final int CONNECT_MILLIS = 1_000;

    private final String node;
    private final NodeConfig.Network network;
    private final InetAddress ownHost;
    private final ChannelThreads threads;
    private final IntSupplier activeVersion;
    private final Handshakes handshakes;
    private final Map<IpAddress, Destination> destinations = new ConcurrentHashMap<>();
    private volatile @Nullable PeerAcceptor acceptor;
    private volatile boolean running;
    private volatile IpAddress self;
    private volatile PeerAddress filteredSelf;

    PeerTcp(
            String node,
            NodeConfig.Network network,
            InetAddress bindHost,
            InetAddress ownHost,
            ChannelThreads threads,
            IntSupplier activeVersion) {
        this.node = node;
        this.network = network;
        this.ownHost = ownHost;
        this.threads = threads;
        this.activeVersion = activeVersion;
        this.self = new IpAddress(ownHost, network.address().port());
        this.filteredSelf = peerAddress(self);
        this.handshakes = new Handshakes(this::announcement, network.tls(), CONNECT_MILLIS);
        bind_addr = bindHost;
        bind_port = network.bindAddress().port();
        port_range = 0;
        tcp_nodelay = true;
        use_vthreads = false;
        bundler_type = "no-bundler"; // Frames are already bundles.
        message_processing_policy = null; // A name would replace the following policy.
        msg_processing_policy = new FramesOnReaderThread();
        // JGroups caches the host and port of each logical address (its ID for a node). Every restart gives a node a
        // new logical address on the same port, so let outdated cache entries expire soon.
        logical_addr_cache_expiration = 10_000;
        logical_addr_cache_reaper_interval = 10_000;
        setThreadFactory(threads);
        thread_pool.setMinThreads(0).setMaxThreads(64).setKeepAliveTime(10_000);
    }

    static PeerAddress peerAddress(IpAddress address) {
        return new PeerAddress(address.getIpAddress().getHostAddress(), address.getPort());
    }

    private Announcement announcement() {
        return new Announcement(
                ClusterVersion.CURRENT,
                activeVersion.getAsInt(),
                Announcement.Encryption.of(network.tls()),
                node,
                network.address().host(),
                new InetSocketAddress(ownHost, self.getPort()));
    }

    @Override
    public String getName() {
        return "TCP";
    }

    @Override
    public DiagnosticsHandler createDiagnosticsHandler() {
        return super.createDiagnosticsHandler().setEnabled(false);
    }

    @Override
    protected PhysicalAddress getPhysicalAddress() {
        return self;
    }

    void onOutdated(Consumer<String> listener) {
        handshakes.onOutdated(listener);
    }

    List<String> refusals() {
        return handshakes.refusals();
    }

    /** Returns whether an address is this node's own, or the last attempt to connect to it has failed. */
    boolean isUnreachable(PhysicalAddress address) {
        Destination destination = destinations.get(address);
        return address.equals(self) || (destination != null && destination.hasFailed());
    }

    @Override
    public void start() throws Exception {
        PeerAcceptor bound = new PeerAcceptor(network.bindAddress(), bind_addr, handshakes, threads);
        acceptor = bound;
        if (self.getPort() == 0) {
            self = new IpAddress(ownHost, bound.port());
            filteredSelf = peerAddress(self);
        }
        network.linkFilter().nodeStarted(node, filteredSelf);
        super.start();
    }

    @Override
    protected void handleConnect() {
        running = true;
        PeerAcceptor bound = acceptor;
        if (bound != null) {
            bound.start(socket ->
                    destination(new IpAddress(socket.peer().address())).serve(socket));
        }
    }

    @Override
    protected void handleDisconnect() {
        running = false;
        PeerAcceptor bound = acceptor;
        if (bound != null) {
            bound.close();
        }
        handshakes.close();
        destinations.values().forEach(Destination::close);
    }

    @Override
    public void stop() {
        handleDisconnect();
        super.stop();
    }

    private Destination destination(IpAddress address) {
        Destination destination = destinations.get(address);
        if (destination == null) {
            destination =
                    destinations.computeIfAbsent(address, peer -> new Destination(peer, this, handshakes, threads));
            if (!running) {
                destination.close();
            }
        }
        return destination;
    }

    /**
     * Looks for an unknown address before JGroups does, which prevents a warning. A view can name a new member just
     * before discovery delivers the member's address, and the protocols repeat a message that is dropped meanwhile.
     */
    @Override
    protected void sendTo(Address to, byte[] data, int offset, int length) throws Exception {
        if (!(to instanceof PhysicalAddress)
                && getPhysicalAddressFromCache(to) == null
                && who_has_cache.addIfAbsentOrExpired(to)) {
            fetchResponsesFromDiscoveryProtocol(List.of(to)).done();
        }
        super.sendTo(to, data, offset, length);
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public void send(Address to, byte[] data, int offset, int length) {
        LinkFilter filter = network.linkFilter();
        if (running
                && to instanceof IpAddress peer
                && !peer.equals(self)
                && (filter == LinkFilter.OPEN || filter.allows(filteredSelf, peerAddress(peer)))) {
            destination(peer).send(data, offset, length);
        }
    }

    /** Passes a received message up the stack. The bytes are valid only during this call. */
    @SuppressWarnings("ReferenceEquality")
    void received(IpAddress from, byte[] data, int length) {
        LinkFilter filter = network.linkFilter();
        if (filter == LinkFilter.OPEN || filter.allows(peerAddress(from), filteredSelf)) {
            receive(from, data, 0, length);
        }
    }

    /**
     * Reports the members at the given address as suspected of having failed, because the connection to that address
     * has ended. JGroups' VERIFY_SUSPECT2 protocol then checks whether the members have really failed.
     */
    void connectionLost(IpAddress peer) {
        List<Address> suspects;
        synchronized (members) {
            suspects = members.stream()
                    .filter(member -> peer.equals(getPhysicalAddressFromCache(member)))
                    .toList();
        }
        if (running && !suspects.isEmpty()) {
            thread_pool.execute(() -> up_prot.up(new Event(Event.SUSPECT, suspects)));
        }
    }

    /**
     * Closes the idle connections to nodes outside the JGroups view, which releases the threads that are blocked on
     * those connections. Connections with recent traffic stay open, because they may belong to a node that is joining.
     */
    @Override
    public void retainAll(Collection<Address> inView) {
        destinations.forEach((address, destination) -> {
            if (!inView.contains(address) && destination.isSilent() && destinations.remove(address, destination)) {
                destination.close();
            }
        });
    }

    @Override
    public String printConnections() {
        return destinations.values().stream().map(Destination::toString).collect(Collectors.joining("\n"));
    }

    @Override
    public BasicTCP clearConnections(boolean graceful) {
        destinations.values().forEach(Destination::disconnect);
        return this;
    }

    /**
     * Handles the store's own messages (frames) directly on the thread that reads the socket, which saves a thread
     * switch per frame. All other messages go to JGroups' threads as usual, because handling them may block.
     */
    private static final class FramesOnReaderThread extends MaxOneThreadPerSender {
        @Override
        public boolean process(Message message, boolean oob) {
            if (message.hasArray() && Frame.startsAt(message.getArray(), message.getOffset(), message.getLength())) {
                // Use JGroups' own handler, because the method that it calls differs between JGroups versions. The
                // anonymous subclass is needed because the handler's constructor is protected.
                new SingleMessageHandler(message) {}.run();
                return true;
            }
            return super.process(message, oob);
        }
    }
}
