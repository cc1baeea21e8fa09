package io.elastickv.embedded.internal.transport;

import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jgroups.Address;
import org.jgroups.Receiver;
import org.jgroups.View;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.ExtendedUUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the JGroups views, which are JGroups' lists of the current cluster members. Tells the listener the names of
 * the nodes that joined or left. Also records, for each link to another node, whether that node is in the current view.
 */
public final class ViewTracker implements Receiver {
    private static final Logger log = LoggerFactory.getLogger(ViewTracker.class);

    private final LinkContext context;
    private final LinkTable links;
    private final ChannelListener listener;
    private volatile Set<String> view = Set.of();
    private @Nullable View lastView;

    ViewTracker(LinkContext context, LinkTable links, ChannelListener listener) {
        this.context = context;
        this.links = links;
        this.listener = listener;
    }

    /** Returns whether every reachable node is in the view. */
    boolean isComplete() {
        for (Map.Entry<String, Link> peer : links.names()) {
            if (peer.getValue().reachable && !view.contains(peer.getKey())) {
                return false;
            }
        }
        return true;
    }

    @Override
    public void viewAccepted(View newView) {
        View before = lastView;
        lastView = newView;
        Set<Address> oldMembers = before == null ? Set.of() : Set.copyOf(before.getMembers());
        Set<String> members = new LinkedHashSet<>();
        Set<String> joined = new LinkedHashSet<>();
        Set<String> left = new LinkedHashSet<>();
        for (Address address : newView.getMembers()) {
            members.add(nameOf(address));
            if (!oldMembers.contains(address)) {
                joined.add(nameOf(address));
            }
        }
        for (Address address : oldMembers) {
            if (!newView.containsMember(address)) {
                left.add(nameOf(address));
            }
        }
        view = Set.copyOf(members);
        linkMembers(newView);
        for (String name : left) {
            Link link = links.named(name);
            // Fail the pending RPCs to a node that has left. If the node has already restarted and rejoined under the
            // same name, keep the RPCs, because some of them may be on their way to the new process.
            if (link != null && !link.self && !members.contains(name)) {
                link.failAll();
            }
        }
        log.debug(
                "{}: view {} has the members {}; joined: {}; left: {}",
                context.nodeName(),
                newView.getViewId().getId(),
                members,
                joined,
                left);
        try {
            listener.viewChanged(Set.copyOf(joined), Set.copyOf(left), view);
        } catch (RuntimeException | Error e) {
            context.callbackFailed(e);
        }
    }

    private void linkMembers(View newView) {
        Set<Link> present = new HashSet<>();
        for (Address address : newView.getMembers()) {
            if (context.tcp().getPhysicalAddressFromCache(address) instanceof IpAddress ip
                    && !context.tcp().isSelf(ip)) {
                Link link = links.to(ip);
                if (link != null) {
                    if (address instanceof ExtendedUUID uuid && uuid.get(ChannelStack.STORAGELESS_KEY) != null) {
                        link.storageless = true;
                    }
                    link.inView = true;
                    present.add(link);
                    links.suggest(nameOf(address), link);
                }
            }
        }
        for (Link link : links.all()) {
            if (link.inView && !present.contains(link)) {
                link.inView = false;
            }
        }
    }

    /** Returns the node name that is stored in a JGroups address. */
    public static String nameOf(Address address) {
        return address instanceof ExtendedUUID uuid ? print(uuid) : String.valueOf(address);
    }

    /**
     * Returns the node name that a JGroups address contains. If the address contains no node name, returns the
     * address's logical name or UUID instead.
     */
    static String print(ExtendedUUID address) {
        byte[] name = address.get(ChannelStack.NAME_KEY);
        return name == null ? address.print() : new String(name, StandardCharsets.UTF_8);
    }
}
