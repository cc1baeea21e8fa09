package io.elastickv.jgroupsraft.internal.channel;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.Discovery;
import org.jgroups.protocols.PingData;
import org.jgroups.protocols.PingHeader;
import org.jgroups.protocols.TCPPING;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.NameCache;
import org.jgroups.util.Responses;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A JGroups discovery protocol that looks for members at known addresses. It tries the seeds and join addresses that
 * were set on the builder, the addresses from the application's discovery, and the addresses of past members.
 *
 * <p>This protocol differs from JGroups' {@code TCPPING} in two ways. It resolves host names repeatedly, and it ends
 * the initial search as soon as no more replies can be expected.
 */
final class SeedDiscovery extends Discovery {
    private static final Logger LOG = LoggerFactory.getLogger(SeedDiscovery.class);
    private static final long CHECK_MILLIS = 5;
    private static final int MEMBERS_PER_SEARCH = 3;
    private static final long LOOKUP_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final String node;
    private final NodeConfig.Contacts contacts;
    private final InetAddress own;
    private final Predicate<PhysicalAddress> unreachable;
    private final AtomicBoolean lookingUp = new AtomicBoolean();
    private final KnownAddresses known = new KnownAddresses();

    private volatile List<PhysicalAddress> seeds = List.of();
    private volatile long lookedUpNanos = System.nanoTime() - LOOKUP_INTERVAL_NANOS;
    private volatile boolean discoveryFails;

    SeedDiscovery(String node, NodeConfig.Contacts contacts, InetAddress own, Predicate<PhysicalAddress> unreachable) {
        this.node = node;
        this.contacts = contacts;
        this.own = own;
        this.unreachable = unreachable;
        id = ClassConfigurator.getProtocolId(TCPPING.class);
        num_discovery_runs = 1;
        // Answer a discovery request with all known members. A joining node can then learn of the JGroups coordinator
        // from any member, even if the coordinator is not a seed.
        return_entire_cache = true;
    }

    @Override
    public String getName() {
        return "SEED_PING";
    }

    @Override
    public boolean isDynamic() {
        return true;
    }

    @Override
    protected void findMembers(List<Address> members, boolean initial, Responses responses) {
        Set<PhysicalAddress> targets = new LinkedHashSet<>(seeds);
        targets.addAll(known.nextToAsk(System.nanoTime()));
        membersToSkip().forEach(targets::remove);
        ask(targets, initial);
        if (System.nanoTime() - lookedUpNanos >= LOOKUP_INTERVAL_NANOS && lookingUp.compareAndSet(false, true)) {
            // Looking up a host name or calling the application's discovery may block. The search for members therefore
            // does not wait for these calls.
            timer.execute(() -> lookUpAndAsk(initial), true);
        }
        if (initial) {
            endWhenAllHaveAnswered(responses);
        }
    }

    /**
     * Returns the members of the current JGroups view that a search for other nodes can skip. A search is meant to find
     * nodes outside the view, and runs too often to contact every member of a large cluster. Within the view, a search
     * contacts only the coordinator and a few random members.
     */
    private List<PhysicalAddress> membersToSkip() {
        View current = view;
        if (current == null) {
            return List.of();
        }
        List<Address> others = new ArrayList<>(current.getMembers());
        others.remove(local_addr);
        others.remove(current.getCoord());
        Collections.shuffle(others);
        return others.stream()
                .skip(MEMBERS_PER_SEARCH)
                .map(this::physicalAddressOf)
                .toList();
    }

    private void ask(Set<PhysicalAddress> targets, boolean initial) {
        PhysicalAddress here = physicalAddressOf(local_addr);
        PingData self = new PingData(local_addr, false, NameCache.get(local_addr), here);
        PingHeader header = new PingHeader(PingHeader.GET_MBRS_REQ)
                .clusterName(cluster_name)
                .initialDiscovery(initial);
        for (PhysicalAddress target : targets) {
            if (!target.equals(here)) {
                down_prot.down(new BytesMessage(target, marshal(self))
                        .setFlag(Message.Flag.OOB)
                        .putHeader(id, header));
            }
        }
    }

    private PhysicalAddress physicalAddressOf(Address member) {
        return (PhysicalAddress) down_prot.down(new Event(Event.GET_PHYSICAL_ADDRESS, member));
    }

    private void lookUpAndAsk(boolean initial) {
        try {
            List<PhysicalAddress> asked = seeds;
            Set<PhysicalAddress> found = lookUp();
            seeds = List.copyOf(found);
            asked.forEach(found::remove);
            if (!is_leaving) {
                ask(found, initial);
            }
        } finally {
            lookedUpNanos = System.nanoTime();
            lookingUp.set(false);
        }
    }

    private Set<PhysicalAddress> lookUp() {
        List<PeerAddress> addresses = new ArrayList<>(contacts.listed());
        Callable<List<PeerAddress>> discovery = contacts.discovery();
        try {
            addresses.addAll(discovery == null ? List.of() : discovery.call());
            discoveryFails = false;
        } catch (Exception e) {
            if (!discoveryFails && !is_leaving) {
                LOG.warn("node {}: discovery has failed and is retried every second: {}", node, e.toString());
            }
            discoveryFails = true;
        }
        Set<PhysicalAddress> found = new LinkedHashSet<>();
        for (PeerAddress address : addresses) {
            try {
                List<InetAddress> all = Arrays.asList(InetAddress.getAllByName(address.host()));
                List<InetAddress> sameFamily =
                        all.stream().filter(own.getClass()::isInstance).toList();
                (sameFamily.isEmpty() ? all : sameFamily).forEach(ip -> found.add(new IpAddress(ip, address.port())));
            } catch (UnknownHostException e) {
                LOG.debug("node {}: the host name in {} cannot be resolved yet", node, address, e);
            }
        }
        return found;
    }

    private void endWhenAllHaveAnswered(Responses responses) {
        boolean lookedUp = !lookingUp.get();
        Set<PhysicalAddress> heard = new HashSet<>();
        boolean viewExists = false;
        for (PingData answer : responses) {
            heard.add(answer.getPhysicalAddr());
            viewExists |= answer.isServer();
        }
        // End the search for other members early if there is no running JGroups cluster to join. That is the case once
        // every seed has answered or is unreachable, and no answer came from a member of a cluster. If such a member
        // has answered, leave the decision to JGroups, which ends the search when it finds that cluster's coordinator.
        if (lookedUp
                && !viewExists
                && seeds.stream().allMatch(seed -> heard.contains(seed) || unreachable.test(seed))) {
            responses.done();
        } else if (!responses.isDone()) {
            Future<?> _ =
                    timer.schedule(() -> endWhenAllHaveAnswered(responses), CHECK_MILLIS, TimeUnit.MILLISECONDS, false);
        }
    }

    /**
     * Handles a discovery response. A response can list other members besides its sender.
     *
     * <p>While this node is joining, it contacts the listed members so that they learn its address. Without the
     * address, those members could not answer this node's join request or its other messages.
     */
    @Override
    protected void handleDiscoveryResponse(PingData data, Address sender) {
        if (data != null && !data.getAddress().equals(sender) && !is_server) {
            PhysicalAddress named = data.getPhysicalAddr();
            if (data.isCoord() || !(seeds.contains(named) || known.contains(named))) {
                remember(named);
                ask(Set.of(named), true);
            }
            if (data.isCoord()) {
                return; // The coordinator's own answer ends the search.
            }
        }
        if (data != null && !data.getAddress().equals(sender) && is_server && !isForeignCoordinator(data)) {
            // This entry of a discovery response describes a member other than the sender. Remember the member's
            // address, but do not pass the entry on to JGroups, because that member sends its own response anyway.
            // Passing on entries about other members would flood the network, because JGroups' MERGE3 protocol sends
            // one message per entry. If each of n members received n responses with n entries each, MERGE3 would send
            // n^3 messages.
            addDiscoveryResponseToCaches(data.getAddress(), data.getLogicalName(), data.getPhysicalAddr());
            if (!known.contains(data.getPhysicalAddr())) {
                remember(data.getPhysicalAddr());
            }
            return;
        }
        super.handleDiscoveryResponse(data, sender);
    }

    private boolean isForeignCoordinator(PingData data) {
        return data.isCoord() && !data.getAddress().equals(current_coord);
    }

    @Override
    public void discoveryRequestReceived(Address sender, String name, PhysicalAddress address) {
        remember(address);
    }

    @Override
    public Object down(Event event) {
        Object result = super.down(event);
        if (event.getType() == Event.VIEW_CHANGE) {
            view.forEach(member -> remember(physicalAddressOf(member)));
        }
        return result;
    }

    private void remember(@Nullable PhysicalAddress address) {
        if (address != null) {
            known.heardFrom(address, System.nanoTime());
        }
    }
}
