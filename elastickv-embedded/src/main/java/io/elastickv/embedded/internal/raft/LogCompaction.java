package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.core.PeerProgress;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.Role;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Releases the part of a group's log that checkpoints cover. On the group's loop. */
final class LogCompaction {

    /** Whoever was not heard of for so long is not following: longer than any heartbeat interval. */
    private static final long FOLLOWING_NANOS = 2_000_000_000L;

    private final ReplicaGroup group;
    private final RaftCore core;
    private final GroupSnapshots snapshots;
    private final GroupCheckpoints checkpoints;
    private @Nullable Snapshot newBase;

    LogCompaction(ReplicaGroup group, RaftCore core, GroupSnapshots snapshots, GroupCheckpoints checkpoints) {
        this.group = group;
        this.core = core;
        this.snapshots = snapshots;
        this.checkpoints = checkpoints;
    }

    /**
     * Lets the log go as far as the copies of the state allow.
     *
     * @param pressing whether the log must not grow any more: then as far as the newest copy if it has everything, and
     *     no matter how far the other replicas are; otherwise one that is following need not be sent a whole state
     */
    void compact(boolean pressing) {
        List<Snapshot> kept = checkpoints.kept();
        if (kept.isEmpty() || newBase != null) {
            return;
        }
        Snapshot base = kept.size() > 1 ? kept.get(kept.size() - 1) : null;
        if (pressing && kept.get(0).index() == core.lastIndex()) {
            base = kept.get(0);
        }
        if (base == null || base.index() < core.firstIndex() || base.index() > floor(pressing)) {
            return;
        }
        newBase = base;
        long index = base.index();
        group.guarded(() -> core.compact(index));
    }

    /** Up to where no other replica that is following needs the log. */
    private long floor(boolean pressing) {
        long floor = Long.MAX_VALUE;
        if (core.role() == Role.LEADER) {
            for (PeerProgress peer : core.progress()) {
                boolean follows = peer.state() == PeerProgress.State.REPLICATE
                        && peer.reachable()
                        && (core.isQuiescent() || group.loop().nowNanos() - peer.lastContactNanos() < FOLLOWING_NANOS);
                if (follows) {
                    snapshots.follows(MemberId.node(peer.peer()));
                }
                if (follows && !pressing) {
                    floor = Math.min(floor, peer.matchIndex());
                }
            }
        }
        return Math.min(floor, snapshots.leasedIndex());
    }

    /** Where the log begins from now on, if that has changed since the last call: to be written down. */
    @Nullable
    Snapshot takeNewBase() {
        Snapshot base = newBase;
        newBase = null;
        return base;
    }
}
