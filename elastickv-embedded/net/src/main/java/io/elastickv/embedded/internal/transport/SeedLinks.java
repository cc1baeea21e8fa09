package io.elastickv.embedded.internal.transport;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.jgroups.JChannel;
import org.jgroups.PhysicalAddress;
import org.jgroups.protocols.TCPPING;
import org.jgroups.stack.IpAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Resolves the host names of the seeds and of other nodes with known addresses, and connects to those nodes. The
 * lookups are repeated periodically. A host name may not exist yet, or may later point to another machine, for example
 * after a container restarts.
 *
 * <p>After startup, a dedicated thread performs the name lookups, because a lookup may take seconds. A shared thread
 * that was blocked for so long could neither time out RPCs nor process events.
 */
final class SeedLinks {

    /** Looks up the IP addresses of a host. May block. */
    interface Resolver {
        List<InetAddress> resolve(String host) throws UnknownHostException;
    }

    private static final Logger log = LoggerFactory.getLogger(SeedLinks.class);
    static final long RESOLVE_INTERVAL_NANOS = 2_000_000_000L;

    /**
     * The node and the IP address that belong to a configured address.
     *
     * @param node the name of the node, or null for a seed
     * @param ip the resolved address, or null until the host name is resolved
     */
    private record Place(@Nullable String node, @Nullable IpAddress ip) {}

    private final LinkContext context;
    private final LinkTable links;
    private final Resolver resolver;
    private final long resolveIntervalNanos;
    private final Map<PeerAddress, Place> places = new ConcurrentHashMap<>();
    private volatile boolean stopped;
    private volatile boolean asked;
    private @Nullable JChannel channel;
    private volatile @Nullable Thread thread;

    SeedLinks(LinkContext context, LinkTable links, Resolver resolver, long resolveIntervalNanos) {
        this.context = context;
        this.links = links;
        this.resolver = resolver;
        this.resolveIntervalNanos = resolveIntervalNanos;
    }

    /** Registers the seeds, and returns the addresses of the seeds that can currently be resolved. */
    List<PhysicalAddress> resolve(List<PeerAddress> addresses) {
        Set<PhysicalAddress> found = new LinkedHashSet<>();
        for (PeerAddress address : addresses) {
            IpAddress ip = ipOf(address);
            places.put(address, new Place(null, ip));
            if (ip == null) {
                log.warn(
                        "{}: the host name of the seed {} cannot be resolved; the lookup is retried every {} s",
                        context.nodeName(),
                        address,
                        resolveIntervalNanos / 1_000_000_000L);
            } else {
                found.add(ip);
            }
        }
        return new ArrayList<>(found);
    }

    /** Connects to the resolved seeds, and starts following changes of their IP addresses. */
    synchronized void connect(JChannel toDiscover, List<PhysicalAddress> found) {
        channel = toDiscover;
        for (PhysicalAddress seed : found) {
            pin((IpAddress) seed);
        }
        watch();
    }

    /**
     * Sets the address of a node, whose host name may resolve to different IP addresses over time. Connects to the node
     * once the name is resolved.
     */
    void learn(String node, PeerAddress address) {
        IpAddress ip = known(address);
        List<Place> former = places.values().stream()
                .filter(other -> node.equals(other.node))
                .toList();
        forget(node);
        places.put(address, new Place(node, ip));
        former.forEach(place -> release(place.ip));
        if (ip != null) {
            learn(node, ip);
        }
        lookSoon();
    }

    /**
     * Returns the IP address for {@code address} if the IP address is already known. This method never blocks.
     *
     * <p>If the IP address is not known yet, the result is null, and the host name is resolved in the background. This
     * node then connects to the resolved address in the same way as to a seed.
     */
    @Nullable
    IpAddress find(PeerAddress address) {
        IpAddress ip = known(address);
        if (ip == null) {
            places.putIfAbsent(address, new Place(null, null));
            lookSoon();
        }
        return ip;
    }

    private @Nullable IpAddress known(PeerAddress address) {
        if (!isNamed(address)) {
            return ipOf(address);
        }
        Place place = places.get(address);
        return place == null ? null : place.ip;
    }

    private void learn(String node, IpAddress ip) {
        Link link = context.tcp().isSelf(ip) ? null : links.to(ip);
        if (link != null) {
            links.learn(node, link);
            link.greet();
            addToDiscovery(ip);
        }
    }

    void forget(String node) {
        places.values().removeIf(other -> node.equals(other.node));
    }

    void stop() {
        stopped = true;
        LockSupport.unpark(thread);
    }

    private void lookSoon() {
        asked = true;
        synchronized (this) {
            watch();
        }
        LockSupport.unpark(thread);
    }

    private void watch() {
        if (thread == null
                && channel != null
                && !stopped
                && places.keySet().stream().anyMatch(SeedLinks::isNamed)) {
            Thread started = context.thread("resolve", this::resolveAgain);
            thread = started;
            started.start();
        }
    }

    private void resolveAgain() {
        long lastPassNanos = context.nanos();
        while (!stopped) {
            long restNanos = lastPassNanos + resolveIntervalNanos - context.nanos();
            if (!asked && restNanos > 0) {
                LockSupport.parkNanos(this, restNanos);
                continue;
            }
            asked = false;
            boolean all = restNanos <= 0;
            for (PeerAddress address : List.copyOf(places.keySet())) {
                Place before = places.get(address);
                if (before != null && !stopped && isNamed(address) && (all || before.ip == null)) {
                    resolveAgain(address, before);
                }
            }
            if (all) {
                lastPassNanos = context.nanos();
            }
        }
    }

    private void resolveAgain(PeerAddress address, Place before) {
        Place now = before;
        try {
            IpAddress ip = ipOf(address);
            now = new Place(before.node, ip);
            if (ip != null && !ip.equals(before.ip) && places.replace(address, before, now)) {
                // Log the new IP address at INFO, except in two routine cases, which are logged at DEBUG. (1) A seed's
                // IP address has changed. A seed's host name may be a service name that resolves to a different node
                // each time. (2) The host name of a newly added node has resolved for the first time.
                log.atLevel((before.node == null) == (before.ip == null) ? Level.INFO : Level.DEBUG)
                        .log("{}: {} now resolves to {}", context.nodeName(), address, ip);
                follow(before, ip);
            }
        } catch (RuntimeException | Error e) {
            places.replace(address, now, before);
            log.warn("{}: resolving or contacting {} failed and is retried later", context.nodeName(), address, e);
        }
    }

    private void follow(Place before, IpAddress ip) {
        if (before.node == null) {
            pin(ip);
            addToDiscovery(ip);
        } else {
            learn(before.node, ip);
        }
        release(before.ip);
    }

    /** Stops contacting an IP address, unless another registered address still resolves to it. */
    void release(@Nullable IpAddress left) {
        if (left != null && places.values().stream().noneMatch(place -> left.equals(place.ip))) {
            Link old = links.at(left);
            if (old != null) {
                old.seed = false;
                old.learned = false;
            }
            changeDiscovery(seeds -> seeds.remove(left));
        }
    }

    /**
     * Adds an address to the hosts that JGroups contacts to discover members. The address is needed for a node that
     * joined the cluster later. Without the address, JGroups would never merge that node's member list with this node's
     * member list.
     */
    void addToDiscovery(IpAddress seed) {
        changeDiscovery(seeds -> !seeds.contains(seed) && seeds.add(seed));
    }

    private synchronized void changeDiscovery(Predicate<List<PhysicalAddress>> change) {
        JChannel main = channel;
        if (main == null) {
            return;
        }
        TCPPING discovery = main.getProtocolStack().findProtocol(TCPPING.class);
        List<PhysicalAddress> seeds = new ArrayList<>(discovery.getInitialHosts());
        if (change.test(seeds)) {
            // Other threads read the list, so replace it with a copy instead of modifying it.
            discovery.setInitialHosts2(seeds);
        }
    }

    private static boolean isNamed(PeerAddress address) {
        return address.host().indexOf(':') < 0
                && !address.host().chars().allMatch(c -> c == '.' || Character.isDigit(c));
    }

    /**
     * Resolves an address, and returns null if the host name is unknown. May block for a host name, but not for an IP
     * address.
     */
    private @Nullable IpAddress ipOf(PeerAddress address) {
        try {
            List<InetAddress> all = resolver.resolve(address.host());
            // Keep the previous IP address if possible, because a name with several addresses may return them in any
            // order.
            Place before = places.get(address);
            return before != null && before.ip != null && all.contains(before.ip.getIpAddress())
                    ? before.ip
                    : new IpAddress(all.get(0), address.port());
        } catch (UnknownHostException e) {
            return null;
        }
    }

    private void pin(IpAddress address) {
        Link link = context.tcp().isSelf(address) ? null : links.to(address);
        if (link != null) {
            link.seed = true;
            link.greet();
        }
    }
}
