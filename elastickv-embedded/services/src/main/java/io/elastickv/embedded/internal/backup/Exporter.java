package io.elastickv.embedded.internal.backup;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.Backups.Progress;
import io.elastickv.api.Bytes;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.backup.BackupProtocol.Fetched;
import io.elastickv.embedded.internal.backup.BackupProtocol.Request;
import io.elastickv.embedded.internal.backup.CutTaker.Cut;
import io.elastickv.embedded.internal.backup.CutTaker.Part;
import io.elastickv.embedded.internal.backup.LeaderCalls.Outcome;
import io.elastickv.embedded.internal.backup.file.BackupContents;
import io.elastickv.embedded.internal.backup.file.BackupWriter;
import io.elastickv.embedded.internal.backup.file.EntryBlock;
import io.elastickv.embedded.internal.backup.file.EntryCount;
import io.elastickv.embedded.internal.backup.file.ShardCut;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.routing.table.ShardRoute;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs an export. The exporter takes a consistent snapshot across all shards, fetches each shard's part in turn, and
 * writes the parts to a file. If a part is lost because its node went down, the export starts again with a new
 * snapshot. Not thread-safe.
 */
final class Exporter {

    private static final Logger LOG = LoggerFactory.getLogger(Exporter.class);
    private static final int ATTEMPTS = 3;

    /**
     * The longest time that an export waits for all shards to have a leader. The limit applies even if the export has a
     * much longer timeout, because that timeout is meant for transferring the data.
     */
    private static final long CUT_NANOS = 20_000_000_000L;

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

    private final LeaderCalls calls;
    private final NodeFiles files;
    private final LongSupplier wallMillis;
    private final LongSupplier nanoTime;
    private final CutTaker.Pause pause;
    private Consumer<Progress> listener = progress -> {};
    private EntryCount count = new EntryCount();
    private long startNanos;
    private long keptAliveNanos;

    /**
     * Creates an exporter for a single export.
     *
     * @param nanoTime a monotonic clock like {@link System#nanoTime}
     */
    Exporter(LeaderCalls calls, NodeFiles files, LongSupplier wallMillis, LongSupplier nanoTime, CutTaker.Pause pause) {
        this.calls = calls;
        this.files = files;
        this.wallMillis = wallMillis;
        this.nanoTime = nanoTime;
        this.pause = pause;
    }

    /** Sets the listener that receives the progress of the export, and returns this exporter. */
    Exporter reportingTo(Consumer<Progress> listener) {
        this.listener = listener;
        return this;
    }

    /** See {@link io.elastickv.api.Backups#exportTo}. */
    BackupInfo export(
            Path target, Bytes prefix, String clusterId, Supplier<List<ShardRoute>> shards, long deadlineNanos) {
        BackupWriter.checkAbsent(files, target);
        String problem = "the timeout expired before the export could start";
        long startMillis = wallMillis.getAsLong();
        try {
            for (int attempt = 1; attempt <= ATTEMPTS && nanoTime.getAsLong() - deadlineNanos < 0; attempt++) {
                long cutNanos = Math.min(CUT_NANOS, deadlineNanos - nanoTime.getAsLong());
                Cut cut = new CutTaker(calls, shards, prefix, startMillis, nanoTime, pause)
                        .take(nanoTime.getAsLong() + cutNanos, deadlineNanos);
                try {
                    BackupInfo written = fetch(cut, target, clusterId, deadlineNanos);
                    // If the export caught a transaction in mid-commit, an exact entry count requires reading the whole
                    // exported file. That is worthwhile only for a real backup. An export with a key prefix merely
                    // fills a temporary file for a scan, so an approximate count will do.
                    return count.isExact() || prefix.length() > 0
                            ? count.applyTo(written)
                            : new BackupContents(files, target).info();
                } catch (ExportFailedException e) {
                    problem = String.valueOf(e.getMessage());
                    LOG.info("export to {}, attempt {} of {}: {}", target, attempt, ATTEMPTS, problem);
                }
            }
        } catch (ExportFailedException e) {
            problem = String.valueOf(e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            problem = "the thread was interrupted";
        }
        throw new UnavailableException("export to " + target + ": " + problem);
    }

    private BackupInfo fetch(Cut cut, Path target, String clusterId, long deadlineNanos)
            throws ExportFailedException, InterruptedException {
        List<Part> left = new ArrayList<>(cut.parts());
        startNanos = nanoTime.getAsLong();
        keptAliveNanos = startNanos;
        count = new EntryCount();
        try (BackupWriter writer = BackupWriter.create(
                files, target, clusterId, wallMillis.getAsLong(), cut.parts().size())) {
            List<ShardCut> cuts = new ArrayList<>();
            for (Part part : cut.parts()) {
                int partsDone = cuts.size();
                DoubleConsumer progress = fractionOfPart -> listener.accept(new Progress(
                        Progress.Stage.EXPORTING,
                        count.entries(),
                        (partsDone + fractionOfPart) / cut.parts().size()));
                cuts.add(fetch(cut.export(), part, left, writer, progress, deadlineNanos));
                left.remove(part);
                calls.end(part.node(), cut.export(), part.shard());
            }
            return writer.commit(cuts);
        } finally {
            left.forEach(part -> calls.end(part.node(), cut.export(), part.shard()));
        }
    }

    /**
     * Fetches one shard's part of the snapshot and writes it to the backup file. The part arrives in blocks of entries,
     * and the next blocks are requested while the current blocks are being written.
     */
    private ShardCut fetch(
            long export, Part part, List<Part> left, BackupWriter writer, DoubleConsumer progress, long deadlineNanos)
            throws ExportFailedException, InterruptedException {
        long next = 0;
        long entries = 0;
        long lastResponseNanos = nanoTime.getAsLong();
        CompletableFuture<Outcome<Fetched>> call = ask(export, part, next);
        while (true) {
            Outcome<Fetched> outcome = LeaderCalls.await(call);
            long nowNanos = nanoTime.getAsLong();
            Fetched fetched = outcome.value();
            if (fetched == null) {
                boolean silent = outcome.refusal() == null;
                if (!silent
                        || nowNanos - lastResponseNanos > silenceLimitNanos(lastResponseNanos)
                        || nowNanos - deadlineNanos >= 0) {
                    throw new ExportFailedException("shard " + part.shard() + ": " + outcome.problem());
                }
                pause.millis(Backoff.RESEND.firstMillis());
                call = ask(export, part, next);
                continue;
            }
            lastResponseNanos = nowNanos;
            long from = next;
            next += fetched.blocks().size();
            boolean last = fetched.complete() && next >= fetched.totalBlocks();
            if (!last) {
                if (nowNanos - deadlineNanos >= 0) {
                    throw new ExportFailedException("shard " + part.shard() + ": the transfer from node " + part.node()
                            + " did not finish in time; use a longer timeout");
                }
                if (next == from) {
                    // No new block is ready yet, because the leader is still writing the blocks to its temporary file.
                    pause.millis(Backoff.BUSY.firstMillis());
                }
                keepAlive(export, left, nowNanos);
                call = ask(export, part, next);
            }
            for (EntryBlock block : fetched.blocks()) {
                if (!block.isIntact()) {
                    throw new ExportFailedException("shard " + part.shard() + ": a block from node " + part.node()
                            + " does not match its checksum; that node's disk may be failing");
                }
                writer.add(part.shard(), block);
                block.forEachKey(count::add);
                entries += block.entries();
            }
            // The total size of this shard's data is known only after the leader has prepared all blocks. Until then,
            // report a progress of 0.
            progress.accept(last ? 1 : fetched.complete() ? (double) next / fetched.totalBlocks() : 0);
            if (last) {
                if (next != fetched.totalBlocks() || entries != fetched.totalEntries()) {
                    throw new ExportFailedException("shard " + part.shard() + ": node " + part.node() + " sent "
                            + entries + " entries instead of " + fetched.totalEntries());
                }
                return new ShardCut(
                        part.shard(),
                        part.standing().term(),
                        part.standing().index(),
                        part.standing().logTimeMillis(),
                        next,
                        entries);
            }
        }
    }

    private long silenceLimitNanos(long lastResponseNanos) {
        return Math.max(LEAST_SILENCE_NANOS, Math.min(MOST_SILENCE_NANOS, lastResponseNanos - startNanos));
    }

    private CompletableFuture<Outcome<Fetched>> ask(long export, Part part, long firstBlock) {
        return calls.ask(
                part.node(),
                RpcMethods.BACKUP_FETCH,
                new Request(export, part.shard(), firstBlock),
                CALL_NANOS,
                BackupProtocol::fetched);
    }

    /** Keeps the parts that have not been fetched yet from expiring. */
    private void keepAlive(long export, List<Part> left, long nowNanos) {
        if (nowNanos - keptAliveNanos > KEEP_ALIVE_NANOS) {
            keptAliveNanos = nowNanos;
            left.forEach(part -> calls.keepAlive(part.node(), export, part.shard()));
        }
    }
}
