package io.elastickv.embedded.internal.backup;

import io.elastickv.embedded.internal.backup.BackupProtocol.Fetched;
import io.elastickv.embedded.internal.backup.BackupProtocol.Request;
import io.elastickv.embedded.internal.backup.BackupProtocol.Standing;
import io.elastickv.embedded.internal.backup.CutTaker.Cut;
import io.elastickv.embedded.internal.backup.CutTaker.Part;
import io.elastickv.embedded.internal.backup.LeaderCalls.Outcome;
import io.elastickv.embedded.internal.backup.file.EntryBlock;
import io.elastickv.embedded.internal.backup.file.ShardCut;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.RpcMethods;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the blocks of a cut from the leaders, one shard after another. The next blocks are requested while the caller
 * writes the current blocks. Not thread-safe.
 */
final class CutReader {

    private static final long CALL_NANOS = 5_000_000_000L;

    /**
     * The shortest time for which the exporter retries an unresponsive node before abandoning the export attempt. This
     * time is twice as long as the transport needs to declare a silent node unreachable.
     *
     * <p>The longer an export attempt has run, the more work is lost by abandoning the attempt, so the longer the
     * exporter retries an unresponsive node.
     *
     * <p>The exporter retries an unresponsive node for as long as the current export attempt has already been
     * transferring data. For example, a node that falls silent after 5 seconds of transfer is retried for 5 seconds.
     * The retry time is at least 2 seconds ({@code LEAST_SILENCE_NANOS}) and at most 15 seconds
     * ({@link #MOST_SILENCE_NANOS}).
     */
    private static final long LEAST_SILENCE_NANOS = 2_000_000_000L;

    private static final long MOST_SILENCE_NANOS = 15_000_000_000L;

    private static final long KEEP_ALIVE_NANOS = 5_000_000_000L;

    /**
     * Consecutive, verified blocks of one shard. The list may be empty.
     *
     * @param last whether the shard has no further blocks
     * @param progress the part of the cut that has been read, from 0 to 1
     */
    record Batch(Part part, List<EntryBlock> blocks, boolean last, double progress) {}

    private final LeaderCalls calls;
    private final Cut cut;
    private final long deadlineNanos;
    private final long startNanos;
    private final List<Part> held;
    private final List<ShardCut> finished = new ArrayList<>();
    private long keptAliveNanos;

    // The state of the current shard.
    private @Nullable CompletableFuture<Outcome<Fetched>> call;
    private long blocks;
    private long entries;

    CutReader(LeaderCalls calls, Cut cut, long deadlineNanos) {
        this.calls = calls;
        this.cut = cut;
        this.deadlineNanos = deadlineNanos;
        this.startNanos = calls.nanoTime();
        this.keptAliveNanos = startNanos;
        this.held = new ArrayList<>(cut.parts());
    }

    int shards() {
        return cut.parts().size();
    }

    boolean hasNext() {
        return finished.size() < cut.parts().size();
    }

    /** Returns the summaries of the shards that have been read completely. */
    List<ShardCut> finished() {
        return finished;
    }

    /** Waits for the next response of the current shard's leader. */
    Batch next() throws ExportFailedException, InterruptedException {
        int partsDone = finished.size();
        Part part = cut.parts().get(partsDone);
        Fetched fetched = await(part);
        blocks += fetched.blocks().size();
        boolean last = fetched.complete() && blocks >= fetched.totalBlocks();
        if (!last) {
            if (calls.nanoTime() - deadlineNanos >= 0) {
                throw failure(
                        part,
                        "the transfer from node " + part.node() + " did not finish in time; use a longer timeout");
            }
            if (fetched.blocks().isEmpty()) {
                calls.pause.millis(Backoff.BUSY.firstMillis()); // The leader is still preparing the next block.
            }
        }
        keepAlive();
        call = last ? null : ask(part);
        for (EntryBlock block : fetched.blocks()) {
            if (!block.isIntact()) {
                throw failure(
                        part,
                        "a block from node " + part.node()
                                + " does not match its checksum; that node's disk may be failing");
            }
            entries += block.entries();
        }
        // The size of a shard is known only after the leader has prepared all blocks.
        double ofPart = last ? 1 : fetched.complete() ? (double) blocks / fetched.totalBlocks() : 0;
        if (last) {
            finish(part, fetched);
        }
        return new Batch(
                part, fetched.blocks(), last, (partsDone + ofPart) / cut.parts().size());
    }

    private Fetched await(Part part) throws ExportFailedException, InterruptedException {
        long sinceNanos = calls.nanoTime();
        long silenceNanos = Math.max(LEAST_SILENCE_NANOS, Math.min(MOST_SILENCE_NANOS, sinceNanos - startNanos));
        Outcome<Fetched> outcome = calls.await(call != null ? call : ask(part));
        while (true) {
            Fetched fetched = outcome.value();
            if (fetched != null) {
                return fetched;
            }
            long nowNanos = calls.nanoTime();
            if (outcome.refusal() != null || nowNanos - sinceNanos > silenceNanos || nowNanos - deadlineNanos >= 0) {
                throw failure(part, outcome.problem());
            }
            calls.pause.millis(Backoff.RESEND.firstMillis());
            outcome = calls.await(ask(part));
        }
    }

    private CompletableFuture<Outcome<Fetched>> ask(Part part) {
        return calls.ask(
                part.node(),
                RpcMethods.BACKUP_FETCH,
                new Request(cut.export(), part.shard(), blocks),
                CALL_NANOS,
                BackupProtocol::fetched);
    }

    private void finish(Part part, Fetched fetched) throws ExportFailedException {
        if (blocks != fetched.totalBlocks() || entries != fetched.totalEntries()) {
            throw failure(
                    part, "node " + part.node() + " sent " + entries + " entries instead of " + fetched.totalEntries());
        }
        Standing standing = part.standing();
        finished.add(new ShardCut(
                part.shard(), standing.term(), standing.index(), standing.logTimeMillis(), blocks, entries));
        blocks = 0;
        entries = 0;
    }

    private static ExportFailedException failure(Part part, String problem) {
        return new ExportFailedException("shard " + part.shard() + ": " + problem);
    }

    /** Keeps the parts that have not been released from expiring. */
    private void keepAlive() {
        long nowNanos = calls.nanoTime();
        if (nowNanos - keptAliveNanos > KEEP_ALIVE_NANOS) {
            keptAliveNanos = nowNanos;
            held.forEach(part -> calls.keepAlive(part.node(), cut.export(), part.shard()));
        }
    }

    /** Lets a leader discard its part of the cut, which no reader can then read again. */
    void release(Part part) {
        held.remove(part);
        calls.end(part.node(), cut.export(), part.shard());
    }

    /** Releases the remaining parts. Idempotent. */
    void releaseAll() {
        List.copyOf(held).forEach(this::release);
    }
}
