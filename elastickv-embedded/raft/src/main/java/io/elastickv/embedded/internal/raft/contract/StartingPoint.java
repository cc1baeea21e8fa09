package io.elastickv.embedded.internal.raft.contract;

import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import java.util.List;

/**
 * Describes which entries a replica has already applied, and which checkpoints it has, when the replica starts. The
 * initial state of the Raft algorithm is not part of this record, and is passed to {@code RaftCore} separately.
 *
 * @param appliedTerm the term of the last entry that the state machine contains, or 0 if it contains none
 * @param snapshots the checkpoints from which the log can be replayed, newest first
 * @param bytesSinceNewest the approximate size of the log entries that were applied after the newest checkpoint
 */
public record StartingPoint(long appliedTerm, List<Snapshot> snapshots, long bytesSinceNewest) {

    /** The starting point of a replica that has never run. */
    public static final StartingPoint EMPTY = new StartingPoint(0, List.of(), 0);

    public StartingPoint {
        snapshots = List.copyOf(snapshots);
    }
}
