package io.elastickv.embedded.internal.raft.core;

import static io.elastickv.embedded.internal.raft.core.SimCluster.MILLI;

import java.util.List;
import java.util.SplittableRandom;

/**
 * Pauses the processes of a {@link SimCluster} for many election timeouts, as long garbage collections do. During a
 * pause, the leadership may change, and the failure detectors report the paused process as unreachable.
 */
final class SimPauses {

    /** The longest pause, which lasts ten election timeouts. */
    private static final long LONGEST_NANOS = 1_000 * MILLI;

    private final SimCluster c;
    private final SplittableRandom random;

    /** The number of pauses that lasted more than three election timeouts. */
    int longPauses;

    SimPauses(SimCluster cluster) {
        c = cluster;
        random = cluster.random;
    }

    /** Pauses a running node. Often the node then runs for only a moment, and is paused again. */
    void pause(SimNode node) {
        if (!c.faulty || !node.running()) {
            return;
        }
        long nanos = random.nextLong(LONGEST_NANOS);
        if (nanos > 3 * node.config.electionTimeoutNanos()) {
            longPauses++;
        }
        c.faults.pause(node, nanos);
        for (int changes = random.nextInt(3); changes > 0; changes--) {
            c.after(random.nextLong(100 * MILLI), this::changeLeader);
        }
        for (SimNode observer : c.nodes) {
            long noticedNanos = random.nextLong(200 * MILLI);
            if (noticedNanos < nanos) {
                c.after(noticedNanos, () -> report(observer, node, false));
                c.after(nanos + random.nextLong(20 * MILLI), () -> report(observer, node, true));
            }
        }
        if (random.nextBoolean()) {
            c.after(nanos + random.nextLong(3 * MILLI), () -> pause(node));
        }
    }

    private void changeLeader() {
        for (SimNode leader : c.nodes) {
            if (leader.leads()) {
                List<String> voters = leader.core().configuration().voters();
                leader.core().transferLeadership(voters.get(random.nextInt(voters.size())));
                leader.drainSometimes();
            }
        }
    }

    private static void report(SimNode observer, SimNode peer, boolean reachable) {
        if (observer.running()) {
            observer.core().peerReachable(peer.name, reachable);
            observer.drainSometimes();
        }
    }
}
