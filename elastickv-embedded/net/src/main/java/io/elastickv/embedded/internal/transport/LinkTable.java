package io.elastickv.embedded.internal.transport;

import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jgroups.PhysicalAddress;
import org.jgroups.stack.IpAddress;
import org.jspecify.annotations.Nullable;

/**
 * The links of a node, indexed by address and by node name. A {@link Link} holds the state of the communication with
 * one peer.
 *
 * <p>Each link belongs to one network address, such as a seed address or an address from which data has arrived. One
 * peer can therefore have several links, for example after restarting at another address. A lookup by node name returns
 * the link to the peer's most recently started process from which data has arrived.
 *
 * <p>Lookups are lock-free, and changes synchronize on this object.
 */
final class LinkTable {
    private final ConcurrentHashMap<IpAddress, Link> byAddress = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<String, Link> byName = new ConcurrentHashMap<>();
    private final LinkContext context;
    private boolean closed;

    public LinkTable(LinkContext context) {
        this.context = context;
    }

    /**
     * Returns the link to an address, and creates the link if necessary. After the channel is closed, returns null
     * instead of creating a link.
     */
    public @Nullable Link to(IpAddress address) {
        Link link = byAddress.get(address);
        return link != null ? link : create(address);
    }

    /** Returns the link to an address, or null if there is none. */
    public @Nullable Link at(IpAddress address) {
        return byAddress.get(address);
    }

    /** Returns whether the address refuses connections or is this node's own address. */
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

    public @Nullable Link named(String name) {
        return byName.get(name);
    }

    Collection<Link> all() {
        return byAddress.values();
    }

    Iterable<Map.Entry<String, Link>> names() {
        return byName.entrySet();
    }

    /**
     * Provisionally records that {@code link} leads to the node called {@code name}. If the name already belongs to
     * another link whose peer is reachable, this method changes nothing.
     *
     * <p>{@code name} is only second-hand information, from JGroups' member list or the cluster's metadata. The name
     * that a reachable peer reports for itself takes precedence.
     */
    synchronized void suggest(String name, Link link) {
        Link known = byName.get(name);
        if (known == link || name.equals(context.nodeName()) || (link.name != null && !name.equals(link.name))) {
            return;
        }
        if (known == null || (!known.reachable && link.incarnation >= known.incarnation)) {
            assignName(name, link);
            if (link.name == null) {
                link.nameBytes = Frames.nameBytes(name);
                link.name = name;
            }
        }
    }

    /**
     * Returns the link to use for the sender of {@code frame}. Normally the result is {@code link}, on which the frame
     * arrived.
     *
     * <p>A node with a different name may have taken over the address of {@code link}. This method then replaces
     * {@code link} with a new link, so that messages queued for the old node cannot reach the new node.
     *
     * <p>Returns null if the link needs replacing but the channel is closed. Also returns null if another thread has
     * already replaced the link.
     */
    public @Nullable Link ofSender(Link link, Frames.Header header, byte[] frame) {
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

    /** The result of {@link #identify}. */
    public enum Sender {
        /** The sender is the same process as before, or is the first process that has sent a frame over this link. */
        KNOWN,
        /** The peer has restarted, so RPCs to its previous process will get no reply. */
        NEW,
        /** The sender is an earlier process of a node that has since restarted, and its frames must be ignored. */
        STALE
    }

    /** Updates the identity of a link's peer from the header of a frame. */
    public Sender identify(Link link, Frames.Header header, byte[] frame) {
        if (header.incarnation() == link.incarnation && !link.duplicateName && header.named(frame, link.nameBytes)) {
            return Sender.KNOWN;
        }
        return identifyChanged(link, header, frame);
    }

    private synchronized Sender identifyChanged(Link link, Frames.Header header, byte[] frame) {
        String name = header.name(frame);
        if (byAddress.get(link.address) != link || (link.name != null && !name.equals(link.name))) {
            return Sender.STALE; // The link was concurrently replaced or given another name.
        }
        Link known = byName.get(name);
        Link alive = known != null && known != link && known.reachable ? known : null;
        if (known == link && link.reachable && header.incarnation() < link.incarnation) {
            // Ignore a delayed frame from before the peer's restart. Such a frame has a lower incarnation, a number
            // that normally grows with each start of the peer. But a peer that restarts after its clock was set back
            // can get a lower incarnation too, because the number can come from the clock. The frame is therefore
            // ignored only while the process with the higher incarnation is reachable.
            return Sender.STALE;
        }
        boolean sameProcess = alive != null && header.incarnation() == alive.incarnation;

        boolean sameIncarnation = link.incarnation == header.incarnation();
        boolean firstTime = link.incarnation == Long.MIN_VALUE;
        setIdentity(link, header, name, frame);

        // If the sender uses a name that a reachable node already has, the reachable node keeps the name. The sender
        // may be misconfigured and about to be refused, so the sender must not displace a running node.
        link.duplicateName = !sameProcess && (alive != null || (!link.self && name.equals(context.nodeName())));
        if (link.duplicateName || sameProcess) {
            return sameIncarnation || firstTime ? Sender.KNOWN : Sender.NEW;
        }
        assignName(name, link);
        if (known != null && known != link) {
            known.failAll();
        }
        return sameIncarnation || firstTime ? Sender.KNOWN : Sender.NEW;
    }

    private void assignName(String name, Link link) {
        byName.put(name, link);
        link.duplicateName = false;
    }

    /**
     * Finds another link for a node name after the name's link was removed. Another link exists if the node is also
     * known at a second address.
     */
    private void findAgain(String name) {
        Link best = null;
        for (Link link : byAddress.values()) {
            if (name.equals(link.name) && (best == null || link.incarnation > best.incarnation)) {
                best = link;
            }
        }
        if (best != null) {
            assignName(name, best);
        }
    }

    private static void setIdentity(Link link, Frames.Header header, String name, byte[] frame) {
        link.storageless = header.storageless();
        link.nameBytes = Arrays.copyOfRange(frame, header.nameStart(), header.nameStart() + header.nameLength());
        link.name = name;
        link.incarnation = header.incarnation();
        link.token = Frames.token(link.nameBytes, header.incarnation());
    }

    /**
     * Records that the node {@code name} can be reached at the address of {@code link}. The information comes from
     * outside the transport, and replaces any address passed here earlier for the same node.
     */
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

    /** Prevents the creation of further links. */
    synchronized void close() {
        closed = true;
    }
}
