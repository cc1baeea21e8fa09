package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendRequest;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Checks that a follower catches up under load. In a healthy cluster, a follower is stopped and restarted while reads
 * and writes continue. Every replica must then catch up within a bounded time. No replica may be sent more than twice
 * the bytes that it needs.
 */
final class SimCatchUp {

    private static final long MILLI = SimCluster.MILLI;

    /**
     * The time allowed for catching up, which is fifty election timeouts. The slowest simulated link transfers the
     * largest backlog in less than half this time.
     */
    private static final long CATCH_UP_NANOS = 5_000 * MILLI;

    /**
     * The number of extra bytes that a replica may be sent. Even if the replica needs very little data, one probe or
     * retry may send an append request twice.
     */
    private static final long SLACK_BYTES = 3_000;

    /** The entries that were sent to one replica. */
    private static final class Traffic {
        final Set<Long> indexes = new HashSet<>();
        long neededBytes;
        long sentBytes;
    }

    private final SimCluster cluster;
    private final SplittableRandom random;
    private final Map<String, Traffic> traffic = new HashMap<>();
    private boolean writing;
    private boolean measuring;

    /** Whether the cluster was large enough to lose a follower. */
    boolean followerRestarted;

    SimCatchUp(SimCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
    }

    private Optional<SimNode> leader() {
        return cluster.nodes.stream()
                .filter(node -> node.leads() && !cluster.isGone(node.name))
                .max((a, b) -> Long.compare(a.core().term(), b.core().term()));
    }

    /** Reads on the leader until the simulation ends, often enough that no heartbeat ever becomes due. */
    void readContinuously() {
        leader().ifPresent(cluster::read);
        cluster.after(MILLI + random.nextLong(2 * MILLI), this::readContinuously);
    }

    private void writeContinuously() {
        if (writing) {
            leader().ifPresent(cluster::write);
            cluster.after(2 * MILLI + random.nextLong(20 * MILLI), this::writeContinuously);
        }
    }

    /** Counts a message that the transport has accepted. */
    void count(String to, RaftMessage message) {
        if (measuring && message instanceof AppendRequest append) {
            Traffic sent = traffic.computeIfAbsent(to, name -> new Traffic());
            for (LogEntry entry : append.entries()) {
                sent.sentBytes += entry.countedBytes();
                sent.neededBytes += sent.indexes.add(entry.index()) ? entry.countedBytes() : 0;
            }
        }
    }

    void run() {
        List<String> voters = cluster.oracle.committedConfiguration().voters();
        SimNode follower = cluster.nodeOf(voters.get(random.nextInt(voters.size())));
        if (voters.size() < 3 || follower.leads()) {
            return;
        }
        writing = true;
        writeContinuously();
        boolean detected = random.nextBoolean();
        follower.crash();
        if (detected) {
            reportReachable(follower, false);
        }
        cluster.runFor(random.nextLong(1_500 * MILLI));
        if (random.nextBoolean()) {
            leader().ifPresent(SimNode::checkpoint);
            cluster.runFor(50 * MILLI);
        }
        follower.start();
        reportReachable(follower, true);
        followerRestarted = true;
        writing = random.nextInt(4) != 0;
        measuring = true;
        awaitAllReplicas();
        checkTraffic();
    }

    private void reportReachable(SimNode follower, boolean reachable) {
        for (SimNode node : cluster.nodes) {
            if (node.running()) {
                node.core().peerReachable(follower.name, reachable);
                node.drain();
            }
        }
    }

    /** Waits until every replica has applied the entries that were committed one election timeout earlier. */
    private void awaitAllReplicas() {
        long deadline = cluster.nowNanos + CATCH_UP_NANOS;
        while (cluster.nowNanos < deadline) {
            long committed = cluster.oracle.committedCount();
            cluster.runFor(100 * MILLI);
            if (cluster.oracle.committedConfiguration().members().stream()
                    .allMatch(member -> cluster.nodeOf(member).appliedIndex() >= committed)) {
                return;
            }
        }
        checkTraffic();
        throw new SimOracle.Violation("liveness: a replica is still behind " + CATCH_UP_NANOS / MILLI
                + " ms after its restart, while the load continues: " + cluster.nodes);
    }

    private void checkTraffic() {
        traffic.forEach((member, sent) -> {
            if (sent.sentBytes > 2 * sent.neededBytes + SLACK_BYTES) {
                throw new SimOracle.Violation("traffic: " + member + " was sent " + sent.sentBytes
                        + " bytes of entries where " + sent.neededBytes + " were needed");
            }
        });
    }
}
