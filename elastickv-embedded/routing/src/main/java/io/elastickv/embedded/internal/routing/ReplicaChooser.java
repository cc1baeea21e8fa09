package io.elastickv.embedded.internal.routing;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.query.Execution;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.transport.Rpc;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Chooses the replica for an attempt. Must be used on the event loop of the shard's client. */
final class ReplicaChooser {

    /**
     * While the leader appears unreachable, one in this many attempts is still sent to the leader. The leader may be
     * healthy, and appear unreachable only because the connection has just been opened.
     */
    private static final int ATTEMPTS_PER_SILENT_LEADER = 4;

    private final String self;
    private final ShardRoute route;
    private final Rpc rpc;

    /** The number of unfinished reads of hot keys, by the node that was asked first. */
    private final Map<String, AtomicInteger> readsInFlight = new HashMap<>();

    private @Nullable String lastTarget;
    private @Nullable String lastReader;

    ReplicaChooser(String self, ShardRoute route, Rpc rpc) {
        this.self = self;
        this.route = route;
        this.rpc = rpc;
    }

    /** Returns the node that was tried last, for error messages. */
    String lastAsked() {
        return lastTarget == null ? self : lastTarget;
    }

    /**
     * Returns the node that should preferably answer a read. A long poll goes to the leader, because the followers of a
     * quiet shard learn of a commit much later than the leader.
     */
    @Nullable
    String preferredReader(ShardOperation.Read read) {
        return read.query.execution() == Execution.LONG_POLL ? reachableLeader() : readerOfRelieved(read);
    }

    @Nullable
    String reachableLeader() {
        String leader = route.leader();
        return leader != null && (leader.equals(self) || rpc.reaches(leader)) ? leader : null;
    }

    private @Nullable String readerOfRelieved(ShardOperation.Read read) {
        Set<Bytes> relieved = route.relieved();
        if (relieved.isEmpty()) {
            readsInFlight.clear();
            return null;
        }
        if (read.maxStalenessNanos != 0
                || !(read.query instanceof Query.Get get)
                || !relieved.contains(UnsafeBytes.wrap(get.key()))) {
            return null;
        }
        lastReader = leastBusyReader();
        if (lastReader != null) {
            read.countIn(readsInFlightAt(lastReader));
        }
        return lastReader; // Null selects the replica as for any other key.
    }

    /**
     * Returns the reachable replica with the fewest reads in flight. Equally busy replicas take turns. With plain
     * turns, the slowest replica would set the pace, and the leader is slower because it also confirms the followers'
     * reads.
     */
    private @Nullable String leastBusyReader() {
        String best = null;
        int fewest = Integer.MAX_VALUE;
        String node = lastReader;
        for (int i = route.replicas().size(); i > 0; i--) {
            node = route.replicaAfter(node);
            if (node != null && (node.equals(self) || rpc.reaches(node))) {
                int reads = readsInFlightAt(node).get();
                if (reads < fewest) {
                    best = node;
                    fewest = reads;
                }
            }
        }
        return best;
    }

    private AtomicInteger readsInFlightAt(String node) {
        return readsInFlight.computeIfAbsent(node, unseen -> new AtomicInteger());
    }

    /**
     * Returns the node to try next, which is normally the leader. If the leader is unknown or unreachable, prefers
     * another replica, because that replica may know a new leader.
     */
    String leaderOrNext(@Nullable String leader, ShardOperation operation) {
        if (leader == null || leader.equals(self)) {
            return nextTarget();
        }
        if (rpc.reaches(leader) || operation.attemptsHere % ATTEMPTS_PER_SILENT_LEADER == 0) {
            return leader;
        }
        String next = nextTarget();
        return rpc.reaches(next) ? next : leader;
    }

    /** Returns the next reachable replica, or simply the next replica if none is reachable. */
    private String nextTarget() {
        String first = nextAfter(lastTarget);
        String next = first;
        while (next != null && !rpc.reaches(next)) {
            next = nextAfter(next);
            if (next == null || next.equals(first)) {
                break;
            }
        }
        lastTarget = next == null ? self : next;
        return lastTarget;
    }

    private @Nullable String nextAfter(@Nullable String node) {
        String next = route.replicaAfter(node);
        return next == null || next.equals(self) ? route.replicaAfter(next) : next;
    }
}
