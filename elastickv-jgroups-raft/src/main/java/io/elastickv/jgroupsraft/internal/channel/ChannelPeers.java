package io.elastickv.jgroupsraft.internal.channel;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jgroups.Address;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the nodes that run the store and are in the channel's view.
 *
 * <p>If two nodes have the same name, only the node that comes first in the JGroups view counts. Otherwise, two
 * processes could vote under one name. As a consequence, a node that restarts after a crash is ignored until JGroups
 * has removed the crashed process from the view.
 *
 * @param byName the links to the other nodes
 * @param raftAddresses the addresses of all nodes, including this node, in the order of the channel's view
 * @param duplicates the names that more than one node uses
 */
record ChannelPeers(
        Map<String, PeerLink> byName, List<Address> raftAddresses, List<String> names, List<String> duplicates) {

    /**
     * Computes the snapshot.
     *
     * @param view the members of the channel's view
     * @param self this node's address in the channel, or null if the channel is not connected
     * @param links the links by their channel addresses
     */
    static ChannelPeers of(
            List<Address> view,
            @Nullable Address self,
            String ownName,
            Address ownRaftAddress,
            Map<Address, PeerLink> links) {
        Map<String, Address> addresses = new LinkedHashMap<>();
        Map<String, PeerLink> byName = new LinkedHashMap<>();
        List<String> duplicates = new ArrayList<>();
        for (Address member : view) {
            PeerLink link = links.get(member);
            if (member.equals(self)) {
                if (addresses.putIfAbsent(ownName, ownRaftAddress) != null) {
                    return alone(ownName, ownRaftAddress, List.of(ownName));
                }
            } else if (link != null) {
                if (addresses.putIfAbsent(link.name, link.raftAddress) == null) {
                    byName.put(link.name, link);
                } else {
                    duplicates.add(link.name);
                }
            }
        }
        return ownRaftAddress.equals(addresses.get(ownName))
                ? new ChannelPeers(byName, List.copyOf(addresses.values()), List.copyOf(addresses.keySet()), duplicates)
                : alone(ownName, ownRaftAddress, List.of());
    }

    static ChannelPeers alone(String name, Address raftAddress, List<String> duplicates) {
        return new ChannelPeers(Map.of(), List.of(raftAddress), List.of(name), duplicates);
    }

    static String describeDuplicate(String name) {
        return "two running nodes are named " + name + ", and the one that joined later is ignored:"
                + " give each node its own name";
    }

    Collection<PeerLink> links() {
        return byName.values();
    }

    /**
     * Returns whether messages that arrive from the link's peer may be delivered. A peer with a duplicate node name is
     * refused. A peer that is not in this node's JGroups view yet is accepted, because the peer may have installed the
     * common view slightly earlier than this node.
     */
    boolean accepts(PeerLink link) {
        return link.equals(byName.get(link.name)) || (!names.contains(link.name) && !duplicates.contains(names.get(0)));
    }
}
