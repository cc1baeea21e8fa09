package io.elastickv.embedded;

import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.SimulatedNetwork;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A simulated network in which single links can be cut as well. This class is thread-safe. */
final class PartitionedNetwork extends SimulatedNetwork {

    private record Direction(String from, String to) {}

    private volatile Set<Direction> cut = Set.of();

    @Override
    public boolean allows(PeerAddress from, PeerAddress to) {
        return super.allows(from, to) && (cut.isEmpty() || !isCut(nameAt(from), nameAt(to)));
    }

    private boolean isCut(String source, String target) {
        return !source.equals(target) && cut.contains(new Direction(source, target));
    }

    /** Allows messages only between nodes of the same group. Replaces all earlier cuts. */
    synchronized void partition(List<Set<String>> groups) {
        Set<Direction> cuts = new HashSet<>();
        for (Set<String> one : groups) {
            for (Set<String> other : groups) {
                if (one != other) {
                    one.forEach(from -> other.forEach(to -> cuts.add(new Direction(from, to))));
                }
            }
        }
        cut = Set.copyOf(cuts);
    }

    /** Drops all messages from one node to another. The opposite direction is unchanged. */
    synchronized void cutOneWay(String from, String to) {
        Set<Direction> cuts = new HashSet<>(cut);
        cuts.add(new Direction(from, to));
        cut = Set.copyOf(cuts);
    }

    /** Restores all links, except the links of killed nodes. */
    synchronized void heal() {
        cut = Set.of();
    }
}
