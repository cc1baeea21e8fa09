package io.elastickv.embedded.internal.simulation.process;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.simulation.VirtualTime;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.ChannelListener;
import io.elastickv.embedded.internal.transport.Discovered;
import io.elastickv.embedded.internal.transport.EncodedMessage;
import io.elastickv.embedded.internal.transport.NodeChannel;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.RpcHandler;
import io.elastickv.embedded.internal.transport.WatchRing;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A channel on the {@link VirtualNetwork}. Like the real channel, this channel pings its known peers, reports a silent
 * peer as unreachable, and drops the frames of other clusters and those for an earlier process.
 */
final class SimulatedChannel implements NodeChannel, NodeChannel.AddressedRpc {
    private static final byte[] NO_CLUSTER = new byte[16];

    /** What this channel knows about an address. */
    private static final class Link {
        final PeerAddress address;
        final WatchRing.Contact contact = new WatchRing.Contact();
        final Set<Call> pending = new LinkedHashSet<>();

        @Nullable
        SimulatedChannel peer;

        boolean pinged;
        boolean reachable;
        long heardNanos;
        long sentNanos;
        long lastArrivalNanos;

        Link(PeerAddress address) {
            this.address = address;
        }
    }

    private record Call(long number, RpcCallback callback) {}

    private final VirtualNetwork network;
    private final SimulatedProcess process;
    private final VirtualTime time;
    private final ChannelConfig config;
    private final ChannelListener listener;
    private final WatchRing ring;
    private final OncePerInterval foreignReports = new OncePerInterval(Duration.ofSeconds(10));
    private final Map<Integer, RpcHandler> handlers = new HashMap<>();
    private final Map<PeerAddress, Link> links = new LinkedHashMap<>();
    private final Map<String, Link> byName = new HashMap<>();
    private final Map<String, Link> learned = new HashMap<>();
    private Discovered discovered = new Discovered(List.of(), null);
    private byte[] cluster = NO_CLUSTER;
    private long calls;
    private long checks;
    private long checkedNanos;
    private boolean closed;

    SimulatedChannel(VirtualNetwork network, SimulatedProcess process, ChannelConfig config, ChannelListener listener) {
        this.network = network;
        this.process = process;
        this.time = network.threads.time;
        this.config = config;
        this.listener = listener;
        this.ring = new WatchRing(config);
        byName.put(config.nodeName(), linkTo(localAddress()));
    }

    private Link linkTo(PeerAddress address) {
        return links.computeIfAbsent(address, Link::new);
    }

    @Override
    public void start() {
        network.listening.put(localAddress(), this);
        config.seeds().forEach(seed -> linkTo(seed).pinged = true);
        checkedNanos = time.now();
        process.soon(() -> checkLinks(true));
        if (config.discovery() != null) {
            discovered = new Discovered(List.of(), "the discovery has not answered");
            process.soon(this::discover);
        }
    }

    private void discover() {
        try {
            discovered = new Discovered(
                    config.discovery().call().stream()
                            .filter(other -> !other.equals(localAddress()))
                            .toList(),
                    null);
            discovered.others().forEach(other -> linkTo(other).pinged = true);
        } catch (Exception e) {
            discovered = new Discovered(discovered.others(), e.toString());
        }
        if (!closed) {
            process.after(SECOND, this::discover);
        }
    }

    // ---- frames and the failure detector

    private void checkLinks(boolean periodic) {
        if (closed) {
            return;
        }
        long now = time.now();
        long pingNanos = ring.pingNanos();
        long pausedNanos = Math.max(0, now - checkedNanos - 2 * pingNanos);
        checkedNanos = now;
        boolean raisesAlarm = periodic && ring.raisesAlarm(name -> byName.get(name).contact, now);
        for (Link link : List.copyOf(links.values())) {
            link.heardNanos = Math.min(now, link.heardNanos + pausedNanos);
            link.contact.skip(pausedNanos);
            if (link.reachable
                    && now - link.contact.silentSince(link.heardNanos, now)
                            >= ring.timeoutNanos(link.contact, link.heardNanos)) {
                lose(link);
            }
            String name = link.reachable ? link.peer.config.nodeName() : null;
            boolean due = ring.needsPing(name, link.contact, link.heardNanos, link.sentNanos, now);
            if (raisesAlarm && link.reachable) {
                send(link, SimulatedChannel::onAlarm);
            } else if (due && (link.pinged || link.reachable || learned.containsValue(link))) {
                send(link, SimulatedChannel::pong);
            }
        }
        long check = ++checks;
        process.after(pingNanos, () -> {
            if (check == checks) {
                checkLinks(true);
            }
        });
    }

    private void onAlarm(Link link) {
        pong(link);
        if (ring.onAlarm(time.now())) {
            checkLinks(false);
        }
    }

    private void pong(Link link) {
        double slowdown = config.slowdown().factor();
        send(link, (peer, back) -> peer.ring.reportSlowdown(back.contact, slowdown, time.now()));
    }

    private void lose(Link link) {
        if (link.reachable) {
            link.reachable = false;
            ring.remove(link.peer.config.nodeName(), time.now());
            listener.peerReachable(link.peer.config.nodeName(), false);
        }
        List.copyOf(link.pending).forEach(call -> fail(link, call));
    }

    /**
     * Sends a frame. The content is an action that runs on arrival, with the peer and the peer's link to this channel
     * as arguments. Frames keep their order.
     */
    private void send(Link link, BiConsumer<SimulatedChannel, Link> content) {
        send(link, VirtualNetwork.Traffic.RPC, 0, content);
    }

    /** Returns false if the network has no room for the frame. */
    private boolean send(
            Link link, VirtualNetwork.Traffic traffic, int bytes, BiConsumer<SimulatedChannel, Link> content) {
        SimulatedChannel peer = network.listening.get(link.address);
        if (closed || peer == null || !network.connects(localAddress(), link.address)) {
            return true;
        }
        network.frames++;
        byte[] sentCluster = cluster;
        boolean stale = link.peer != null && link.peer != peer;
        link.sentNanos = time.now();
        Runnable arrival = () -> peer.receive(this, sentCluster, stale ? SimulatedChannel::pong : content);
        if (network.carrier != null && peer != this) {
            return network.carrier.carry(process, peer.process, traffic, bytes, () -> peer.process.run(arrival));
        }
        long delayNanos = network.delayNanos() + process.distanceTo(peer.process);
        link.lastArrivalNanos = Math.max(link.lastArrivalNanos, time.now() + delayNanos);
        time.at(link.lastArrivalNanos, () -> peer.process.run(arrival));
        return true;
    }

    private void receive(SimulatedChannel from, byte[] sentCluster, BiConsumer<SimulatedChannel, Link> content) {
        boolean foreign = !Arrays.equals(cluster, sentCluster)
                && !Arrays.equals(cluster, NO_CLUSTER)
                && !Arrays.equals(sentCluster, NO_CLUSTER);
        Link link = linkTo(from.localAddress());
        if (foreign && !closed && foreignReports.tryAcquire(time.now())) {
            listener.foreignNodeSeen(link.address);
        }
        if (closed || foreign || (from.closed && link.peer != from)) {
            return;
        }
        if (link.peer != null && link.peer != from) {
            lose(link);
            byName.remove(link.peer.config.nodeName(), link);
        }
        link.peer = from;
        link.heardNanos = time.now();
        link.contact.hear();
        Link sameName = byName.get(from.config.nodeName());
        if (from != this && !link.reachable && (sameName == null || !sameName.reachable)) {
            byName.put(from.config.nodeName(), link);
            link.reachable = true;
            ring.add(from.config.nodeName(), !from.config.storageless());
            listener.peerReachable(from.config.nodeName(), true);
        }
        content.accept(this, link);
    }

    /** Returns the name of the sender, which is empty if another reachable process has that name. */
    private String senderOf(Link link) {
        String name = link.peer.config.nodeName();
        return byName.get(name) == link ? name : "";
    }

    void end(boolean notifiesPeers) {
        if (notifiesPeers) {
            links.values().stream().filter(link -> link.reachable).forEach(link -> send(link, SimulatedChannel::lose));
        }
        closed = true;
        network.listening.remove(localAddress(), this);
    }

    @Override
    public void close() {
        end(true);
        List.copyOf(links.values()).forEach(link -> List.copyOf(link.pending).forEach(call -> fail(link, call)));
    }

    // ---- messages

    private static ByteBuffer encode(EncodedMessage message) {
        ByteBuffer bytes = ByteBuffer.allocate(message.size());
        message.writeTo(bytes);
        return bytes.flip().asReadOnlyBuffer();
    }

    @Override
    public void sendGroup(String peer, int groupId, EncodedMessage message) {
        sendRaft(peer, groupId, message, VirtualNetwork.Traffic.RAFT);
    }

    @Override
    public boolean sendGroupBulk(String peer, int groupId, EncodedMessage message) {
        return sendRaft(peer, groupId, message, VirtualNetwork.Traffic.BULK);
    }

    private boolean sendRaft(String name, int groupId, EncodedMessage message, VirtualNetwork.Traffic traffic) {
        Link link = byName.get(name);
        if (link == null) {
            return false;
        }
        ByteBuffer bytes = encode(message);
        link.contact.ask();
        return send(link, traffic, bytes.remaining(), (peer, back) -> {
            if (back.reachable) {
                peer.listener.groupMessage(config.nodeName(), groupId, bytes.duplicate());
            }
        });
    }

    @Override
    public void register(int method, RpcHandler handler) {
        if (handlers.putIfAbsent(method, handler) != null) {
            throw new IllegalStateException("method " + method + " already has a handler");
        }
    }

    @Override
    public void call(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        process.sendRequest(
                method,
                payload,
                timeoutNanos,
                callback,
                receiver -> call(byName.get(peer), method, payload, timeoutNanos, receiver));
    }

    @Override
    public void call(PeerAddress address, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        call(linkTo(address), method, payload, timeoutNanos, callback);
    }

    private void call(@Nullable Link link, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        if (closed || link == null || (!link.reachable && !network.listening.containsKey(link.address))) {
            process.soon(() -> callback.failure(RpcFailure.NOT_SENT));
            return;
        }
        Call call = new Call(calls++, callback);
        link.pending.add(call);
        link.contact.ask();
        ByteBuffer request = encode(EncodedMessage.of(payload));
        send(
                link,
                (peer, back) -> peer.serve(
                        back,
                        method,
                        request,
                        outcome -> peer.send(back, (caller, same) -> {
                            if (caller == this && link.pending.remove(call)) {
                                outcome.accept(callback);
                            }
                        })));
        process.after(Math.max(0, timeoutNanos), () -> fail(link, call));
    }

    private static void fail(Link link, Call call) {
        if (link.pending.remove(call)) {
            call.callback.failure(RpcFailure.NO_ANSWER);
        }
    }

    private void serve(Link from, int method, ByteBuffer request, Consumer<Consumer<RpcCallback>> respond) {
        RpcHandler handler = handlers.get(method);
        if (handler == null) {
            respond.accept(callback -> callback.failure(RpcFailure.NOT_SENT));
            return;
        }
        try {
            handler.handle(senderOf(from), request, parts -> {
                ByteArrayOutputStream all = new ByteArrayOutputStream();
                Arrays.stream(parts).forEach(all::writeBytes);
                ByteBuffer bytes = encode(EncodedMessage.of(all.toByteArray()));
                respond.accept(callback -> callback.success(bytes));
            });
        } catch (RejectedExecutionException e) {
            respond.accept(callback -> callback.failure(RpcFailure.NO_ANSWER));
        }
    }

    // ---- peers

    @Override
    public boolean reaches(String peer) {
        Link link = byName.get(peer);
        return !closed && link != null && (link.reachable || peer.equals(config.nodeName()));
    }

    @Override
    public String nameAt(PeerAddress address) throws IOException {
        process.park(network.delayNanos());
        SimulatedChannel peer = network.listening.get(address);
        if (peer == null || peer.process.isPaused() || !network.connects(localAddress(), address)) {
            throw new IOException("nobody answers at " + address);
        }
        return peer.config.nodeName();
    }

    @Override
    public boolean isStorageless(String peer) {
        Link link = byName.get(peer);
        return link != null && link.peer != null && link.peer.config.storageless();
    }

    @Override
    public @Nullable PeerAddress addressOf(String peer) {
        Link link = byName.getOrDefault(peer, learned.get(peer));
        return link == null ? null : link.address;
    }

    @Override
    public void learnPeer(String name, PeerAddress address) {
        if (!name.equals(config.nodeName())) {
            learned.put(name, linkTo(address));
            send(linkTo(address), SimulatedChannel::pong);
        }
    }

    @Override
    public void forgetPeer(String name) {
        learned.remove(name);
    }

    @Override
    public PeerAddress localAddress() {
        return config.address();
    }

    @Override
    public void setClusterId(byte[] id) {
        cluster = id.clone();
    }

    @Override
    public Discovered discovered() {
        return discovered;
    }

    @Override
    public Poller addLoop() {
        return new SimulatedPoller(process);
    }

    @Override
    public AddressedRpc rpc() {
        return this;
    }

    @Override
    public List<String> refusals() {
        return List.of();
    }

    @Override
    public long saturatedNanos() {
        return 0;
    }

    @Override
    public void flush() {
        // Each message is sent at once.
    }

    @Override
    public void batchSendsOfThisThread() {
        // Each message is sent at once.
    }
}
