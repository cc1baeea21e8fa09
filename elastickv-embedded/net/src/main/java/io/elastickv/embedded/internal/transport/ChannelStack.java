package io.elastickv.embedded.internal.transport;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.JChannel;
import org.jgroups.PhysicalAddress;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.PingData;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.util.ExtendedUUID;
import org.jgroups.util.NameCache;
import org.jgroups.util.Responses;
import org.jgroups.util.Util;

/**
 * Builds the JGroups protocol stack of a node. The stack uses only the node's address and a single port, and uses no
 * multicast.
 *
 * <p>The stack omits FD_SOCK2, the socket-based failure detector of JGroups, which would need a second port. FD_SOCK2
 * is unnecessary because the ordinary TCP connections ({@link NodeTcp}) already show when a peer's process has died
 * (docs/adr/0010).
 */
final class ChannelStack {
    /** The key of the node name in a JGroups address. Nodes of all releases exchange this key. */
    static final byte[] NAME_KEY = Util.stringToBytes("raft-id");

    static final byte[] STORAGELESS_KEY = Util.stringToBytes("elastickv-storageless");
    private static final AtomicBoolean PRINT_FUNCTION_SET = new AtomicBoolean();

    private ChannelStack() {}

    /**
     * Builds the stack without opening any socket.
     *
     * @param refuses tests whether a seed is known to be down or is this node itself, so that no reply is expected from
     *     it
     * @param viewIsComplete returns whether every reachable node is in the view
     */
    static JChannel create(
            ChannelConfig config,
            NodeTcp tcp,
            List<PhysicalAddress> seeds,
            Predicate<PhysicalAddress> refuses,
            BooleanSupplier viewIsComplete,
            FD_ALL3 heartbeats,
            TransportThreads threads)
            throws Exception {
        ChannelConfig.Timeouts timeouts = config.timeouts();
        // Use the placeholder port 1 until the channel is created, and set the configured port afterwards. This avoids
        // a warning that JGroups' TCPPING logs if the configured port is 0. The warning is irrelevant, because this
        // stack never derives other members' ports from this node's port.
        tcp.setBindAddr(InetAddress.getByName(config.bindAddress().host()))
                .setBindPort(1)
                .setPortRange(0);
        if (!config.bindAddress().equals(config.address())) {
            tcp.setExternalAddr(InetAddress.getByName(config.address().host()))
                    .setExternalPort(config.address().port());
        }
        tcp.useVirtualThreads(false).setThreadFactory(threads);
        tcp.setBundlerType("no-bundler");
        tcp.tcpNodelay(true);
        tcp.acceptWith(threads);
        tcp.enableSuspectEvents(true).logDetails(false);
        // Disable JGroups' send lock. No lock is needed, because only one thread writes to each peer's connection. With
        // the lock enabled, JGroups would also swallow the errors from flush().
        tcp.useLockToSend(false).logAcceptError(false);
        tcp.getThreadPool().setMinThreads(0).setMaxThreads(64).setKeepAliveTime(10_000);
        // A restarted node has a new JGroups logical address (a UUID) but the same host and port. Remove old logical
        // addresses from JGroups' address cache soon, because a node may restart quickly.
        tcp.setLogicalAddrCacheExpiration(10_000).setLogicalAddrCacheReaperInterval(10_000);

        Seeds discovery = new Seeds(seeds, refuses);
        MERGE3 merge = new LazyMerge(viewIsComplete, config.slowdown())
                .setMinInterval(timeouts.mergeMinMillis())
                .setMaxInterval(timeouts.mergeMaxMillis())
                .setCheckInterval(timeouts.mergeMaxMillis() + timeouts.mergeMaxMillis() / 2);

        VERIFY_SUSPECT2 verify = new VERIFY_SUSPECT2().setTimeout(timeouts.verifySuspectMillis());
        NAKACK2 nakack = new NAKACK2();
        // While JGroups merges two membership views, messages can arrive from a member that is not in this node's view
        // yet. That is normal, so do not log when they are discarded.
        nakack.useMcastXmit(false).setXmitInterval(500).logDiscardMessages(false);
        UNICAST3 unicast = new UNICAST3();
        // After a member has left, JGroups eventually forgets the member's address. Stop retransmitting to the member
        // before then. Otherwise the retransmissions would continue for minutes, and each would log a warning about an
        // unknown address.
        unicast.setXmitInterval(500).setConnCloseTimeout(timeouts.heartbeatTimeoutMillis());
        STABLE stable = new STABLE().setDesiredAverageGossip(50_000).setMaxBytes(4 << 20);
        GMS gms = new GMS()
                .setJoinTimeout(timeouts.joinTimeoutMillis())
                // Wait only briefly for the JGroups coordinator to confirm that this node has left. The confirmation is
                // not important, because this node has already told all peers with a GOODBYE message that it is
                // leaving.
                .setLeaveTimeout(100)
                // When several nodes start together, a node may find the others still searching for a JGroups
                // coordinator. JGroups then retries the join without a delay. Allow enough attempts to outlast the
                // other nodes' search.
                .setMaxJoinAttempts(6)
                .setViewAckCollectionTimeout(1_000)
                .printLocalAddress(false)
                .logCollectMessages(false)
                .logViewWarnings(false);

        JChannel channel =
                new OwnChannel(tcp, discovery, merge, heartbeats, verify, nakack, unicast, stable, gms, new FRAG2());
        tcp.setBindPort(config.bindAddress().port());
        channel.setName(config.nodeName());
        channel.setDiscardOwnMessages(false);
        if (PRINT_FUNCTION_SET.compareAndSet(false, true)) {
            ExtendedUUID.setPrintFunction(ViewTracker::print);
        }
        channel.addAddressGenerator(() -> {
            ExtendedUUID address = ExtendedUUID.randomUUID(config.nodeName());
            address.put(NAME_KEY, Frames.nameBytes(config.nodeName()));
            if (config.storageless()) {
                address.put(STORAGELESS_KEY, new byte[] {1});
            }
            return address;
        });
        return channel;
    }

    /**
     * A JGroups channel that takes its settings only from {@link ChannelStack#create}, and ignores system properties
     * and environment variables.
     *
     * <p>The standard JChannel lets properties such as {@code jgroups.bind_addr}, {@code jgroups.external_addr} and
     * {@code jgroups.tcpping.initial_hosts} override its settings. In an application server, those properties are meant
     * for other software in the same JVM that also uses JGroups.
     */
    private static final class OwnChannel extends JChannel {
        OwnChannel(Protocol... protocols) throws Exception {
            super(false);
            prot_stack = new ProtocolStack().setChannel(this);
            for (Protocol protocol : protocols) {
                prot_stack.addProtocol(protocol);
                protocol.setProtocolStack(prot_stack);
            }
            prot_stack.init();
        }
    }

    /**
     * A variant of TCPPING, the JGroups protocol that searches for members by contacting a list of addresses (the
     * seeds). The variant differs in three ways:
     *
     * <ul>
     *   <li>Seeds can be added at run time.
     *   <li>The node may use an ephemeral port.
     *   <li>The initial search ends as soon as no more replies can be expected. When there is no JGroups coordinator
     *       yet, the standard TCPPING waits for the whole timeout, which would delay the first start of every cluster.
     * </ul>
     */
    static final class Seeds extends TCPPING {
        private static final long CHECK_MILLIS = 5;
        /**
         * The number of extra checks for replies at the end of a search for members. The extra checks begin once every
         * seed has replied or is known to be down. They give a member that has only just contacted this node time to
         * reply too.
         */
        private static final int EXTRA_CHECKS = 4;

        private final Predicate<PhysicalAddress> refuses;

        Seeds(List<PhysicalAddress> seeds, Predicate<PhysicalAddress> refuses) {
            this.refuses = refuses;
            setId(ClassConfigurator.getProtocolId(TCPPING.class));
            setPortRange(0);
            initial_hosts = new ArrayList<>(seeds);
            initial_hosts_str = "";
            initial_hosts_set_programmatically = true;
            num_discovery_runs = 1;
            // When a joining node searches for members, reply with all members that this node knows. The joining node
            // can then learn of the JGroups coordinator from any member. Without knowing the coordinator, the joining
            // node would first create its own JGroups view (member list).
            return_entire_cache = true;
        }

        @Override
        public String getName() {
            return "TCPPING";
        }

        @Override
        public void findMembers(List<Address> members, boolean initial, Responses responses) {
            super.findMembers(members, initial, responses);
            if (initial) {
                endWhenAllAreHeard(responses, EXTRA_CHECKS);
            }
        }

        private void endWhenAllAreHeard(Responses responses, int looks) {
            Set<PhysicalAddress> heard = new HashSet<>();
            boolean founded = false;
            for (PingData answer : responses) {
                heard.add(answer.getPhysicalAddr());
                founded |= answer.isServer();
            }
            // If a reply came from a node that already belongs to a JGroups view, keep waiting. That view has a
            // coordinator, and the coordinator's reply ends the search for members.
            boolean all =
                    !founded && initial_hosts.stream().allMatch(seed -> heard.contains(seed) || refuses.test(seed));
            if (all && looks == 0) {
                responses.done();
            } else if (!responses.isDone()) {
                Future<?> _ = timer.schedule(
                        () -> endWhenAllAreHeard(responses, all ? looks - 1 : EXTRA_CHECKS),
                        CHECK_MILLIS,
                        TimeUnit.MILLISECONDS,
                        false);
            }
        }

        /**
         * Handles a reply to this node's search for members. This node may learn of the JGroups coordinator through
         * another member, and the coordinator may then not know this node's address. This method sends the address to
         * the coordinator, so that the coordinator can answer the join request that follows.
         */
        @Override
        protected void handleDiscoveryResponse(PingData data, Address sender) {
            super.handleDiscoveryResponse(data, sender);
            if (data != null && data.isCoord() && !data.getAddress().equals(sender) && !is_server) {
                PhysicalAddress here =
                        (PhysicalAddress) down_prot.down(new Event(Event.GET_PHYSICAL_ADDRESS, local_addr));
                sendDiscoveryResponse(local_addr, here, NameCache.get(local_addr), data.getAddress(), false);
            }
        }

        @Override
        public boolean isDynamic() {
            return true; // JGroups' transport accepts port 0 only if the discovery protocol is dynamic.
        }
    }
}
