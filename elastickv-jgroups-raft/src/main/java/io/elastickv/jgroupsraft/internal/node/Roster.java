package io.elastickv.jgroupsraft.internal.node;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.engine.EngineHost;
import io.elastickv.embedded.internal.engine.EngineRoster;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.node.base.Location;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.jgroupsraft.internal.channel.RaftChannel;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the nodes in the JGroups view, and exchanges a {@link PeerStatus} with each of them. The statuses are the
 * input for the shared cluster clock, for the list of nodes whose memory is full, and for the node list that
 * applications see. Thread-safe.
 */
final class Roster implements EngineRoster {

    private static final Logger LOG = LoggerFactory.getLogger(Roster.class);
    private static final long TIMEOUT_NANOS = 1_000_000_000L;

    /**
     * How long after accepting a peer's status message this node ignores that peer's messages with lower sequence
     * numbers. For example, if message 7 arrives just after message 8, message 7 is outdated and is ignored. The time
     * is limited because a restarted peer numbers its messages from the beginning again, and must not be ignored
     * forever.
     */
    private static final long ORDER_NANOS = 2 * TIMEOUT_NANOS;

    private record Received(PeerStatus status, long atNanos) {}

    private final NodeConfig config;
    private final String self;
    private final List<String> founders;
    private final RaftChannel channel;
    private final Supplier<RaftStatus> raft;
    private final EngineHost host;
    private final Map<String, String> attributes = new ConcurrentHashMap<>();
    private final AtomicLong sequence = new AtomicLong();
    private final Map<String, Received> statuses = new ConcurrentHashMap<>();

    /** The last known addresses of the members and of the nodes in the view. */
    private final Map<String, String> addresses = new ConcurrentHashMap<>();

    private volatile Set<String> view = Set.of();
    private volatile Configuration members;
    private volatile Runnable changed = () -> {};

    /** Registers the handler for the statuses of other nodes. */
    Roster(NodeConfig config, List<String> founders, RaftChannel channel, Supplier<RaftStatus> raft, EngineHost host) {
        this.config = config;
        this.self = config.name();
        this.founders = founders;
        this.members = Configuration.of(config.storageless() ? List.of() : founders);
        this.channel = channel;
        this.raft = raft;
        this.host = host;
        channel.rpc().register(RpcMethods.NODE_STATUS, (from, payload, responder) -> {
            PeerStatus status = PeerStatus.decode(payload);
            // Answer with this node's status only once per peer: for the first message after the peer has entered the
            // JGroups view (the list of connected nodes). All other replies are empty. A peer that sends its status
            // before it is in the view misses nothing, because this node sends its own status when the peer enters the
            // view.
            boolean first = received(from, status);
            responder.reply(first ? own().encode() : new byte[0]);
        });
    }

    @Override
    public Map<String, String> attributes() {
        return attributes;
    }

    /** Sets the listener that runs after a status has arrived or the view has changed. The listener must not block. */
    void onChange(Runnable listener) {
        changed = listener;
    }

    private PeerStatus own() {
        RaftStatus group = raft.get();
        return new PeerStatus(
                sequence.incrementAndGet(),
                group.members().clusterId(),
                founders,
                config.storageless(),
                group.term(),
                group.leading(),
                members,
                config.placement().zone(),
                attributes,
                config.consensus().maxVersion(),
                host.ownClockMillis(),
                host.isFull(),
                config.placement().machine());
    }

    @Override
    public void broadcast() {
        byte[] status = own().encode();
        for (String peer : view) {
            Consumer<ByteBuffer> onAnswer = answer -> {
                if (answer.hasRemaining()) {
                    received(peer, PeerStatus.decode(answer));
                }
            };
            // The next broadcast replaces a status that was lost.
            channel.rpc()
                    .call(peer, RpcMethods.NODE_STATUS, status, TIMEOUT_NANOS, RpcCallback.of(onAnswer, failure -> {}));
        }
    }

    /** Records a status, and returns whether it is the first status since the sender entered the view. */
    private synchronized boolean received(String from, PeerStatus status) {
        Received before = statuses.get(from);
        long now = System.nanoTime();
        if (!view.contains(from)
                || (before != null
                        && before.status.sequence() > status.sequence()
                        && now - before.atNanos < ORDER_NANOS)) {
            return false;
        }

        statuses.put(from, new Received(status, now));
        host.peerReported(from, members.isVoter(from), status.clockMillis(), status.full(), status.attributes());
        if (before == null) {
            host.fire(new ClusterEvent.NodeReachable(from));
        }
        host.attributesReceived(from, before == null ? Map.of() : before.status.attributes(), status.attributes());
        changed.run();
        return before == null;
    }

    /** Records the nodes in the JGroups view, which may include this node. */
    synchronized void viewChanged(List<String> nodes) {
        Set<String> now = new TreeSet<>(nodes);
        now.remove(self);
        for (String node : now) {
            String address = channel.addressOf(node);
            String earlier = address == null ? null : addresses.put(node, address);
            if (earlier != null && !view.contains(node)) {
                LOG.info("node {}: node {} is reachable again", self, node);
            }
        }
        Set<String> left = new TreeSet<>(view);
        left.removeAll(now);
        view = now;
        for (String node : left) {
            boolean wasUp = isUp(node);
            statuses.remove(node);
            host.peerLost(node);
            if (members.isVoter(node)) {
                LOG.info("node {}: node {} is not reachable", self, node);
            } else {
                addresses.remove(node);
            }
            if (wasUp) {
                host.fire(new ClusterEvent.NodeUnreachable(node));
            }
        }
        changed.run();
    }

    @Override
    public synchronized void membersChanged(Configuration committed) {
        members = committed;
        addresses.keySet().removeIf(node -> !view.contains(node) && !committed.isVoter(node));
    }

    @Override
    public List<String> members() {
        return members.voters();
    }

    /** Returns the other nodes in the JGroups view, in ascending order. */
    Set<String> view() {
        return view;
    }

    /** Returns the latest status of a node in the view, or null if none has arrived yet. */
    @Nullable
    PeerStatus status(String node) {
        Received latest = statuses.get(node);
        return latest == null ? null : latest.status;
    }

    @Override
    public boolean isUp(String node) {
        return node.equals(self) || statuses.containsKey(node);
    }

    @Override
    public boolean isStorageless(String node) {
        PeerStatus status = status(node);
        return status != null && status.storageless();
    }

    @Override
    public String address(String node) {
        String current = channel.addressOf(node);
        return current != null ? current : addresses.getOrDefault(node, "");
    }

    @Override
    public Location location(String node) {
        PeerStatus status = node.equals(self) ? own() : status(node);
        return status == null ? Location.UNKNOWN : new Location(status.zone(), status.machine());
    }

    @Override
    public List<String> up() {
        return Stream.concat(Stream.of(self), view.stream().filter(this::isUp)).toList();
    }

    @Override
    public List<NodeInfo> nodes() {
        List<String> voters = members();
        Set<String> names = new TreeSet<>(voters);
        names.addAll(up());
        return names.stream().map(name -> describe(name, voters.contains(name))).toList();
    }

    private NodeInfo describe(String name, boolean member) {
        PeerStatus status = name.equals(self) ? own() : status(name);
        boolean learner = status != null && !status.storageless();
        return new NodeInfo(
                name,
                address(name),
                member,
                status == null ? NodeInfo.State.DOWN : NodeInfo.State.UP,
                status == null ? Map.of() : status.attributes(),
                status == null ? "" : status.zone(),
                member
                        ? NodeInfo.Lifecycle.ACTIVE
                        : learner ? NodeInfo.Lifecycle.JOINING : NodeInfo.Lifecycle.STORAGELESS);
    }

    @Override
    public Map<String, Integer> versions() {
        Map<String, Integer> versions = new TreeMap<>();
        versions.put(self, config.consensus().maxVersion());
        statuses.forEach((node, latest) -> versions.put(node, latest.status.version()));

        return versions;
    }

    @Override
    public String explainSilence(String node) {
        return "node " + node + " is not running, or is not in the leader's JGroups view; start the node first";
    }
}
