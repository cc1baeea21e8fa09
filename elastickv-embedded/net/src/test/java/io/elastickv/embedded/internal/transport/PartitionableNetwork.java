package io.elastickv.embedded.internal.transport;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Simulates network partitions between the nodes of a test, which are identified by name. Pass the same instance to
 * {@link ChannelConfig.Builder#linkFilter} for every channel of the cluster. Blocked messages, including JGroups' own,
 * are dropped without an error.
 */
public final class PartitionableNetwork implements LinkFilter {
    private final Map<PeerAddress, String> names = new ConcurrentHashMap<>();
    private final Set<String> isolated = ConcurrentHashMap.newKeySet();
    private final Set<String> cut = ConcurrentHashMap.newKeySet();

    @Override
    public void nodeStarted(String nodeName, PeerAddress address) {
        names.put(address, nodeName);
    }

    @Override
    public boolean allows(PeerAddress from, PeerAddress to) {
        if (isolated.isEmpty() && cut.isEmpty()) {
            return true;
        }
        return allows(names.get(from), names.get(to));
    }

    private boolean allows(@Nullable String from, @Nullable String to) {
        if (from == null || to == null || from.equals(to)) {
            return true;
        }
        return !isolated.contains(from) && !isolated.contains(to) && !cut.contains(from + "\n" + to);
    }

    /** Blocks all messages between a node and all other nodes. */
    public void partition(String node) {
        isolated.add(node);
    }

    /** Blocks the messages from one node to another, but not those in the opposite direction. */
    public void dropOneWay(String from, String to) {
        cut.add(from + "\n" + to);
    }

    /** Blocks the messages between two nodes in both directions. */
    public void drop(String one, String other) {
        dropOneWay(one, other);
        dropOneWay(other, one);
    }

    /** Allows all messages again. */
    public void heal() {
        isolated.clear();
        cut.clear();
    }
}
