package io.elastickv.embedded.internal.transport;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Controls which links between the nodes of a test cluster work. Messages on a cut link are dropped without an error,
 * as on a network that loses packets. This class is thread-safe.
 */
public final class SimulatedNetwork implements LinkFilter {

    private record Direction(String from, String to) {}

    private final Map<PeerAddress, String> names = new ConcurrentHashMap<>();
    private final Set<String> dead = ConcurrentHashMap.newKeySet();
    private volatile Set<Direction> cut = Set.of();
    private volatile boolean allOpen = true;

    @Override
    public void nodeStarted(String nodeName, PeerAddress address) {
        names.put(address, nodeName);
    }

    @Override
    public boolean allows(PeerAddress from, PeerAddress to) {
        if (allOpen) {
            return true;
        }
        // A node that has not called nodeStarted() gets the empty name. Its messages to and from killed nodes are still
        // dropped below.
        String source = names.getOrDefault(from, "");
        String target = names.getOrDefault(to, "");
        if (source.equals(target)) {
            return true;
        }
        return !dead.contains(source) && !dead.contains(target) && !cut.contains(new Direction(source, target));
    }

    /** Allows messages only between nodes of the same group. Replaces all earlier cuts. */
    public synchronized void partition(List<Set<String>> groups) {
        Set<Direction> cuts = new HashSet<>();
        for (Set<String> one : groups) {
            for (Set<String> other : groups) {
                if (one != other) {
                    one.forEach(from -> other.forEach(to -> cuts.add(new Direction(from, to))));
                }
            }
        }
        replace(cuts);
    }

    /** Drops all messages from one node to another. The opposite direction is unchanged. */
    public synchronized void cutOneWay(String from, String to) {
        Set<Direction> cuts = new HashSet<>(cut);
        cuts.add(new Direction(from, to));
        replace(cuts);
    }

    /** Restores all links, except the links of killed nodes. */
    public synchronized void heal() {
        replace(Set.of());
    }

    /** Simulates the end of a node's process by dropping all of the node's messages. */
    public synchronized void kill(String node) {
        dead.add(node);
        replace(cut);
    }

    /** Simulates the restart of a killed node's process. */
    public synchronized void revive(String node) {
        dead.remove(node);
        replace(cut);
    }

    private void replace(Set<Direction> cuts) {
        cut = Set.copyOf(cuts);
        allOpen = cuts.isEmpty() && dead.isEmpty();
    }
}
