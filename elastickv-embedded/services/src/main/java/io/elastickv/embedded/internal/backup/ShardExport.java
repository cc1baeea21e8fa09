package io.elastickv.embedded.internal.backup;

import io.elastickv.embedded.internal.backup.BackupProtocol.Fetched;
import io.elastickv.embedded.internal.backup.BackupProtocol.Standing;
import io.elastickv.embedded.internal.backup.file.FileProblems;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.raft.contract.FreezeCallback;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ReadCallback;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exports one shard for a backup. This class runs on the shard's leader and takes these steps:
 *
 * <ul>
 *   <li>The leader pauses the shard's writes, takes a snapshot of the state, and resumes writes.
 *   <li>The leader writes the snapshot block by block to a temporary file, called the spool.
 *   <li>The node that writes the backup fetches the blocks from the spool.
 * </ul>
 *
 * <p>A snapshot on disk needs no spool. The leader reads such a snapshot as the blocks are fetched.
 *
 * <p>Any failure ends the shard's export and frees the export's resources. The node that writes the backup then starts
 * again.
 *
 * <p>Operations on the shard's replica run on the replica's event loop. Operations on the temporary file run one at a
 * time on a separate thread, the writer thread.
 */
final class ShardExport {

    private static final Logger LOG = LoggerFactory.getLogger(ShardExport.class);

    /** Receives the outcome of a request exactly once. */
    interface Reply {
        void granted(byte[]... answer);

        void refused(String reason);
    }

    /**
     * The directory for the temporary files of exports, the thread that writes the files, and the disk space that the
     * files must leave free.
     */
    record SpoolContext(
            NodeFiles files, Path directory, Executor writer, LongSupplier usableBytes, long reserveBytes) {}

    private final String name;
    private final Environment environment;
    private final ExportableShard shard;
    private final Replica group;
    private final SpoolContext context;
    private final Runnable onViewClosed;
    private final byte[] prefix;

    // Used on the event loop only.
    private long token;
    private long term;
    private boolean isFrozen;

    // Used on the writer thread only.
    private @Nullable Spool spool;
    private @Nullable BlockWindow window;

    private volatile @Nullable BlockSource source;
    private volatile boolean copied;
    private volatile boolean complete;
    private volatile long touchedNanos;
    private volatile @Nullable String ended;

    /**
     * Creates an export that has not started yet.
     *
     * @param name the name that is used in log messages and for the temporary file
     * @param onViewClosed is called when the export has read all entries of a copy-on-write view and closes the view
     */
    ShardExport(
            Environment environment,
            String name,
            ExportableShard shard,
            byte[] prefix,
            SpoolContext context,
            Runnable onViewClosed) {
        this.environment = environment;
        this.onViewClosed = onViewClosed;
        this.prefix = prefix;
        this.name = name;
        this.shard = shard;
        this.group = shard.group();
        this.context = context;
        touch();
    }

    /** Records a request for this export, which restarts its idle timeout. */
    void touch() {
        touchedNanos = environment.nanoTime();
    }

    /** Returns whether this export has received no request for {@code nanos}. */
    boolean isIdle(long nowNanos, long nanos) {
        return nowNanos - touchedNanos > nanos;
    }

    /** Returns whether this export currently holds a copy-on-write view of the replica's state. */
    boolean holdsState() {
        BlockSource present = source;
        return present != null && !copied && !present.state().isOnDisk();
    }

    /** Pauses the shard's writes and takes a snapshot of its state. Must be called on the event loop. */
    void freeze(long timeoutNanos, Reply reply) {
        group.freeze(timeoutNanos, new FreezeCallback() {
            @Override
            public void frozen(long freezeToken, long index, long leaderTerm) {
                String endReason = ended;
                if (endReason != null) {
                    group.thaw(freezeToken);
                    reply.refused(endReason);
                    return;
                }
                CapturedState state;
                try {
                    state = shard.excerpt().apply(prefix).orElseGet(shard.capture());
                } catch (RuntimeException e) {
                    group.thaw(freezeToken);
                    reply.refused("the replica's state cannot be captured: " + e.getMessage());
                    end("the replica's state cannot be captured");
                    return;
                }
                token = freezeToken;
                term = leaderTerm;
                isFrozen = true;
                copied = state instanceof MapExcerpt;
                source = new BlockSource(
                        state,
                        prefix,
                        shard.keptWhenExpired().get(),
                        copied ? Set.of() : shard.ephemeralKeys().get());
                reply.granted(
                        BackupProtocol.encode(new Standing(leaderTerm, index, state.logTimeMillis(), state.slots())));
            }

            @Override
            public void broken(String reason) {
                if (!isFrozen) {
                    reply.refused(reason);
                }
                isFrozen = false;
                end(reason);
            }
        });
    }

    /**
     * Resumes the shard's writes. Reports success to {@code reply} only if the writes stayed paused until this call and
     * this replica remained the leader. Must be called on the event loop.
     *
     * <p>Another leader may have been elected without this replica's knowledge. Before replying, the replica therefore
     * confirms its leadership with a new ReadIndex round.
     */
    void release(Reply reply) {
        if (!isFrozen || !group.thaw(token)) {
            reply.refused("the freeze ended before all other shards were frozen");
            end("the release request arrived after the freeze had ended");
            return;
        }
        isFrozen = false;
        group.read(new ReadCallback() {
            @Override
            public void ready(long leaderWallMillis) {
                ReplicaStatus status = group.status();
                if (status.role() != Role.LEADER || status.term() != term) {
                    failed(ProposalCallback.Refusal.NOT_LEADER, null);
                    return;
                }
                reply.granted(BackupProtocol.encode(Standing.of(term)));
                write(ShardExport.this::begin);
            }

            @Override
            public void failed(ProposalCallback.Refusal reason, @Nullable String leaderHint) {
                reply.refused("the replica lost its leadership");
                end("the replica lost its leadership");
            }
        });
    }

    /** Replies with the blocks from {@code firstBlock} on. May be called from any thread. */
    void fetch(long firstBlock, Reply reply) {
        write(() -> {
            Fetched fetched = null;
            try {
                fetched = ended == null ? read(firstBlock) : null;
            } catch (IOException | RuntimeException e) {
                end("the shard's data cannot be read: " + e.getMessage());
            }
            if (fetched == null) {
                reply.refused(String.valueOf(ended));
            } else {
                reply.granted(BackupProtocol.encode(fetched));
            }
        });
    }

    /** Returns null if the export has ended for lack of disk space. */
    private @Nullable Fetched read(long firstBlock) throws IOException {
        // A snapshot on disk keeps the entries that are overwritten or deleted, so it also takes space.
        if (window != null && endIfDiskIsFull()) {
            return null;
        }
        if (firstBlock >= 0 && window != null) {
            return window.fetch(firstBlock);
        }
        return firstBlock >= 0 && spool != null
                ? new Fetched(complete, spool.blocks(), spool.entries(), spool.read(firstBlock))
                : new Fetched(false, 0, 0, List.of());
    }

    /** Keeps the export from using up the disk space that the log needs. Returns whether the export has ended. */
    private boolean endIfDiskIsFull() {
        if (context.usableBytes.getAsLong() < context.reserveBytes) {
            end("the node's disk has less than " + (context.reserveBytes >> 20) + " MiB of free space");
        }
        return ended != null;
    }

    private void write(Runnable task) {
        try {
            context.writer.execute(task);
        } catch (RuntimeException e) {
            LOG.debug("export {}: the node is closing", name, e);
            end("the node is closing");
        }
    }

    private void begin() {
        BlockSource from = source;
        if (ended != null || from == null) {
            return;
        }
        if (from.state().isOnDisk()) {
            window = new BlockWindow(from);
            return;
        }
        try {
            context.files.createDirectories(context.directory);
            spool = new Spool(context.files, context.directory.resolve(name + ".spool"));
            step();
        } catch (IOException e) {
            end("the spool file cannot be written: " + FileProblems.describe(e));
        }
    }

    /** Writes the next few entries to the temporary file, and then yields the writer thread to other tasks. */
    private void step() {
        BlockSource from = source;
        Spool to = spool;
        if (from == null || to == null || endIfDiskIsFull()) {
            return;
        }
        try {
            if (from.step(to::add)) {
                write(this::step);
                return;
            }
            if (!copied) {
                onViewClosed.run();
            }
            from.state().close();
            source = null;
            complete = true;
        } catch (IOException e) {
            LOG.warn("export {} failed: {}", name, FileProblems.describe(e));
            end(FileProblems.describe(e));
        } catch (RuntimeException e) {
            LOG.error("export {} failed", name, e);
            end(String.valueOf(e.getMessage()));
        }
    }

    /** Ends the export and frees its resources. May be called from any thread. Idempotent. */
    void end(String reason) {
        synchronized (this) {
            if (ended != null) {
                return;
            }
            ended = reason;
        }
        BlockSource present = source;
        if (present != null && present.state().isOnDisk()) {
            // Closing the replica does not close this snapshot, so do not depend on the replica's event loop.
            present.state().close();
        }
        group.loop().executeUnlessEnded(() -> {
            if (isFrozen) {
                isFrozen = false;
                group.thaw(token);
            }
            // Submit the cleanup by way of the event loop, so that the cleanup runs after the tasks that are already
            // queued on the loop. One of the queued tasks may still take a snapshot, and the cleanup must free that
            // snapshot too.
            try {
                context.writer.execute(this::free);
            } catch (RuntimeException e) {
                // The writer thread has stopped, so this thread can safely free the resources. The temporary file is
                // deleted when the node next starts, at the latest.
                free();
            }
        });
    }

    private void free() {
        BlockSource from = source;
        source = null;
        if (from != null) {
            from.state().close();
        }
        Spool done = spool;
        spool = null;
        window = null;
        if (done != null) {
            try {
                done.close();
            } catch (IOException e) {
                LOG.warn("export {}: could not delete its temporary file", name, e);
            }
        }
    }
}
