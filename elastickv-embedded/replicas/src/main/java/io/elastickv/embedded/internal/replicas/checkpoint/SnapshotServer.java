package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.base.RateLimiter;
import io.elastickv.embedded.internal.node.base.Tasks;
import io.elastickv.embedded.internal.node.base.Timer;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory.Hold;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves this node's checkpoints to other nodes, at a limited rate so that clients are not slowed down. Thread-safe.
 *
 * <p>A node that reads a checkpoint from this node holds a snapshot lease. During the lease, this node keeps the
 * checkpoint and the log entries after the checkpoint. The lease normally ends when the reader has finished and has had
 * time to catch up from the log. The lease also ends if the reader sends no request for 30 seconds.
 */
public final class SnapshotServer {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotServer.class);
    private static final long IDLE_NANOS = 30_000_000_000L;

    private static final int MAX_READ_BYTES = 8 << 20;

    private record Lease(
            long id, int group, String reader, ShardCheckpoints checkpoints, Hold hold, AtomicLong endNanos) {}

    private final IntFunction<@Nullable ShardCheckpoints> shards;
    private final SnapshotSenders senders;
    private final IntConsumer wanted;
    private final Executor readers;
    private final Timer timer;
    private final LongSupplier nanos;
    private final RateLimiter pacer;
    private final CheckpointMetrics figures;
    private final Map<Long, Lease> leases = new ConcurrentHashMap<>();
    private final AtomicLong nextLease;

    /**
     * Creates a server, which answers no requests until {@link #register} is called.
     *
     * @param shards returns the checkpoints of a local replica, or null if the group has no replica on this node
     * @param wanted is called with a group for which a reader needs a newer checkpoint
     * @param readers the executor that reads files
     * @param nanos the monotonic clock
     * @param bytesPerSecond the maximum rate at which checkpoints are read for other nodes
     */
    public SnapshotServer(
            IntFunction<@Nullable ShardCheckpoints> shards,
            SnapshotSenders senders,
            IntConsumer wanted,
            Executor readers,
            Timer timer,
            LongSupplier nanos,
            long bytesPerSecond,
            CheckpointMetrics figures) {
        this.shards = shards;
        this.senders = senders;
        this.wanted = wanted;
        this.readers = readers;
        this.timer = timer;
        this.nanos = nanos;
        this.pacer = new RateLimiter(bytesPerSecond, nanos);
        this.figures = figures;
        // Each snapshot transfer gets an ID, which the receiving node sends with its requests. Start the IDs at the
        // current clock value, so that they do not repeat after this node restarts. A request for a transfer from
        // before the restart could otherwise be mistaken for a request for a new transfer.
        this.nextLease = new AtomicLong(nanos.getAsLong());
    }

    /** Registers the server's RPC handlers. */
    public void register(BiConsumer<Integer, RpcHandler> handlers) {
        handlers.accept(RpcMethods.SNAPSHOT_OPEN, this::open);
        handlers.accept(RpcMethods.SNAPSHOT_READ, this::read);
        handlers.accept(RpcMethods.SNAPSHOT_CLOSE, this::close);
        handlers.accept(RpcMethods.SNAPSHOT_PROGRESS, this::progress);
    }

    /** Ends the snapshot leases that have expired. Must be called about once a second. */
    public void expireLeases() {
        long now = nanos.getAsLong();
        for (Lease lease : leases.values()) {
            if (now - lease.endNanos.get() >= 0) {
                end(lease);
            }
        }
    }

    private void end(Lease lease) {
        if (leases.remove(lease.id) != null) {
            release(lease);
            lease.checkpoints.readers().ends(lease.id);
        }
    }

    private static void release(Lease lease) {
        lease.hold.close();
        lease.checkpoints.deleteReleasedFiles(lease.hold.manifest());
    }

    private void open(String from, ByteBuffer payload, Responder responder) {
        SnapshotProtocol.Open open = SnapshotProtocol.Open.decode(payload);
        String reader = open.haveIndex() == SnapshotProtocol.Open.FOR_BASE ? StateReaders.baseReaderOn(from) : from;
        Runnable answer = () -> run(() -> answerOpen(reader, open, responder));
        if (open.mayRefer()) {
            senders.choose(
                    open.group(),
                    from,
                    open.leastIndex(),
                    chosen -> chosen.ifPresentOrElse(member -> refer(from, open, member, responder), answer));
        } else {
            answer.run();
        }
    }

    private void refer(String reader, SnapshotProtocol.Open open, String member, Responder responder) {
        recordProgress(reader, new SnapshotProtocol.Progress(open.group(), open.leastIndex(), 0, 0));
        responder.reply(new byte[] {SnapshotProtocol.ELSEWHERE}, member.getBytes(StandardCharsets.UTF_8));
    }

    private void progress(String from, ByteBuffer payload, Responder responder) {
        recordProgress(from, SnapshotProtocol.Progress.decode(payload));
        responder.reply(new byte[0]);
    }

    private void recordProgress(String reader, SnapshotProtocol.Progress progress) {
        ShardCheckpoints checkpoints = shards.apply(progress.group());
        if (checkpoints != null) {
            checkpoints.readers().fetchesElsewhere(reader, progress);
        }
    }

    /** Prefers the database that the reader has partly fetched, which only the reader's lease may have kept. */
    private @Nullable Hold hold(String reader, SnapshotProtocol.Open open, ShardCheckpoints checkpoints) {
        if (open.takesFiles() && open.haveIndex() >= open.leastIndex()) {
            for (Lease earlier : leases.values()) {
                CheckpointManifest begun = earlier.hold.manifest();
                boolean resumes = earlier.checkpoints.equals(checkpoints)
                        && earlier.reader.equals(reader)
                        && begun.hasDatabase()
                        && begun.index() == open.haveIndex();
                Hold again = resumes ? checkpoints.tryHold(begun) : null;
                if (again != null) {
                    return again;
                }
            }
        }
        return checkpoints.hold(reader, open.leastIndex(), open.haveIndex(), open.takesFiles());
    }

    private void answerOpen(String from, SnapshotProtocol.Open open, Responder responder) {
        ShardCheckpoints checkpoints = shards.apply(open.group());
        boolean referred = !open.member().isEmpty();
        // A replica that was removed or rebuilt since the leader's choice has another member ID.
        if (checkpoints == null || (referred && !senders.isLocal(open.group(), open.member()))) {
            reply(responder, SnapshotProtocol.GONE);
            return;
        }
        Hold hold = hold(from, open, checkpoints);
        if (hold == null) {
            responder.reply(awaitCheckpoint(from, open, checkpoints));
            return;
        }
        for (Lease earlier : leases.values()) {
            if (earlier.group == open.group() && earlier.reader.equals(from)) {
                end(earlier); // The reader has restarted its transfer.
            }
        }
        CheckpointManifest manifest = hold.manifest();
        AtomicLong endNanos = new AtomicLong(nanos.getAsLong() + IDLE_NANOS);
        Lease lease = new Lease(nextLease.incrementAndGet(), open.group(), from, checkpoints, hold, endNanos);
        checkpoints.readers().begins(lease.id, from, manifest.index(), hold.totalBytes(), referred);
        leases.put(lease.id, lease);
        if (manifest.index() != open.haveIndex()) {
            figures.serving();
            LOG.debug(
                    "{}: node {} fetches the state as of entry {}, {} bytes",
                    GroupName.of(open.group()),
                    from,
                    manifest.index(),
                    hold.totalBytes());
        }
        responder.reply(new SnapshotProtocol.Opened(lease.id, hold.attached(), manifest.encode()).encode());
    }

    /** Requests a checkpoint if necessary, and returns the answer for a reader that has to wait. */
    private byte[] awaitCheckpoint(String reader, SnapshotProtocol.Open open, ShardCheckpoints checkpoints) {
        long waitedNanos = checkpoints.readers().waits(reader);
        boolean referred = !open.member().isEmpty();
        boolean exporting = checkpoints.isExporting(reader);
        if (referred && !exporting && checkpoints.lastWriteFailed()) {
            return new byte[] {SnapshotProtocol.FAILED};
        }
        boolean behind = referred && checkpoints.machine.appliedIndex() < open.leastIndex();
        if (!exporting && !behind) {
            wanted.accept(open.group());
        }
        // A follower claims progress only for the time that its data needs, because the leader can take over.
        boolean progresses =
                referred ? !behind && waitedNanos < StateReaders.diskNanos(checkpoints.liveBytes()) : exporting;
        return progresses
                ? new byte[] {SnapshotProtocol.LATER, SnapshotProtocol.OK}
                : new byte[] {SnapshotProtocol.LATER};
    }

    private void read(String from, ByteBuffer payload, Responder responder) {
        SnapshotProtocol.Read read = SnapshotProtocol.Read.decode(payload);
        if (read.length() < 0 || read.length() > MAX_READ_BYTES) {
            throw new IllegalArgumentException("a snapshot chunk of " + read.length()
                    + " bytes was requested, but the limit is " + MAX_READ_BYTES);
        }
        long waitNanos = pacer.reserve(read.length());
        Runnable answer = () -> run(() -> answerRead(read, responder));
        if (waitNanos > 0) {
            timer.after(waitNanos, answer);
        } else {
            answer.run();
        }
    }

    private void answerRead(SnapshotProtocol.Read read, Responder responder) {
        Lease lease = leases.get(read.lease());
        if (lease == null) {
            reply(responder, SnapshotProtocol.GONE);
            return;
        }
        lease.endNanos.set(nanos.getAsLong() + IDLE_NANOS);
        ByteBuffer bytes = ByteBuffer.allocate(read.length());
        try {
            while (bytes.hasRemaining()) {
                long at = read.offset() + bytes.position();
                if (lease.hold.readChunk(read.file(), at, bytes) < 0) {
                    throw new IOException("file " + read.file() + " ends before offset " + at);
                }
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("{}: a checkpoint cannot be read for node {}", GroupName.of(lease.group), lease.reader, e);
            if (lease.hold.manifest().hasDatabase() && leases.containsKey(lease.id)) {
                verify(lease);
            }
            reply(responder, SnapshotProtocol.FAILED);
            return;
        }
        figures.servedBytes(read.length());
        lease.checkpoints.readers().served(lease.id, read.length());
        responder.reply(new byte[] {SnapshotProtocol.OK}, bytes.array());
    }

    private void close(String from, ByteBuffer payload, Responder responder) {
        SnapshotProtocol.Close close = SnapshotProtocol.Close.decode(payload);
        Lease lease = leases.get(close.lease());
        if (lease != null && close.damaged()) {
            run(() -> verify(lease));
        } else if (lease != null && !StateReaders.needsLog(lease.reader)) {
            end(lease);
        } else if (lease != null) {
            release(lease);
            lease.checkpoints.readers().loads(lease.id);
            // Retain the log while the receiving node loads the snapshot, because that node then needs the log entries
            // that follow the snapshot.
            lease.endNanos.set(nanos.getAsLong() + StateReaders.allowanceNanos(lease.hold.totalBytes()));
        }
        responder.reply(new byte[0]);
    }

    /**
     * Verifies a checkpoint after a reader has reported corrupt data, and requests a new checkpoint if the local files
     * are corrupt.
     */
    private void verify(Lease lease) {
        try {
            if (lease.hold.manifest().hasDatabase()) {
                // An export reads all entries, and corrupt data then makes the replica repair itself.
                Optional.ofNullable(lease.checkpoints.hold(lease.reader, 0, -1, false))
                        .ifPresent(Hold::close);
            } else {
                lease.hold.verify();
            }
        } catch (IOException e) {
            LOG.error(
                    "{}: a local checkpoint is damaged, so a new checkpoint is written; check the disk: {}",
                    GroupName.of(lease.group),
                    e.getMessage());
            wanted.accept(lease.group);
        } finally {
            end(lease);
        }
    }

    private void run(Runnable task) {
        Tasks.tryExecute(readers, task, "a snapshot request is not answered because the node is closing");
    }

    private static void reply(Responder responder, byte status) {
        responder.reply(new byte[] {status});
    }
}
