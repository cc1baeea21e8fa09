package io.elastickv.embedded.internal.engine.replica;

import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.embedded.internal.raft.GroupCheckpoints;
import io.elastickv.embedded.internal.raft.contract.CheckpointCallback;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Incoming;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Effects.FetchSnapshot;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the protocol's requests to write a checkpoint or to install a snapshot, and decides how far the log may
 * be compacted. All indexes are log indexes. This class is used only on the event loop.
 */
final class ReplicaCheckpoints {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaCheckpoints.class);

    private record Request(long index, CompletableFuture<Long> written) {}

    private record Installation(String source, long minIndex, CompletableFuture<SnapshotPoint> installed) {}

    private final GroupCheckpoints checkpoints;
    private final LogSnapshots snapshots;
    private final Applier applier;
    private final Runnable scheduleCheckpoint;
    private final ArrayDeque<Request> requests = new ArrayDeque<>();
    private @Nullable Installation installation;
    private boolean stateDiscarded;

    /**
     * Creates an instance.
     *
     * @param scheduleCheckpoint asks the node to call {@link #write} as soon as no backup is using the state
     */
    ReplicaCheckpoints(
            GroupCheckpoints checkpoints, LogSnapshots snapshots, Applier applier, Runnable scheduleCheckpoint) {
        this.checkpoints = checkpoints;
        this.snapshots = snapshots;
        this.applier = applier;
        this.scheduleCheckpoint = scheduleCheckpoint;
    }

    /**
     * Does the periodic work. If a requested checkpoint has not been written yet, this method asks for it again. If a
     * snapshot could not be fetched or loaded, this method handles the failure once the retry delay has elapsed.
     */
    void tick(long nowNanos, RaftStatus raft) {
        Request oldest = requests.peek();
        if (oldest != null && oldest.index <= applier.index()) {
            scheduleCheckpoint.run();
        }
        if (!checkpoints.retryDue(nowNanos)) {
            return;
        }
        Installation wanted = installation;
        if (wanted != null && stateDiscarded) {
            // After a reported failure, the protocol would deliver entries again, and could make this node the leader.
            // Neither is possible without a state, so the installation continues until it succeeds.
            String source = Objects.requireNonNullElse(raft.leader(), wanted.source);
            checkpoints.fetch(new FetchSnapshot(source, wanted.minIndex));
        } else {
            failInstallation(new IOException("the snapshot could not be fetched or installed"));
        }
    }

    /** Returns whether the replica has discarded its state in order to load a snapshot. */
    boolean isStateDiscarded() {
        return stateDiscarded;
    }

    /** Completes {@code written} when a checkpoint contains all entries that have been received so far. */
    void request(CompletableFuture<Long> written) {
        if (applier.receivedIndex() == 0) {
            written.complete(0L);
        } else {
            requests.add(new Request(applier.receivedIndex(), written));
        }
    }

    /** Writes a checkpoint of the applied entries on the {@code background} executor. */
    void write(Configuration configuration, Executor background, CheckpointCallback callback) {
        checkpoints.save(applier.index(), applier.term(), configuration, background, new CheckpointCallback() {
            @Override
            public void saved(Snapshot snapshot) {
                if (isRequested(snapshot)) {
                    // The protocol requested this checkpoint, and will empty the log next.
                    // Recovery from an older checkpoint needs the log entries after that checkpoint. The older
                    // checkpoints are therefore about to become useless, so delete them.
                    checkpoints.keepOnlyNewest(background, answeringRequests(callback));
                } else {
                    callback.saved(snapshot);
                }
            }

            @Override
            public void failed(Throwable cause) {
                answeringRequests(callback).failed(cause);
            }
        });
    }

    private boolean isRequested(Snapshot snapshot) {
        Request oldest = requests.peek();
        return oldest != null && oldest.index <= snapshot.index();
    }

    private CheckpointCallback answeringRequests(CheckpointCallback callback) {
        return new CheckpointCallback() {
            @Override
            public void saved(Snapshot snapshot) {
                callback.saved(snapshot);
                while (isRequested(snapshot)) {
                    requests.remove().written.complete(snapshot.index());
                }
            }

            @Override
            public void failed(Throwable cause) {
                callback.failed(cause);
                failRequests(cause);
            }
        };
    }

    /**
     * Returns the index up to which the log may be compacted, or 0 if it may not be compacted. Normally, at least two
     * checkpoints are kept, together with all log entries since the oldest of them. If the newest checkpoint is
     * damaged, the replica can then recover from an older checkpoint.
     *
     * @param newestSuffices whether the log may be compacted up to the newest checkpoint without waiting for that
     *     checkpoint to be verified
     */
    long compactionIndex(boolean newestSuffices) {
        List<Snapshot> kept = checkpoints.kept();
        if (kept.isEmpty()) {
            return 0;
        }
        Snapshot newest = kept.get(0);
        long index = kept.size() > 1 ? kept.get(kept.size() - 1).index() : 0;
        if (checkpoints.isVerified(newest) || (newestSuffices && newest.index() == applier.receivedIndex())) {
            index = newest.index();
        }
        return index <= Math.min(applier.index(), snapshots.pinnedIndex()) ? index : 0;
    }

    /** Starts to fetch a snapshot that contains at least the entry at {@code minIndex}. */
    void fetch(String source, long minIndex, CompletableFuture<SnapshotPoint> installed) {
        failInstallation(new IOException("another snapshot has been requested"));
        installation = new Installation(source, minIndex, installed);
        checkpoints.fetch(new FetchSnapshot(source, minIndex));
    }

    /**
     * Starts to load a fetched snapshot, or installs a loaded snapshot. Does nothing while some received entries have
     * not been applied.
     */
    void installIfFetched(RaftStatus raft) {
        if (applier.hasWork()) {
            return;
        }
        Installation wanted = installation;
        checkpoints.loadIfFetched(snapshot -> {
            boolean usable = wanted != null && snapshot.index() >= wanted.minIndex && !raft.leading();
            stateDiscarded |= usable;
            return usable;
        });
        Incoming incoming = checkpoints.takeIncoming();
        if (incoming == null) {
            return;
        }
        try (incoming) {
            Snapshot snapshot = incoming.snapshot();
            if (wanted == null || snapshot.index() < wanted.minIndex) {
                checkpoints.retryLater(); // The snapshot was fetched for an earlier request.
                return;
            }
            try {
                incoming.install();
            } catch (RuntimeException e) {
                LOG.warn("the snapshot at index {} cannot be installed and will be fetched again", snapshot.index(), e);
                checkpoints.retryLater();
                return;
            }
            checkpoints.installed(snapshot);
            stateDiscarded = false;
            installation = null;
            wanted.installed.complete(new SnapshotPoint(applier.index(), applier.term(), applier.members()));
        }
    }

    private void failInstallation(Throwable cause) {
        Installation failed = installation;
        installation = null;
        if (failed != null) {
            failed.installed.completeExceptionally(cause);
        }
    }

    private void failRequests(Throwable cause) {
        while (!requests.isEmpty()) {
            requests.remove().written.completeExceptionally(cause);
        }
    }

    /** Cancels the fetch and fails the protocol's requests. */
    void close(Throwable cause) {
        checkpoints.close();
        failInstallation(cause);
        failRequests(cause);
    }
}
