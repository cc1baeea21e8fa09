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
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.util.ExtendedUUID;
import org.jgroups.util.NameCache;
import org.jgroups.util.Responses;
import org.jgroups.util.Util;

/**
 * Builds the JGroups stack of a node. Everything is bound to the node's address and one port; nothing uses multicast.
 * There is no FD_SOCK2: NodeTcp's connections tell of a dead process as well, without a second port (docs/adr/0010).
 */
final class ChannelStack {
    static final byte[] STORAGELESS_KEY = Util.stringToBytes("elastickv-storageless");
    private static final AtomicBoolean PRINT_FUNCTION_SET = new AtomicBoolean();

    private ChannelStack() {}

    /**
     * Builds the stack; nothing is opened yet.
     *
     * @param refuses whether a seed is known to be down, or is this node itself: no answer is waited for
     * @param viewIsComplete whether every node that is reachable is in the view
     */
    static JChannel create(
            ChannelConfig config,
            NodeTcp tcp,
            List<PhysicalAddress> seeds,
            Predicate<PhysicalAddress> refuses,
            BooleanSupplier viewIsComplete,
            TransportThreads threads)
            throws Exception {
        ChannelConfig.Timeouts timeouts = config.timeouts();
        // TCPPING warns of port 0, which would matter only if it took other members' ports from this one: it is set
        // below.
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
        // The sender thread of a peer is the only one that writes to it. (With the lock, errors of flush() are
        // swallowed.)
        tcp.useLockToSend(false).logAcceptError(false);
        tcp.getThreadPool().setMinThreads(0).setMaxThreads(64).setKeepAliveTime(10_000);
        // A node that restarted quickly has a new logical address at the same place: keep no old ones.
        tcp.setLogicalAddrCacheExpiration(10_000).setLogicalAddrCacheReaperInterval(10_000);

        Seeds discovery = new Seeds(seeds, refuses);
        MERGE3 merge = new LazyMerge(viewIsComplete)
                .setMinInterval(timeouts.mergeMinMillis())
                .setMaxInterval(timeouts.mergeMaxMillis())
                .setCheckInterval(timeouts.mergeMaxMillis() + timeouts.mergeMaxMillis() / 2);
        FD_ALL3 heartbeats =
                new FD_ALL3().setTimeout(timeouts.heartbeatTimeoutMillis()).setInterval(timeouts.heartbeatMillis());
        VERIFY_SUSPECT2 verify = new VERIFY_SUSPECT2().setTimeout(timeouts.verifySuspectMillis());
        NAKACK2 nakack = new NAKACK2();
        // While views merge it is an everyday event that a member hears one that is not in its view yet.
        nakack.useMcastXmit(false).setXmitInterval(500).logDiscardMessages(false);
        UNICAST3 unicast = new UNICAST3();
        // What a member that left has not acknowledged would be sent again for minutes, each time with a warning that
        // its address is not known any more: end that before the address is forgotten.
        unicast.setXmitInterval(500).setConnCloseTimeout(timeouts.heartbeatTimeoutMillis());
        STABLE stable = new STABLE().setDesiredAverageGossip(50_000).setMaxBytes(4 << 20);
        GMS gms = new GMS()
                .setJoinTimeout(timeouts.joinTimeoutMillis())
                // The peers know from our goodbye; the coordinator's answer to who leaves says nothing more.
                .setLeaveTimeout(100)
                // Who hears only of others that look as well tries again at once: for longer than they may look.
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
            ExtendedUUID.setPrintFunction(RAFT.print_function);
        }
        channel.addAddressGenerator(() -> {
            ExtendedUUID address = ExtendedUUID.randomUUID(config.nodeName());
            address.put(RAFT.raft_id_key, Frames.nameBytes(config.nodeName()));
            if (config.storageless()) {
                address.put(STORAGELESS_KEY, new byte[] {1});
            }
            return address;
        });
        return channel;
    }

    /**
     * A channel with the settings above and no others. The stock one overwrites those of its protocols, once they are
     * made, with the system properties and environment variables {@code jgroups.bind_addr},
     * {@code jgroups.external_addr}, {@code jgroups.tcpping.initial_hosts} and the like: in an application server they
     * are meant for another user of JGroups.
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
     * TCPPING that may be told of seeds later, allows an ephemeral port, and ends the first search when there is nobody
     * left to wait for: the stock one takes the whole timeout unless it finds a coordinator, so every first start
     * would.
     */
    static final class Seeds extends TCPPING {
        private static final long LOOK_MILLIS = 5;
        /** A member that asked this node itself may be about to answer it. */
        private static final int QUIET_LOOKS = 4;

        private final Predicate<PhysicalAddress> refuses;

        Seeds(List<PhysicalAddress> seeds, Predicate<PhysicalAddress> refuses) {
            this.refuses = refuses;
            setId(ClassConfigurator.getProtocolId(TCPPING.class));
            setPortRange(0);
            initial_hosts = new ArrayList<>(seeds);
            initial_hosts_str = "";
            initial_hosts_set_programmatically = true;
            num_discovery_runs = 1;
            // Who joins through any member learns of the one that admits it, instead of founding a view of its own
            // first.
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
                endWhenAllAreHeard(responses, QUIET_LOOKS);
            }
        }

        private void endWhenAllAreHeard(Responses responses, int looks) {
            Set<PhysicalAddress> heard = new HashSet<>();
            boolean founded = false;
            for (PingData answer : responses) {
                heard.add(answer.getPhysicalAddr());
                founded |= answer.isServer();
            }
            // Who is in a view knows its coordinator, whose answer ends the search.
            boolean all =
                    !founded && initial_hosts.stream().allMatch(seed -> heard.contains(seed) || refuses.test(seed));
            if (all && looks == 0) {
                responses.done();
            } else if (!responses.isDone()) {
                Future<?> unused = timer.schedule(
                        () -> endWhenAllAreHeard(responses, all ? looks - 1 : QUIET_LOOKS),
                        LOOK_MILLIS,
                        TimeUnit.MILLISECONDS,
                        false);
            }
        }

        /**
         * Whoever is known by hearsay could not answer: tells the coordinator, who will be asked next, where this node
         * is.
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
            return true; // or a transport would not accept port 0
        }
    }
}
