package io.elastickv.jgroupsraft.internal.channel;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.transport.LinkFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jgroups.JChannel;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The JGroups stack of one node, with the Raft protocols at its top. Thread-safe. */
public final class RaftChannel implements AutoCloseable {

    /** The name of the JGroups cluster, unless the application chooses another name. */
    public static final String DEFAULT_CLUSTER_NAME = "elastickv";

    private static final Logger LOG = LoggerFactory.getLogger(RaftChannel.class);

    private final String node;
    private final NodeConfig.Network network;
    private final ChannelThreads threads;
    private final BaseStack base;
    private final StoreLinks links;
    private final ChannelRpc rpc;
    private final MBeans mbeans;
    private @Nullable ProbeServer probe;
    private volatile @Nullable JChannel channel;
    private boolean closed;

    /**
     * Validates the settings. Opens no socket and does not change the application's channel.
     *
     * @throws IllegalArgumentException if the stack cannot be used, or cannot honor a setting
     */
    public RaftChannel(NodeConfig config, StackSource source, String clusterName) {
        this(
                config.name(),
                config.network(),
                config.consensus().electionTimeout().toMillis(),
                source,
                clusterName);
    }

    RaftChannel(
            String node,
            NodeConfig.Network network,
            long electionTimeoutMillis,
            StackSource source,
            String clusterName) {
        this.node = node;
        this.network = network;
        this.threads = new ChannelThreads(node);
        this.links = new StoreLinks(node, threads);
        if (source instanceof StackSource.Xml xml) {
            refuseSettingsOfDefaultStack(network, "stack(...)");
            base = new XmlStack(node, clusterName, xml.location());
        } else if (source instanceof StackSource.Channel shared) {
            refuseSettingsOfDefaultStack(network, "channel(...)");
            base = new ForkStack(clusterName, shared.channel());
        } else {
            base = new DefaultStack(
                    node, clusterName, network, electionTimeoutMillis, threads, links::activeVersion, links::outdated);
        }
        this.rpc = new ChannelRpc(node, links, threads);
        this.mbeans = new MBeans(node, clusterName);
        links.deliverRpcsTo(rpc);
    }

    @SuppressWarnings("ReferenceEquality")
    private static void refuseSettingsOfDefaultStack(NodeConfig.Network network, String option) {
        if (network.tls() != null) {
            throw new IllegalArgumentException("tls(...) and sharedSecret(...) apply only to the default stack, but"
                    + " this node uses JGroupsRaft." + option + ". Remove the setting, and configure encryption in"
                    + " the JGroups stack instead.");
        }
        if (network.linkFilter() != LinkFilter.OPEN) {
            throw new IllegalArgumentException(
                    "A link filter applies only to the default stack, but this node uses JGroupsRaft." + option + ".");
        }
    }

    /** Returns the node's RPCs. Handlers may be registered before {@link #connect}. */
    public ChannelRpc rpc() {
        return rpc;
    }

    /**
     * Sets the listener that receives {@link #members()} after each change. The listener runs on a network thread, one
     * call at a time, and must not block.
     */
    public void onMembers(Consumer<List<String>> listener) {
        links.onMembers(listener);
    }

    /** Sets the source of the node's cluster version. Must be called before {@link #connect}. */
    public void follow(ActiveVersion version) {
        links.follow(version);
    }

    /**
     * Sets the ID of this node's cluster, or 0 while the ID is unknown. If two nodes have different nonzero cluster
     * IDs, they ignore each other. They exchange no Raft messages and no RPCs, and neither lists the other in
     * {@link #members()}.
     */
    public void clusterId(long id) {
        links.clusterId(id);
    }

    /**
     * Starts the stack and waits for its first view, which may contain only this node. If this method fails, the
     * channel is closed.
     *
     * @param raftProtocols the configured but uninitialized election and Raft protocols, from the bottom up
     * @throws IllegalStateException if the stack cannot start, for example because a port is in use
     */
    public synchronized void connect(Protocol... raftProtocols) {
        if (closed || channel != null) {
            throw new IllegalStateException("The channel of node " + node + " can be connected only once.");
        }
        List<Protocol> protocols = new ArrayList<>(List.of(links));
        protocols.addAll(List.of(raftProtocols));
        if (protocols.stream().anyMatch(RAFT.class::isInstance)) {
            protocols.add(new REDIRECT());
            protocols.addAll(base.topProtocols());
        }
        boolean connected = false;
        try {
            JChannel started = base.connect(links, protocols);
            channel = started;
            TransportWarnings.of(links.getTransport()).forEach(warning -> LOG.warn("node {}: {}", node, warning));
            Optional<String> openPort = base instanceof DefaultStack
                    ? network.openPortWarning()
                    : TransportWarnings.openPort(links.getTransport());
            openPort.ifPresent(warning -> LOG.warn("node {}: {}", node, warning));
            mbeans.register(started);
            if (network.probePort() != 0) {
                probe = new ProbeServer(node, started, network.probePort(), threads);
            }
            connected = true;
        } catch (IllegalStateException | IllegalArgumentException e) {
            throw e;
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new IllegalStateException("The JGroups stack of node " + node + " could not start: " + e, e);
        } finally {
            if (!connected) {
                close();
            }
        }
    }

    /** Returns the names of the running nodes in this node's JGroups view, including this node. */
    public List<String> members() {
        return links.memberNames();
    }

    /**
     * Returns whether all other nodes in the JGroups view satisfy a condition.
     *
     * <p>If another running node has this node's name, the result is always false, because this node cannot test the
     * condition on all nodes. Of two nodes with one name, the node that joined later sees no peers at all. The node
     * that joined earlier ignores the later one.
     */
    public boolean allPeersMatch(Predicate<String> condition) {
        ChannelPeers peers = links.peers();
        return !peers.duplicates().contains(node)
                && peers.byName().keySet().stream().allMatch(condition);
    }

    /** Returns the transport address of one of the {@link #members()} as {@code host:port}, or null if unknown. */
    public @Nullable String addressOf(String name) {
        return links.transportAddressOf(name);
    }

    /** Returns the known reasons why this node may not reach other nodes, such as a refused TLS handshake. */
    public List<String> problems() {
        List<String> problems = new ArrayList<>(base.problems());
        problems.addAll(links.problems());
        return problems;
    }

    /** Returns a channel whose stack contains the Raft protocols, or null before {@link #connect}. */
    public @Nullable JChannel jgroups() {
        return channel;
    }

    /** Stops the protocols and fails the pending RPCs. The application's channel stays connected. Idempotent. */
    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        if (probe != null) {
            probe.close();
        }
        mbeans.close();
        try {
            links.leave();
            base.close();
        } finally {
            rpc.close();
            threads.awaitTermination();
        }
    }
}
