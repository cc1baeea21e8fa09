package io.elastickv.embedded.internal.engine.replica;

import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.embedded.internal.files.FileErrors;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores the replica's state after a start. Recovery first loads a checkpoint. The Raft protocol then replays the
 * later entries that the local log records as committed. This replay works even if the group has no leader.
 * Thread-safe.
 */
final class Recovery {

    private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

    private final SnapshotPoint start;
    private final String problems;
    private final long commitIndex;
    private final CompletableFuture<Void> replayed = new CompletableFuture<>();

    private Recovery(SnapshotPoint start, List<String> problems, GroupLog log) {
        this.start = start;
        this.problems = problems.isEmpty() ? "there is no checkpoint" : String.join("; ", problems);
        this.commitIndex = Math.min(log.commitIndex(), log.lastIndex());
        applied(start.index());
    }

    /**
     * Loads the newest readable checkpoint from which the log continues without a gap. Blocks on the disk.
     *
     * @throws IllegalStateException if a problem on this machine prevents reading an intact checkpoint
     */
    static Recovery load(CheckpointDirectory directory, GroupLog log, ShardStateMachine machine) {
        List<String> problems = new ArrayList<>(directory.damaged());
        for (CheckpointManifest manifest : directory.manifests()) {
            SnapshotPoint point = CheckpointPosition.of(manifest);
            if (point.index() < log.firstIndex() - 1) {
                problems.add("the checkpoint as of entry " + point.index() + " is older than the log");
                continue;
            }
            try {
                machine.install(machine.load(directory, manifest), Runnable::run);
                return new Recovery(point, problems, log);
            } catch (IOException | RuntimeException e) {
                Optional<String> advice = FileErrors.advice(e);
                if (advice.isPresent()) {
                    // The read failed because of a problem on this machine, not because the checkpoint is damaged. Fail
                    // the start, because skipping the checkpoint would treat intact data as lost.
                    throw new IllegalStateException(
                            "a checkpoint cannot be read: " + e.getMessage() + ". " + advice.get() + ".", e);
                }
                LOG.warn("the checkpoint as of entry {} cannot be used: {}", point.index(), e.getMessage());
                problems.add(String.valueOf(e.getMessage()));
            }
        }
        Recovery empty = new Recovery(SnapshotPoint.NONE, problems, log);
        if (log.firstIndex() > 1) {
            LOG.warn(
                    "the log begins at entry {}, and the earlier data must be fetched from another member: {}",
                    log.firstIndex(),
                    empty.problems);
            empty.abandonReplay();
        }
        return empty;
    }

    /** Returns the position of the loaded checkpoint, or {@link SnapshotPoint#NONE}. */
    SnapshotPoint start() {
        return start;
    }

    /** Describes the checkpoints that could not be used, for error messages. */
    String problems() {
        return problems;
    }

    /** Records that the state machine has applied the log up to {@code index}. */
    void applied(long index) {
        if (index >= commitIndex) {
            replayed.complete(null);
        }
    }

    /** Records that the replay will not finish, because the replica has stopped or is fetching a snapshot. */
    void abandonReplay() {
        replayed.complete(null);
    }

    /** Blocks until the replay has finished or has been abandoned. */
    void awaitReplay() {
        replayed.join();
    }
}
