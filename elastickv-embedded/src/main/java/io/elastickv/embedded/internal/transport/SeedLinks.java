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
 * The seeds, and the nodes whose addresses are known from elsewhere: resolves their names and connects to them. A name
 * may not be known yet, or may be another machine's tomorrow, as where containers are started anew; so names are
 * resolved again and again. After the start that is done on a thread of its own: a name service may take seconds, and
 * who waits for it ends no calls and hears no news meanwhile.
 */
final class SeedLinks {

    /** Finds out the IP addresses of a host; may block. */
    interface Resolver {
        List<InetAddress> resolve(String host) throws UnknownHostException;
    }

    private static final Logger log = LoggerFactory.getLogger(SeedLinks.class);
    static final long RESOLVE_INTERVAL_NANOS = 2_000_000_000L;

    /**
     * What is at an address.
     *
     * @param node null for a seed
     * @param ip null as long as the host name is not known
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

    /** What can be resolved now. */
    List<PhysicalAddress> resolve(List<PeerAddress> addresses) {
        Set<PhysicalAddress> found = new LinkedHashSet<>();
        for (PeerAddress address : addresses) {
            IpAddress ip = ipOf(address);
            places.put(address, new Place(null, ip));
            if (ip == null) {
                log.warn(
                        "{}: the seed {} has a host name that is not known now: tried again every {} s",
                        context.nodeName(),
                        address,
                        resolveIntervalNanos / 1_000_000_000L);
            } else {
                found.add(ip);
            }
        }
        return new ArrayList<>(found);
    }

    /** Connects to the seeds, and from now on to wherever their names lead. */
    synchronized void connect(JChannel toDiscover, List<PhysicalAddress> found) {
        channel = toDiscover;
        for (PhysicalAddress seed : found) {
            pin((IpAddress) seed);
        }
        watch();
    }

    /** The node is at this address, from now on; where that is may change. Connected to once its name is resolved. */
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
     * The IP address, as far as it is known; does not block. A host name that is not known is looked for from now on,
     * and connected to as a seed is.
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
        long roundNanos = context.nanos();
        while (!stopped) {
            long restNanos = roundNanos + resolveIntervalNanos - context.nanos();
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
                roundNanos = context.nanos();
            }
        }
    }

    private void resolveAgain(PeerAddress address, Place before) {
        Place now = before;
        try {
            IpAddress ip = ipOf(address);
            now = new Place(before.node, ip);
            if (ip != null && !ip.equals(before.ip) && places.replace(address, before, now)) {
                // The name of a service may lead to another of its nodes each time, and a node that was just learnt
                // of is no news either.
                log.atLevel((before.node == null) == (before.ip == null) ? Level.INFO : Level.DEBUG)
                        .log("{}: {} is {} now", context.nodeName(), address, ip);
                follow(before, ip);
            }
        } catch (RuntimeException | Error e) {
            places.replace(address, now, before);
            log.warn("{}: can't look for {} now, tried again later", context.nodeName(), address, e);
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

    /** Nobody is looked for at this address any more, unless another name leads there. */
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
     * Lets JGroups look for members there too; without that its views would not merge with those of a node that joined.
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
            discovery.setInitialHosts2(seeds); // it is replaced, not changed: others are reading it
        }
    }

    private static boolean isNamed(PeerAddress address) {
        return address.host().indexOf(':') < 0
                && !address.host().chars().allMatch(c -> c == '.' || Character.isDigit(c));
    }

    /** Null if the host name is not known. May block for a host name, not for an IP address. */
    private @Nullable IpAddress ipOf(PeerAddress address) {
        try {
            List<InetAddress> all = resolver.resolve(address.host());
            // A name with several addresses may give them in another order each time.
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
