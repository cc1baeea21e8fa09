package io.elastickv.embedded.internal.transport;

import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jgroups.PhysicalAddress;
import org.jgroups.stack.IpAddress;
import org.jspecify.annotations.Nullable;

/**
 * The peers of a node, by address and by name.
 *
 * <p>Addresses come first: seeds, and whoever sends a frame. A name belongs to the link over which its newest
 * incarnation was heard. Lookups take no lock; changes take this object's.
 */
final class LinkTable {
    private final ConcurrentHashMap<IpAddress, Link> byAddress = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<String, Link> byName = new ConcurrentHashMap<>();
    private final LinkContext context;
    private boolean closed;

    LinkTable(LinkContext context) {
        this.context = context;
    }

    /** The link to an address, made if there is none; null after the channel was closed. */
    @Nullable
    Link to(IpAddress address) {
        Link link = byAddress.get(address);
        return link != null ? link : create(address);
    }

    /** The link to an address, if there is one. */
    @Nullable
    Link at(IpAddress address) {
        return byAddress.get(address);
    }

    /** Whether nobody listens at an address, or only this node itself. */
    boolean refuses(PhysicalAddress address) {
        Link link = address instanceof IpAddress ip ? at(ip) : null;
        return context.tcp().isSelf(address) || (link != null && link.refused);
    }

    private synchronized @Nullable Link create(IpAddress address) {
        Link link = byAddress.get(address);
        if (link == null && !closed) {
            link = new Link(address, context.tcp().isSelf(address), context);
            byAddress.put(address, link);
            link.start();
        }
        return link;
    }

    @Nullable
    Link named(String name) {
        return byName.get(name);
    }

    Collection<Link> all() {
        return byAddress.values();
    }

    Iterable<Map.Entry<String, Link>> names() {
        return byName.entrySet();
    }

    /** JGroups' view, or the catalog, says that this name is found at this link. What a frame said counts for more. */
    synchronized void suggest(String name, Link link) {
        Link known = byName.get(name);
        if (known == link || name.equals(context.nodeName()) || (link.name != null && !name.equals(link.name))) {
            return;
        }
        if (known == null || (!known.reachable && link.incarnation >= known.incarnation)) {
            give(name, link);
            if (link.name == null) {
                link.nameBytes = Frames.nameBytes(name);
                link.name = name;
            }
        }
    }

    /**
     * The link for the sender of a frame: a new one if the address has passed to another node. A link never changes its
     * name, so nothing that waits in it for one node can reach the other. Null after the channel was closed.
     */
    @Nullable
    Link ofSender(Link link, Frames.Header header, byte[] frame) {
        return link.name == null || header.named(frame, link.nameBytes) ? link : replace(link);
    }

    private synchronized @Nullable Link replace(Link former) {
        if (byAddress.get(former.address) != former) {
            return null;
        }
        remove(former);
        former.failAll();
        Link link = create(former.address);
        if (link != null) {
            link.seed = former.seed;
            link.learned = former.learned;
            link.discovered = former.discovered;
        }
        return link;
    }

    /** What {@link #identify} found out. */
    enum Sender {
        /** As before. */
        KNOWN,
        /** A node that was not known, or a new life of one: calls to its former life have no answer. */
        NEW,
        /** A former life of a node: what it sends is to be ignored. */
        STALE
    }

    /** Learns from the header of a frame who is at the other end of a link. */
    Sender identify(Link link, Frames.Header header, byte[] frame) {
        if (header.incarnation() == link.incarnation && !link.namesake && header.named(frame, link.nameBytes)) {
            return Sender.KNOWN;
        }
        return identifyChanged(link, header, frame);
    }

    private synchronized Sender identifyChanged(Link link, Frames.Header header, byte[] frame) {
        String name = header.name(frame);
        if (byAddress.get(link.address) != link || (link.name != null && !name.equals(link.name))) {
            return Sender.STALE; // it was replaced or named just now
        }
        Link known = byName.get(name);
        Link alive = known != null && known != link && known.reachable ? known : null;
        if (known == link && link.reachable && header.incarnation() < link.incarnation) {
            return Sender.STALE; // After silence it would be the next life, begun with a clock that was set back.
        }
        boolean sameProcess = alive != null && header.incarnation() == alive.incarnation;

        boolean sameLife = link.incarnation == header.incarnation();
        boolean firstTime = link.incarnation == Long.MIN_VALUE;
        setIdentity(link, header, name, frame);

        // Whoever is alive keeps its name: another process that came under it may be a mistake, and soon be refused.
        link.namesake = !sameProcess && (alive != null || (!link.self && name.equals(context.nodeName())));
        if (link.namesake || sameProcess) {
            return sameLife || firstTime ? Sender.KNOWN : Sender.NEW;
        }
        give(name, link);
        if (known != null && known != link) {
            known.failAll();
        }
        return sameLife || firstTime ? Sender.KNOWN : Sender.NEW;
    }

    private void give(String name, Link link) {
        byName.put(name, link);
        link.namesake = false;
    }

    /** The link that had this name is gone: the node may be known at a second address. */
    private void findAgain(String name) {
        Link best = null;
        for (Link link : byAddress.values()) {
            if (name.equals(link.name) && (best == null || link.incarnation > best.incarnation)) {
                best = link;
            }
        }
        if (best != null) {
            give(name, best);
        }
    }

    private static void setIdentity(Link link, Frames.Header header, String name, byte[] frame) {
        link.storageless = header.storageless();
        link.nameBytes = Arrays.copyOfRange(frame, header.nameStart(), header.nameStart() + header.nameLength());
        link.name = name;
        link.incarnation = header.incarnation();
        link.token = Frames.token(link.nameBytes, header.incarnation());
    }

    /** The layers above know where a name is found; what they said of it before is void. */
    synchronized void learn(String name, Link link) {
        for (Link other : byAddress.values()) {
            if (other != link && name.equals(other.name)) {
                other.learned = false;
            }
        }
        suggest(name, link);
        link.learned = true;
    }

    synchronized void remove(Link link) {
        byAddress.remove(link.address, link);
        String name = link.name;
        if (name != null && byName.remove(name, link)) {
            findAgain(name);
        }
        link.stop();
    }

    /** No link is made from now on. */
    synchronized void close() {
        closed = true;
    }
}
