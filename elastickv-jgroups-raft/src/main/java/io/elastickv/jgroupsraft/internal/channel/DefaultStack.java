package io.elastickv.jgroupsraft.internal.channel;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jgroups.JChannel;
import org.jgroups.Lifecycle;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.util.NameCache;
import org.jspecify.annotations.Nullable;

/**
 * The stack that is configured from the builder's network settings. It uses one TCP port and no multicast.
 *
 * <p>The stack notices a killed peer when the peer's connection closes. It notices a paused or unreachable peer when
 * the heartbeats stop. The stack omits JGroups' protocols for fragmentation and flow control (FRAG, UFC and MFC),
 * because {@link StoreLinks} already splits large messages and limits the bytes in flight.
 */
final class DefaultStack extends OwnedStack {
    private static final long MIN_SILENCE_MILLIS = 1_500;
    private static final int HEARTBEATS_PER_SILENCE = 6;

    private final NodeConfig.Network network;
    private final long silenceMillis;
    private final ChannelThreads threads;
    private final IntSupplier activeVersion;
    private final Consumer<String> outdated;
    private volatile @Nullable PeerTcp transport;

    DefaultStack(
            String node,
            String clusterName,
            NodeConfig.Network network,
            long electionTimeoutMillis,
            ChannelThreads threads,
            IntSupplier activeVersion,
            Consumer<String> outdated) {
        super(node, clusterName);
        this.network = network;
        this.silenceMillis = Math.max(MIN_SILENCE_MILLIS, electionTimeoutMillis + electionTimeoutMillis / 2);
        this.threads = threads;
        this.activeVersion = activeVersion;
        this.outdated = outdated;
    }

    @Override
    JChannel createChannel() throws Exception {
        InetAddress own = resolve(network.address().host());
        PeerTcp tcp = new PeerTcp(node, network, resolve(network.bindAddress().host()), own, threads, activeVersion);
        tcp.onOutdated(outdated);
        transport = tcp;
        SeedDiscovery discovery = new SeedDiscovery(node, network.contacts(), own, tcp::isUnreachable);
        MERGE3 merge = new SteadyMerge().setMinInterval(150).setMaxInterval(400).setCheckInterval(700);
        FD_ALL3 heartbeats =
                new FD_ALL3().setTimeout(silenceMillis).setInterval(silenceMillis / HEARTBEATS_PER_SILENCE);
        VERIFY_SUSPECT2 verify = new VERIFY_SUSPECT2().setTimeout(200);
        NAKACK2 multicasts = new NAKACK2();
        // While two JGroups views are merging, it is normal to receive messages from a member that is not in this
        // node's view yet.
        multicasts.useMcastXmit(false).setXmitInterval(200).logDiscardMessages(false);
        UNICAST3 unicasts = new UNICAST3();
        // The low acknowledgement threshold lets a sender free its copies of sent messages early. The short connection
        // close timeout avoids useless warnings. Until that timeout ends, JGroups keeps retransmitting to a member that
        // has left. Each retransmission logs a warning once the transport has forgotten the member's address.
        unicasts.setAckThreshold(32).setXmitInterval(200).setConnCloseTimeout(4_000);
        STABLE stable = new STABLE().setDesiredAverageGossip(50_000).setMaxBytes(1 << 20);
        GMS membership = new QuietGms()
                .setJoinTimeout(500)
                .setLeaveTimeout(200)
                .setMaxJoinAttempts(6)
                .setViewAckCollectionTimeout(500)
                .setMergeTimeout(2_000)
                .printLocalAddress(false)
                .logCollectMessages(false)
                .logViewWarnings(false);
        return new ConfiguredChannel(
                List.of(tcp, discovery, merge, heartbeats, verify, multicasts, unicasts, stable, membership));
    }

    private InetAddress resolve(String host) {
        try {
            return InetAddress.getByName(host);
        } catch (UnknownHostException e) {
            throw new IllegalStateException(
                    "cannot listen on " + network.address() + ": the host name " + host + " is not known to this"
                            + " machine. Set the node's address to a name or IP address of one of its interfaces",
                    e);
        }
    }

    @Override
    public List<String> problems() {
        PeerTcp tcp = transport;
        return tcp == null ? List.of() : tcp.refusals();
    }

    /**
     * A JGroups channel that ignores system properties such as {@code jgroups.bind_addr}. Those properties are meant
     * for the application's own channels.
     *
     * <p>This channel also skips {@link ProtocolStack#init}. That method searches the network interfaces once for each
     * protocol, and logs a warning each time if the machine has only a loopback interface.
     */
    private static final class ConfiguredChannel extends JChannel {
        ConfiguredChannel(List<Protocol> protocols) throws Exception {
            super(false);
            prot_stack = new ProtocolStack().setChannel(this).addProtocols(protocols);
            prot_stack.setDownProtocol(prot_stack.getTopProtocol());
            for (Protocol protocol : protocols) {
                protocol.init();
                for (Object component : Objects.requireNonNullElse(protocol.getComponents(), List.of())) {
                    if (component instanceof Lifecycle managed) {
                        managed.init();
                    }
                }
            }
        }

        /** Does the same as the standard method, but without logging the address at level INFO. */
        @Override
        protected JChannel setAddress() {
            local_addr = generateAddress(name);
            NameCache.add(local_addr, name);
            prot_stack.getProtocols().forEach(protocol -> protocol.setAddress(local_addr));
            return this;
        }
    }
}
