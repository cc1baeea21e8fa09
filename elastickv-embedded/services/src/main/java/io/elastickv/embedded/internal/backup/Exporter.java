package io.elastickv.embedded.internal.backup;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.Backups.Progress;
import io.elastickv.api.Bytes;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.backup.CutTaker.Cut;
import io.elastickv.embedded.internal.backup.file.BackupContents;
import io.elastickv.embedded.internal.backup.file.BackupWriter;
import io.elastickv.embedded.internal.backup.file.EntryBlock;
import io.elastickv.embedded.internal.backup.file.EntryCount;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.routing.ShardRoute;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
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

    /** Uses a cut, and releases the cut unless the result needs it. */
    private interface Attempt<T> {
        T with(Cut cut) throws ExportFailedException, InterruptedException;
    }

    private final LeaderCalls calls;
    private final NodeFiles files;
    private final LongSupplier wallMillis;
    private final Consumer<Progress> listener;

    /** Creates an exporter for a single export, whose progress goes to {@code listener}. */
    Exporter(LeaderCalls calls, NodeFiles files, LongSupplier wallMillis, Consumer<Progress> listener) {
        this.calls = calls;
        this.files = files;
        this.wallMillis = wallMillis;
        this.listener = listener;
    }

    /** See {@link io.elastickv.api.Backups#exportTo}. */
    BackupInfo export(
            Path target, Bytes prefix, String clusterId, Supplier<List<ShardRoute>> shards, long deadlineNanos) {
        BackupWriter.checkAbsent(files, target);
        return retrying("export to " + target, prefix, shards, deadlineNanos, cut -> {
            EntryCount count = new EntryCount();
            BackupInfo written = write(cut, target, clusterId, count, deadlineNanos);
            // If the export caught a transaction in mid-commit, an exact entry count requires reading the whole
            // exported file. That is worthwhile only for a real backup. An export with a key prefix merely
            // fills a temporary file for a scan, so an approximate count will do.
            return count.isExact() || prefix.length() > 0
                    ? count.applyTo(written)
                    : new BackupContents(files, target).info();
        });
    }

    /** See {@link BackupService#stream}. */
    StreamedBackup stream(String clusterId, Supplier<List<ShardRoute>> shards, long deadlineNanos) {
        long timeoutNanos = deadlineNanos - calls.nanoTime();
        return retrying(
                "backup",
                Bytes.empty(),
                shards,
                deadlineNanos,
                cut -> StreamedBackup.measure(
                        clusterId,
                        wallMillis.getAsLong(),
                        new CutReader(calls, cut, deadlineNanos),
                        () -> new CutReader(calls, cut, calls.nanoTime() + timeoutNanos)));
    }

    private <T> T retrying(
            String name, Bytes prefix, Supplier<List<ShardRoute>> shards, long deadlineNanos, Attempt<T> work) {
        String problem = "the timeout expired before the export could start";
        long startMillis = wallMillis.getAsLong();
        try {
            for (int attempt = 1; attempt <= ATTEMPTS && calls.nanoTime() - deadlineNanos < 0; attempt++) {
                long cutNanos = Math.min(CUT_NANOS, deadlineNanos - calls.nanoTime());
                Cut cut = new CutTaker(calls, shards, prefix, startMillis)
                        .take(calls.nanoTime() + cutNanos, deadlineNanos);
                try {
                    return work.with(cut);
                } catch (ExportFailedException e) {
                    problem = String.valueOf(e.getMessage());
                    LOG.info("{}, attempt {} of {}: {}", name, attempt, ATTEMPTS, problem);
                }
            }
        } catch (ExportFailedException e) {
            problem = String.valueOf(e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            problem = "the thread was interrupted";
        }
        throw new UnavailableException(name + ": " + problem);
    }

    private BackupInfo write(Cut cut, Path target, String clusterId, EntryCount count, long deadlineNanos)
            throws ExportFailedException, InterruptedException {
        CutReader reader = new CutReader(calls, cut, deadlineNanos);
        try (BackupWriter writer = BackupWriter.create(
                files, target, clusterId, wallMillis.getAsLong(), cut.parts().size())) {
            while (reader.hasNext()) {
                CutReader.Batch batch = reader.next();
                for (EntryBlock block : batch.blocks()) {
                    writer.add(batch.part().shard(), block);
                    block.forEachKey(count::add);
                }
                listener.accept(new Progress(Progress.Stage.EXPORTING, count.entries(), batch.progress()));
                if (batch.last()) {
                    reader.release(batch.part());
                }
            }
            return writer.commit(reader.finished());
        } finally {
            reader.releaseAll();
        }
    }
}
