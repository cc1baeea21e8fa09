package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.contract.CheckpointCallback;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Capture;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Incoming;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Effects.FetchSnapshot;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinates a group's checkpoints and incoming snapshots. At most one checkpoint is written at a time, and at most
 * one snapshot is fetched at a time. A fetched snapshot is loaded only while no checkpoint is being written. This class
 * is used only on the group's event loop.
 */
public final class GroupCheckpoints {

    private static final Logger LOG = LoggerFactory.getLogger(GroupCheckpoints.class);
    private static final long NEVER = Long.MIN_VALUE;

    /** How far the installation of the fetched snapshot has got. */
    private enum Stage {
        FETCHED,
        LOADING,
        LOADED
    }

    private final int groupId;
    private final EventLoop loop;
    private final GroupSnapshots snapshots;
    private final Answers answers;
    private final Runnable onChange;

    /** The retained checkpoints, newest first. The state machine has applied all entries that they cover. */
    private List<Snapshot> kept;

    /** The checkpoint that {@link #keepOnlyNewest} has last found to be intact, or null. */
    private volatile @Nullable Snapshot verified;

    private long bytesSinceNewest;
    private @Nullable Capture writing;
    private @Nullable Incoming incoming;
    private Stage stage = Stage.FETCHED;
    private long fetches;
    private int fetchFailures;
    private long retryAtNanos = NEVER;
    private boolean closed;

    /**
     * Creates the coordinator for one group.
     *
     * @param onChange called on the event loop when the group has new work to process
     */
    public GroupCheckpoints(
            int groupId,
            EventLoop loop,
            GroupSnapshots snapshots,
            Answers answers,
            List<Snapshot> kept,
            long bytesSinceNewest,
            Runnable onChange) {
        this.groupId = groupId;
        this.loop = loop;
        this.snapshots = snapshots;
        this.answers = answers;
        this.kept = List.copyOf(kept);
        this.bytesSinceNewest = bytesSinceNewest;
        this.onChange = onChange;
    }

    public List<Snapshot> kept() {
        return kept;
    }

    public long bytesSinceNewest() {
        return bytesSinceNewest;
    }

    public void applied(long bytes) {
        bytesSinceNewest += bytes;
    }

    // ---- writing a checkpoint

    /**
     * Creates a copy-on-write view of the current state, and writes the view as a checkpoint on the {@code background}
     * executor.
     */
    public void save(
            long index, long term, Configuration configuration, Executor background, CheckpointCallback callback) {
        if (writing != null || incoming != null) {
            answers.deliver(() -> callback.failed(new IllegalStateException(
                    GroupName.of(groupId) + ": a checkpoint is being written or installed already")));
            return;
        }
        Capture capture;
        try {
            capture = snapshots.capture(index, term, configuration);
        } catch (RuntimeException | Error e) {
            answers.deliver(() -> callback.failed(e));
            return;
        }
        writing = capture;
        long coveredBytes = bytesSinceNewest;
        try {
            background.execute(() -> write(capture, index, coveredBytes, callback));
        } catch (RuntimeException | Error e) { // The task was rejected, or no thread could be created.
            capture.close();
            writing = null;
            answers.deliver(() -> callback.failed(e));
        }
    }

    /** Writes the checkpoint. Runs on a background thread. */
    private void write(Capture capture, long index, long coveredBytes, CheckpointCallback callback) {
        try {
            // A snapshot may have been fetched during the write. The log must not be compacted up to that snapshot,
            // because the state machine may still need the entries before it.
            List<Snapshot> now = capture.write().stream()
                    .filter(stored -> stored.index() <= index)
                    .toList();
            capture.close();
            loop.executeUnlessEnded(() -> written(now, coveredBytes, callback));
        } catch (RuntimeException | Error e) {
            capture.close();
            loop.executeUnlessEnded(() -> notWritten(e, callback));
        }
    }

    private void written(List<Snapshot> now, long coveredBytes, CheckpointCallback callback) {
        writing = null;
        kept = List.copyOf(now);
        bytesSinceNewest -= coveredBytes;
        answers.deliver(() -> callback.saved(now.get(0)));
        if (!closed) {
            onChange.run();
        }
    }

    private void notWritten(Throwable cause, CheckpointCallback callback) {
        writing = null;
        answers.deliver(() -> callback.failed(cause));
        if (!closed) {
            onChange.run();
        }
    }

    // ---- discarding older checkpoints

    /** Verifies the newest checkpoint on the {@code background} executor, and then deletes the older checkpoints. */
    public void keepOnlyNewest(Executor background, CheckpointCallback callback) {
        try {
            Snapshot newest = kept.get(0);
            background.execute(() -> {
                try {
                    List<Snapshot> usable = snapshots.keepOnly(newest);
                    loop.executeUnlessEnded(() -> checked(newest, usable, callback));
                } catch (RuntimeException | Error e) {
                    loop.executeUnlessEnded(() -> answers.deliver(() -> callback.failed(e)));
                }
            });
        } catch (RuntimeException | Error e) {
            answers.deliver(() -> callback.failed(e));
        }
    }

    private void checked(Snapshot newest, List<Snapshot> usable, CheckpointCallback callback) {
        if (usable.contains(newest)) {
            verified = newest;
            kept = kept.stream().filter(one -> one.index() >= newest.index()).toList();
            answers.deliver(() -> callback.saved(newest));
        } else {
            kept = kept.stream()
                    .filter(one -> one.index() > newest.index() || usable.contains(one))
                    .toList();
            answers.deliver(() -> callback.failed(new IllegalStateException(
                    "the checkpoint as of entry " + newest.index() + " is damaged or has been replaced")));
        }
        if (!closed) {
            onChange.run();
        }
    }

    /** Returns whether {@link #keepOnlyNewest} has found the checkpoint to be intact. May be called from any thread. */
    public boolean isVerified(Snapshot checkpoint) {
        return checkpoint.equals(verified);
    }

    // ---- fetching a snapshot

    /** Starts fetching the snapshot that the core has requested. */
    public void fetch(FetchSnapshot wanted) {
        if (incoming != null) {
            // A fetched snapshot is already waiting to be installed. If that snapshot is too old, the core requests
            // another.
            return;
        }
        retryAtNanos = NEVER;
        long fetch = ++fetches;
        snapshots.fetch(MemberId.node(wanted.from()), wanted.leastIndex(), new GroupSnapshots.FetchCallback() {
            @Override
            public void fetched(Incoming one) {
                try {
                    loop.execute(() -> GroupCheckpoints.this.fetched(one));
                } catch (RejectedExecutionException e) {
                    one.close();
                }
            }

            @Override
            public void failed(Throwable cause) {
                loop.executeUnlessEnded(() -> fetchFailed(fetch, wanted, cause));
            }
        });
    }

    private void fetched(Incoming one) {
        Incoming other = incoming;
        if (closed
                || (other != null
                        && (stage != Stage.FETCHED
                                || other.snapshot().index() >= one.snapshot().index()))) {
            one.close();
            return;
        }
        if (other != null) {
            other.close();
        }
        incoming = one;
        stage = Stage.FETCHED;
        retryAtNanos = NEVER;
        onChange.run();
    }

    private void fetchFailed(long fetch, FetchSnapshot wanted, Throwable cause) {
        if (closed || fetch != fetches || incoming != null) {
            return; // This fetch is obsolete.
        }
        retryLater();
        LOG.warn(
                "{}: a snapshot could not be fetched from {}; retrying in {} ms: {}",
                GroupName.of(groupId),
                MemberId.node(wanted.from()),
                (retryAtNanos - loop.nowNanos()) / 1_000_000,
                cause.toString());
    }

    /** Schedules another fetch with exponential backoff, because the last fetch failed or its snapshot was unusable. */
    public void retryLater() {
        long delay = Backoff.STANDARD.nanos(fetchFailures);
        fetchFailures++;
        retryAtNanos = loop.nowNanos() + delay;
    }

    /**
     * Returns whether the backoff delay after a failed snapshot fetch has elapsed. The {@code RaftCore} requests
     * another snapshot as soon as it learns that a fetch has failed. To delay that retry, the caller reports the
     * failure to the core only after the backoff.
     */
    public boolean retryDue(long nowNanos) {
        if (retryAtNanos == NEVER || nowNanos - retryAtNanos < 0) {
            return false;
        }
        retryAtNanos = NEVER;
        return true;
    }

    // ---- installing a snapshot

    /**
     * Starts to load the fetched snapshot, if there is one and no checkpoint is being written. A snapshot that is
     * refused or cannot be loaded counts as a failed fetch; see {@link #retryDue}.
     *
     * @param givesUpState is asked if loading {@linkplain Incoming#discardsState discards the state}, and decides
     *     whether the group gives up its state for the snapshot
     */
    public void loadIfFetched(Predicate<Snapshot> givesUpState) {
        Incoming fetched = incoming;
        if (fetched == null || stage != Stage.FETCHED || writing != null) {
            return;
        }
        if (fetched.discardsState() && !givesUpState.test(fetched.snapshot())) {
            drop(fetched);
            return;
        }
        stage = Stage.LOADING;
        fetched.load(new GroupSnapshots.LoadCallback() {
            @Override
            public void loaded() {
                loop.executeUnlessEnded(() -> {
                    if (!closed) {
                        stage = Stage.LOADED;
                        onChange.run();
                    }
                });
            }

            @Override
            public void failed(Throwable cause) {
                loop.executeUnlessEnded(() -> loadFailed(fetched, cause));
            }
        });
    }

    private void loadFailed(Incoming fetched, Throwable cause) {
        if (!closed) {
            drop(fetched);
            LOG.warn(
                    "{}: the fetched snapshot could not be loaded and will be fetched again: {}",
                    GroupName.of(groupId),
                    cause.toString());
        }
    }

    private void drop(Incoming fetched) {
        incoming = null;
        fetched.close();
        retryLater();
    }

    /** Returns a loaded snapshot that can be installed, or null. The caller takes ownership of the snapshot. */
    public @Nullable Incoming takeIncoming() {
        if (stage != Stage.LOADED) {
            return null;
        }
        Incoming taken = incoming;
        incoming = null;
        return taken;
    }

    /** Records that a fetched snapshot has replaced the state machine's state. */
    public void installed(Snapshot snapshot) {
        fetchFailures = 0;
        bytesSinceNewest = 0;
        kept = List.of(snapshot);
    }

    /** Cancels any fetch and discards a pending snapshot. A checkpoint that is being written runs to completion. */
    public void close() {
        closed = true;
        Incoming waiting = incoming;
        incoming = null;
        if (waiting != null) {
            waiting.close();
        }
        snapshots.cancelFetch();
    }
}
