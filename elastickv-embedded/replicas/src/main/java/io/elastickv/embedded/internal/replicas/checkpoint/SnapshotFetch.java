package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.FetchCallback;
import io.elastickv.embedded.internal.storage.DiskStorage;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDamagedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.StagedCheckpoint;
import io.elastickv.embedded.internal.storage.checkpoint.StagedCheckpoint.Piece;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcReply;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One snapshot transfer from another node, the source. The transfer has these steps:
 *
 * <ul>
 *   <li>Open a checkpoint on the source, and reserve memory for it.
 *   <li>Read the checkpoint in chunks, with a few requests in flight, and write the chunks to the local checkpoint
 *       directory.
 *   <li>Commit the received files as a local checkpoint.
 * </ul>
 *
 * <p>After a lost connection, the fetch resumes without reading the received chunks again. Thread-safe. No thread
 * blocks while the fetch waits for the source.
 */
final class SnapshotFetch {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotFetch.class);
    private static final int WINDOW_CHUNKS = 4;

    /** Table files cost almost no processor time, so the round trips between busy nodes limit their transfer. */
    private static final int DATABASE_WINDOW_CHUNKS = 8;

    private static final RpcMethod<byte[]> OPEN = RpcMethod.raw(RpcMethods.SNAPSHOT_OPEN, 5_000_000_000L);
    private static final RpcMethod<byte[]> READ = RpcMethod.raw(RpcMethods.SNAPSHOT_READ, 10_000_000_000L);
    private static final RpcMethod<Boolean> CLOSE = RpcMethod.confirmed(RpcMethods.SNAPSHOT_CLOSE, 1_000_000_000L);
    private static final long LATER_NANOS = 50_000_000L;
    private static final long REOPEN_NANOS = 200_000_000L;
    private static final long ABORT_NANOS = 20_000_000_000L;
    private static final int MOST_DAMAGED = 3;

    private final SnapshotFetcher host;
    private final int group;
    private final ShardCheckpoints replica;
    private final long startedNanos;
    private final FetchSource source;

    /** Whether the snapshot may come from a follower, and as the files of a database. */
    private final boolean direct;

    // All of the following fields are guarded by this.
    private long leastIndex;
    private @Nullable FetchCallback callback;
    private @Nullable StagedCheckpoint staged;
    private long lease;
    /** The number of the current attempt to open the checkpoint. Replies to earlier attempts are ignored. */
    private int opening;

    private @Nullable Piece last;
    private int inFlight;
    private boolean incomplete;
    private long progressNanos;
    private int damaged;
    private boolean begun;

    SnapshotFetch(
            SnapshotFetcher host, ShardCheckpoints replica, String leader, long leastIndex, FetchCallback callback) {
        this.host = host;
        this.direct = !replica.takeFallback() && host.direct.getAsBoolean();
        this.source = new FetchSource(host, leader, direct, direct && replica.isOnDisk());
        this.group = replica.group;
        this.leastIndex = leastIndex;
        this.replica = replica;
        this.callback = callback;
        this.startedNanos = host.nanos.getAsLong();
        this.progressNanos = startedNanos;
    }

    /**
     * Starts the transfer. The fetcher calls this method when fewer than the maximum number of transfers are running.
     */
    void begin() {
        synchronized (this) {
            begun = true;
            progressNanos = host.nanos.getAsLong();
            if (callback == null) {
                host.ended(this);
                return;
            }
        }
        open();
    }

    /**
     * Handles a new leader's request to fetch a snapshot while this transfer is still running. If the snapshot that is
     * being fetched includes the log index {@code newLeastIndex}, the transfer continues and also fulfills the new
     * request.
     *
     * @return false if the transfer has ended or its snapshot is too old
     */
    boolean resumeFrom(String node, long newLeastIndex, FetchCallback newCallback) {
        FetchCallback old;
        synchronized (this) {
            old = callback;
            StagedCheckpoint coming = staged;
            if (old == null || (coming != null && coming.manifest().index() < newLeastIndex)) {
                return false;
            }
            source.leaderIs(node);
            if (coming == null) {
                source.returnToLeader();
            }
            leastIndex = newLeastIndex;
            callback = newCallback;
        }
        source.sendLatestReport();
        old.failed(new IOException("the snapshot was requested again from another leader"));
        return true;
    }

    /** Aborts the transfer and reports the failure to the callback. */
    void cancel(String reason) {
        end(null, new IOException(reason));
    }

    // ---- opening

    private void open() {
        int number;
        String node;
        SnapshotProtocol.Open request;
        synchronized (this) {
            if (callback == null) {
                return;
            }
            number = ++opening;
            node = source.node();
            StagedCheckpoint part = staged;
            request = source.nextRequest(
                    group, leastIndex, part == null ? -1 : part.manifest().index());
        }
        OPEN.call(host.calls, node, request.encode(), orReopen(number, bytes -> opened(number, node, bytes)));
    }

    /** Returns a callback that passes on the answer, or reopens the transfer if there is no answer. */
    private Consumer<RpcReply<byte[]>> orReopen(int number, Consumer<byte[]> next) {
        return reply -> reply.answer().ifPresentOrElse(next, () -> reopen(number, reply.problem()));
    }

    private void opened(int number, String node, byte[] answer) {
        switch (answer.length > 0 ? answer[0] : SnapshotProtocol.FAILED) {
            case SnapshotProtocol.OK, SnapshotProtocol.FILES -> background(() -> stage(number, answer));
            case SnapshotProtocol.LATER -> awaitCheckpoint(answer.length > 1);
            case SnapshotProtocol.ELSEWHERE -> {
                synchronized (this) {
                    if (node.equals(source.node())) { // Ignore the choice of a former leader.
                        source.referTo(new String(answer, 1, answer.length - 1, StandardCharsets.UTF_8));
                    }
                }
                open();
            }
            default -> reopen(number, "the source node has no such replica");
        }
    }

    private void awaitCheckpoint(boolean progresses) {
        boolean overdue;
        long index;
        synchronized (this) {
            index = leastIndex;
            overdue = host.nanos.getAsLong() - progressNanos >= ABORT_NANOS;
            if (progresses || (overdue && source.returnToLeader())) {
                progressNanos = host.nanos.getAsLong();
                overdue = false;
            }
        }
        source.report(new SnapshotProtocol.Progress(group, index, 0, 0));
        host.timer.after(LATER_NANOS, this::open);
        if (overdue) {
            end(null, new IOException("the source node did not write a checkpoint in time"));
        }
    }

    private void background(Runnable task) {
        try {
            replica.background.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("{}: the replica is closing", GroupName.of(group), e);
            end(null, new IOException("the replica is closing"));
        }
    }

    /**
     * Opens the checkpoint again after a short delay, on the current leader unless a follower may resume. Aborts the
     * transfer if it has made no progress for too long.
     */
    private void reopen(int number, String problem) {
        boolean abort;
        synchronized (this) {
            if (callback == null || number != opening) {
                return;
            }
            opening++; // Ignore the replies that are still in flight.
            boolean resumes = staged != null && source.mayResume(host.nanos.getAsLong() - progressNanos);
            if (!resumes && source.returnToLeader()) {
                progressNanos = host.nanos.getAsLong();
            }
            abort = host.nanos.getAsLong() - progressNanos >= ABORT_NANOS;
        }
        if (abort) {
            end(null, new IOException(problem));
        } else {
            LOG.debug("{}: the snapshot transfer was interrupted and will resume: {}", GroupName.of(group), problem);
            host.timer.after(REOPEN_NANOS, this::open);
        }
    }

    /** Prepares the local files for the given manifest and starts reading. Runs on a background thread. */
    private void stage(int number, byte[] answer) {
        try {
            SnapshotProtocol.Opened opened = SnapshotProtocol.Opened.decode(answer);
            StagedCheckpoint coming = replica.directory().stage(opened.manifest(), opened.attached());
            CheckpointManifest what = coming.manifest();
            StagedCheckpoint earlier;
            synchronized (this) {
                if (what.group() != group || what.index() < leastIndex) {
                    throw new IOException("received a snapshot of " + GroupName.of(what.group()) + " as of entry "
                            + what.index() + ", but requested " + GroupName.of(group) + " as of entry " + leastIndex
                            + " or later");
                }
                if (callback == null || number != opening) {
                    return;
                }
                earlier = staged;
                staged = coming;
                lease = opened.lease();
                last = null;
                inFlight = 0;
                incomplete = false;
                progressNanos = host.nanos.getAsLong();
                DataSize size = what.hasDatabase()
                        ? new DataSize(0, coming.totalBytes() - coming.receivedBytes(), 0)
                        : footprint(what);
                host.memory.reserveGrowth(this, size, replica::footprint);
            }
            if (earlier != null && earlier != coming) {
                earlier.abandon();
            }
            ask(number);
        } catch (IOException | RuntimeException e) {
            reject(e);
        }
    }

    /** Estimates a snapshot's size in memory. A manifest does not list the indexes, so the current size stands in. */
    private DataSize footprint(CheckpointManifest manifest) {
        long dataBytes = manifest.totalBytes() - ShardCheckpoints.ENTRY_OVERHEAD_BYTES * manifest.keys();
        return new DataSize(
                manifest.keys(), Math.max(0, dataBytes), replica.footprint().indexBytes());
    }

    // ---- reading

    /**
     * Requests missing chunks until the maximum number of requests is in flight. Completes the transfer when no chunk
     * is missing.
     */
    private void ask(int number) {
        List<Piece> pieces = new ArrayList<>();
        String node;
        long from;
        boolean complete = false;
        synchronized (this) {
            StagedCheckpoint coming = staged;
            if (callback == null || number != opening || coming == null) {
                return;
            }
            Piece next;
            int window = coming.manifest().hasDatabase() ? DATABASE_WINDOW_CHUNKS : WINDOW_CHUNKS;
            while (inFlight < window && (next = coming.nextMissing(last)) != null) {
                last = next;
                inFlight++;
                pieces.add(next);
            }
            if (pieces.isEmpty() && inFlight == 0) {
                complete = !incomplete;
                incomplete = true; // Ensures that only one thread completes the transfer.
            }
            node = source.node();
            from = lease;
        }
        for (Piece piece : pieces) {
            read(number, node, from, piece);
        }
        if (complete) {
            background(() -> complete(number));
        }
    }

    private void read(int number, String node, long from, Piece piece) {
        byte[] request = new SnapshotProtocol.Read(from, piece.file(), piece.offset(), piece.length()).encode();
        READ.call(host.calls, node, request, orReopen(number, bytes -> {
            if (bytes.length == piece.length() + 1 && bytes[0] == SnapshotProtocol.OK) {
                background(() -> take(number, piece, bytes));
            } else {
                reopen(number, "node " + node + " does not have the checkpoint any more, or cannot read it");
            }
        }));
    }

    /** Writes a received chunk and requests more. Runs on a background thread. */
    private void take(int number, Piece piece, byte[] bytes) {
        StagedCheckpoint coming;
        synchronized (this) {
            coming = staged;
            if (callback == null || number != opening || coming == null) {
                return;
            }
        }
        try {
            coming.write(piece.file(), piece.offset(), ByteBuffer.wrap(bytes, 1, piece.length()));
        } catch (IOException | RuntimeException e) {
            synchronized (this) {
                if (number != opening) {
                    return; // Another source's snapshot may have replaced this one.
                }
            }
            reject(e); // For example, the disk is full. The received chunks are deleted.
            return;
        }
        source.report(new SnapshotProtocol.Progress(
                group, coming.manifest().index(), coming.receivedBytes(), coming.totalBytes()));
        synchronized (this) {
            if (number != opening) {
                return;
            }
            inFlight--;
            progressNanos = host.nanos.getAsLong();
        }
        ask(number);
    }

    // ---- completion

    /** Verifies and commits the snapshot after all chunks have arrived. Runs on a background thread. */
    private void complete(int number) {
        StagedCheckpoint coming;
        String node;
        synchronized (this) {
            coming = staged;
            node = source.node();
            if (callback == null || number != opening || coming == null) {
                return;
            }
        }
        try {
            long receivedNanos = host.nanos.getAsLong();
            boolean database = coming.manifest().hasDatabase();
            if (database) {
                closeLease(node, false); // The source then allows as much time as the verification may need.
            }
            CheckpointManifest manifest;
            try {
                manifest =
                        coming.commit((in, attachment) -> DiskStorage.provider().verify(in, attachment));
            } catch (CheckpointDamagedException e) {
                if (database || ++damaged >= MOST_DAMAGED) {
                    closeLease(node, true);
                    throw e;
                }
                LOG.warn(
                        "{}: part of a snapshot arrived damaged and is fetched again: {}",
                        GroupName.of(group),
                        e.getMessage());
                synchronized (this) {
                    last = null;
                    incomplete = false;
                }
                ask(number);
                return;
            }
            synchronized (this) {
                staged = null; // The files have become a checkpoint and must not be deleted.
            }
            if (!database) {
                closeLease(node, false);
            }
            long committedNanos = host.nanos.getAsLong();
            double seconds = Math.max(1e-6, (receivedNanos - startedNanos) / 1e9);
            double megabytes = coming.totalBytes() / 1e6;
            LOG.debug(
                    "{}: fetched the state as of entry {} from {}: {} MB in {} s, {} MB/s; checked in {} ms",
                    GroupName.of(group),
                    manifest.index(),
                    node,
                    String.format("%.1f", megabytes),
                    String.format("%.2f", seconds),
                    String.format("%.1f", megabytes / seconds),
                    (committedNanos - receivedNanos) / 1_000_000);
            end(new Received(manifest, coming.totalBytes()), null);
        } catch (IOException | RuntimeException | Error e) {
            reject(e);
        }
    }

    /** Ends a transfer whose snapshot is unusable. The leader's entries may be intact, or take less space. */
    private void reject(Throwable cause) {
        synchronized (this) {
            if (direct && callback != null) {
                replica.fallBack();
            }
        }
        end(null, cause);
    }

    private void closeLease(String node, boolean cameDamaged) {
        long done;
        synchronized (this) {
            done = lease;
        }
        byte[] request = new SnapshotProtocol.Close(done, cameDamaged).encode();
        // A failure is harmless. The node that sent the snapshot releases the checkpoint's files anyway after a period
        // without requests.
        CLOSE.send(host.calls, node, request);
    }

    private record Received(CheckpointManifest manifest, long bytes) {}

    private void end(@Nullable Received fetched, @Nullable Throwable cause) {
        FetchCallback told;
        StagedCheckpoint rest;
        String node;
        boolean counted;
        synchronized (this) {
            node = source.node();
            told = callback;
            callback = null;
            rest = staged;
            staged = null;
            counted = begun && told != null;
        }
        if (counted && fetched == null) {
            host.ended(this);
        }
        if (rest != null) {
            closeLease(node, false); // On a nearly full disk, the source needs the room of the checkpoint's files.
            replica.later(() -> abandon(rest));
        }
        if (told == null) {
            return;
        }
        if (fetched != null) {
            CheckpointManifest manifest = fetched.manifest();
            // Opening a database only links to the received files.
            boolean linked = manifest.hasDatabase() && replica.isOnDisk();
            boolean fitsBeside = host.memory.reserveSecondCopy(this, linked ? DataSize.NONE : footprint(manifest));
            told.fetched(new FetchedSnapshot(replica, manifest, fetched.bytes(), fitsBeside, () -> host.ended(this)));
        } else {
            told.failed(cause == null ? new IOException("the snapshot transfer failed for an unknown reason") : cause);
        }
    }

    private void abandon(StagedCheckpoint rest) {
        try {
            rest.abandon();
        } catch (IOException e) {
            LOG.warn(
                    "{}: the files of an aborted snapshot transfer could not be deleted: {}",
                    GroupName.of(group),
                    e.toString());
        }
    }
}
