package io.elastickv.embedded.internal.transport;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.handshake.Announcement;
import io.elastickv.embedded.internal.handshake.PeerSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.jgroups.stack.IpAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the configured node discovery on a dedicated thread, and maintains links to the discovered nodes.
 *
 * <p>After discovering a node, this class connects to the address that the node announces in its handshake, and not to
 * the discovered address. The discovered address may be a second address of the node, or the address of a load
 * balancer. Using the discovered address could create a second connection between the same two nodes, and the two
 * connections would keep replacing each other.
 */
final class DiscoveredLinks {
    private static final Logger log = LoggerFactory.getLogger(DiscoveredLinks.class);
    private static final long INTERVAL_NANOS = 1_000_000_000L;

    /**
     * The polling interval while all known nodes are reachable. Slow polling is enough, because a node that is new or
     * has moved contacts the others itself.
     */
    private static final long STABLE_INTERVAL_NANOS = 10_000_000_000L;

    private static final int MAX_ADDRESSES = 512;
    private static final int PROBES_OF_SELF = 16;

    private final LinkContext context;
    private final LinkTable links;
    private final SeedLinks seeds;
    private final SeedLinks.Resolver resolver;
    private final @Nullable Callable<List<PeerAddress>> discovery;
    private final Set<IpAddress> probing = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Thread thread;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofSeconds(10));
    private volatile boolean stopped;

    @GuardedBy("this")
    private final Map<IpAddress, IpAddress> announced = new HashMap<>();

    @GuardedBy("this")
    private Set<IpAddress> found = Set.of();

    @GuardedBy("this")
    private Set<IpAddress> linked = Set.of();

    @GuardedBy("this")
    private @Nullable String failure = "the discovery has not answered yet";

    DiscoveredLinks(
            LinkContext context,
            LinkTable links,
            SeedLinks seeds,
            SeedLinks.Resolver resolver,
            @Nullable Callable<List<PeerAddress>> discovery) {
        this.context = context;
        this.links = links;
        this.seeds = seeds;
        this.resolver = resolver;
        this.discovery = discovery;
    }

    void start() {
        Callable<List<PeerAddress>> source = discovery;
        if (source != null) {
            Thread started = context.thread("discover", () -> run(source));
            thread = started;
            started.start();
        }
    }

    void stop() {
        stopped = true;
        Thread running = thread;
        if (running != null) {
            running.interrupt();
        }
    }

    synchronized Discovered current() {
        List<IpAddress> silent = new ArrayList<>(found);
        silent.removeAll(announced.keySet());
        String gap = failure;
        if (gap == null && !silent.isEmpty()) {
            gap = "no answer from " + silent;
        } else if (gap == null && announced.values().stream().noneMatch(context.tcp()::isSelf)) {
            gap = "the discovery result does not include this node; it has only " + found
                    + " (a Kubernetes service needs publishNotReadyAddresses)";
        }
        return new Discovered(
                linked.stream()
                        .map(ip -> new PeerAddress(ip.getIpAddress().getHostAddress(), ip.getPort()))
                        .toList(),
                gap);
    }

    private void run(Callable<List<PeerAddress>> source) {
        long askedNanos = 0;
        while (!stopped) {
            try {
                if (!isStable() || context.nanos() - askedNanos >= STABLE_INTERVAL_NANOS) {
                    askedNanos = context.nanos();
                    take(resolve(source.call()));
                }
            } catch (Exception | Error e) {
                failed(e);
            }
            LockSupport.parkNanos(this, INTERVAL_NANOS);
        }
    }

    private boolean isStable() {
        List<Link> wanted = links.all().stream()
                .filter(link -> link.learned || link.discovered)
                .toList();
        return current().gap() == null
                && wanted.stream().anyMatch(link -> link.learned)
                && wanted.stream().allMatch(link -> link.reachable);
    }

    private Set<IpAddress> resolve(List<PeerAddress> addresses) throws UnknownHostException {
        Set<IpAddress> all = new LinkedHashSet<>();
        for (PeerAddress address : addresses) {
            try {
                preferOwnFamily(resolver.resolve(address.host()))
                        .forEach(ip -> all.add(new IpAddress(ip, address.port())));
            } catch (UnknownHostException e) {
                log.debug("{}: the host name of {} cannot be resolved at the moment", context.nodeName(), address);
            }
        }
        if (all.isEmpty()) {
            throw new UnknownHostException("no address is known for " + addresses);
        }
        if (all.size() > MAX_ADDRESSES) {
            throw new IllegalStateException(all.size() + " addresses are more than the limit of " + MAX_ADDRESSES);
        }
        return all;
    }

    /**
     * Returns only the IPv4 addresses if this node uses IPv4, and only the IPv6 addresses if this node uses IPv6. If no
     * address would remain, returns all addresses.
     *
     * <p>DNS may list both an IPv4 and an IPv6 address for a node that listens on only one of them.
     */
    private List<InetAddress> preferOwnFamily(List<InetAddress> all) {
        Class<?> family = ((IpAddress) context.tcp().localPhysicalAddress())
                .getIpAddress()
                .getClass();
        List<InetAddress> same = all.stream().filter(family::isInstance).toList();
        return same.isEmpty() ? all : same;
    }

    /**
     * Records that the discovery of nodes has failed. The addresses found earlier are kept, because the nodes still
     * exist when the name service is down.
     */
    private synchronized void failed(Throwable cause) {
        String why = "the discovery fails: " + cause;
        if (!stopped && !why.equals(failure)) {
            log.warn("{}: {}; the discovery is retried every second", context.nodeName(), why);
        }
        failure = why;
    }

    private synchronized void take(Set<IpAddress> addresses) {
        failure = null;
        found = addresses;
        announced.keySet().retainAll(addresses);
        for (IpAddress address : addresses) {
            if (context.tcp().isSelf(address)) {
                announced.put(address, address);
            } else if (!isKnown(address) && probing.add(address)) {
                try {
                    context.thread("probe", () -> probe(address)).start();
                } catch (OutOfMemoryError e) {
                    // No thread can be started at the moment, so let a later poll probe the address.
                    probing.remove(address);
                }
            }
        }
        link();
    }

    @GuardedBy("this")
    private boolean isKnown(IpAddress address) {
        IpAddress node = announced.get(address);
        Link link = node == null ? null : links.at(node);
        return (node != null && context.tcp().isSelf(node)) || (link != null && link.reachable);
    }

    private void probe(IpAddress address) {
        try {
            Announcement peer = ask(address);
            // The address may belong to a load balancer that has routed the probe back to this node. Try again, because
            // the next probe may reach another node.
            for (int i = 1; i < PROBES_OF_SELF && peer.node().equals(context.nodeName()); i++) {
                peer = ask(address);
            }
            IpAddress node = new IpAddress(peer.address());
            if (!context.tcp().isSelf(node) || peer.node().equals(context.nodeName())) {
                answered(address, node);
            } else if (warnings.tryAcquire(context.nanos())) {
                log.warn(
                        "{}: the node at {} announces {}, which is also this node's address;"
                                + " give each node its own address",
                        context.nodeName(),
                        address,
                        node);
            }
        } catch (IOException e) {
            log.debug("{}: {} was discovered, and does not answer: {}", context.nodeName(), address, e.toString());
        } finally {
            probing.remove(address);
        }
    }

    private Announcement ask(IpAddress address) throws IOException {
        try (PeerSocket socket = context.tcp().handshake(address)) {
            return socket.peer();
        }
    }

    private synchronized void answered(IpAddress address, IpAddress node) {
        if (found.contains(address)) {
            announced.put(address, node);
            link();
        }
    }

    @GuardedBy("this")
    private void link() {
        Set<IpAddress> wanted = new HashSet<>(announced.values());
        wanted.removeIf(context.tcp()::isSelf);
        for (IpAddress address : wanted) {
            Link link = links.to(address);
            if (link != null && !link.discovered) {
                link.discovered = true;
                link.greet();
                seeds.addToDiscovery(address);
            }
        }
        for (IpAddress address : linked) {
            Link link = links.at(address);
            if (link != null && !wanted.contains(address)) {
                link.discovered = false;
                seeds.release(address);
            }
        }
        linked = wanted;
    }
}
