package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.node.base.Peers;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the receivers of the periodic status (ADR 0100). An unsettled node sends its status to all peers, which send
 * theirs in return. A settled node serves its peers in turns. Thread-safe.
 */
final class StatusTurns {
    /** A receiver may be unable to use a status at first, so a change is repeated for this many periods. */
    private static final int REPETITIONS = 3;

    private final Set<String> owed = new HashSet<>();
    /** The peers, beginning with the one that has waited longest. */
    private final Set<String> queue = new LinkedHashSet<>();

    private int unsettledPeriods;

    /** Records that this node has news, or lacks information. */
    synchronized void unsettle() {
        unsettledPeriods = REPETITIONS;
    }

    /** Gives a peer an extra turn in the next period. */
    synchronized void owe(String peer) {
        owed.add(peer);
    }

    /** Begins a period. Returns the peers whose turn it is, or null if this node is unsettled. */
    synchronized @Nullable List<String> next(List<String> peers) {
        queue.retainAll(Set.copyOf(peers));
        queue.addAll(peers);
        int turns = Peers.statusesPerPeriod(peers.size());
        queue.stream().limit(turns).forEach(owed::add);
        List<String> chosen = peers.stream().filter(owed::contains).toList();
        owed.clear();
        chosen.forEach(queue::remove);
        queue.addAll(chosen);
        if (unsettledPeriods > 0) {
            unsettledPeriods--;
            return null;
        }
        return chosen;
    }
}
