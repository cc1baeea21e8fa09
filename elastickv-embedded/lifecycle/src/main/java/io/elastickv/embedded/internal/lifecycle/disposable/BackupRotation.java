package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Backup;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.Export;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.disposable.PendingSave.Kind;
import io.elastickv.embedded.internal.meeting.VerifiedUpload;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes and loads the backups of clusters below version 5, and deletes the streams that are no longer needed. The
 * record names a stream before the stream is written, so a stream that the record does not name can always be deleted.
 * Thread-safe.
 */
final class BackupRotation {

    private static final Logger LOG = LoggerFactory.getLogger(BackupRotation.class);
    private static final String PREFIX = Kind.BACKUP.prefix;
    private static final Duration EXPORT_TIMEOUT = Duration.ofHours(1);

    /** The longest wait before the first backup of a cluster, and before another attempt after a failure. */
    private static final Duration SOON = Duration.ofMinutes(1);

    private final LifecycleContext context;
    private final RecordStore records;
    private final long soonNanos;
    private volatile boolean writing;

    /** Whether the record has asked for a backup that this node has not completed yet. */
    private volatile boolean owed;

    private volatile long notBeforeNanos;

    BackupRotation(LifecycleContext context, RecordStore records) {
        this.context = context;
        this.records = records;
        this.soonNanos =
                Math.min(SOON.toNanos(), context.settings().backupInterval().toNanos());
        this.notBeforeNanos = context.nanos();
    }

    /** Starts a scheduled backup if one is due and this node leads the catalog. Does not block. */
    void step(ClusterRecord record, NodeView view, long servingNanos) {
        if (writing
                || !view.leadsCatalog()
                || !view.hasMajorities()
                || view.draining().contains(context.name())
                || !isDue(record, servingNanos)) {
            return;
        }
        owed |= record.isBackupDue();
        writing = true;
        context.jobs().execute(() -> {
            try {
                writeScheduled(view.cluster());
                owed = false;
            } catch (IOException | RuntimeException | Error e) {
                if (!context.node().hasEnded()) {
                    LOG.warn(
                            "node {} could not write a backup, and tries again soon: {}", context.name(), e.toString());
                }
            } finally {
                notBeforeNanos = context.nanos() + soonNanos;
                writing = false;
            }
        });
    }

    private boolean isDue(ClusterRecord record, long servingNanos) {
        if (record.isBackupDue() && !record.isSealed()) {
            return true;
        }
        if (context.nanos() - notBeforeNanos < 0) {
            return false;
        }
        if (owed || record.backups.isEmpty()) {
            return owed || servingNanos >= soonNanos;
        }
        long takenMillis = record.backups.get(record.backups.size() - 1).takenMillis();
        // A backup from the future stems from a wrong clock, and must not postpone the next backup indefinitely.
        return Math.abs(context.wallMillis().getAsLong() - takenMillis)
                >= context.settings().backupInterval().toMillis();
    }

    private void writeScheduled(String cluster) throws IOException {
        long beganNanos = context.nanos();
        String name = reserve(cluster, false);
        deleteUnused();
        try (Export export = context.node().export(EXPORT_TIMEOUT)) {
            upload(name, export);
            warnIfSlow(Duration.ofNanos(context.nanos() - beganNanos), export.length());
            commit(cluster, new Backup(name, export.takenMillis()), record -> {});
        }
        deleteUnused();
    }

    private void warnIfSlow(Duration taken, long bytes) {
        Duration limit = context.settings().handOverTimeout();
        if (context.settings().disposable() && taken.multipliedBy(2).compareTo(limit) > 0) {
            LOG.warn(
                    "node {}: writing the backup of {} MB took {} s, and a stop of all instances has only {} s for the"
                            + " final backup. Raise handOverTimeout and the platform's grace period",
                    context.name(),
                    bytes / 1_000_000,
                    taken.toSeconds(),
                    limit.toSeconds());
        }
    }

    /**
     * Writes the backup of a cluster that accepts no more writes, and marks the cluster as stopped.
     *
     * @param sealed the instances that will never serve again
     */
    void writeFinal(String cluster, Collection<String> sealed, Duration timeout) throws IOException {
        String name = reserve(cluster, true);
        try (Export export = context.node().export(timeout)) {
            upload(name, export);
            commit(
                    cluster,
                    new Backup(name, export.takenMillis()),
                    record -> RecordMachine.end(record, cluster, PendingSave.NONE, sealed));
            LOG.info(
                    "node {} has written the final backup of {} bytes, from which the next instance continues",
                    context.name(),
                    export.length());
        }
    }

    /** Records the name of a new stream, which makes any unfinished upload void. */
    private String reserve(String cluster, boolean isFinal) throws IOException {
        AtomicReference<PendingSave> wanted = new AtomicReference<>();
        ClusterRecord reserved = records.update(record -> {
            PendingSave next = new PendingSave(
                    Kind.BACKUP, (record.revision + 1) + "-" + context.id().substring(0, 8), isFinal);
            wanted.set(next);
            if (record.isRunning(cluster) && (isFinal || !record.isSealed())) {
                record.pending = next;
            }
        });
        if (!reserved.pending.equals(wanted.get())) {
            throw new IOException("the cluster is stopping or has ended");
        }
        return reserved.pending.text();
    }

    /** Writes a stream, and reads it back. */
    private void upload(String name, Export export) throws IOException {
        try (InputStream data = export.open()) {
            VerifiedUpload.write(records.place(), name, data, export.length());
        }
    }

    private void commit(String cluster, Backup backup, Consumer<ClusterRecord> also) throws IOException {
        ClusterRecord committed = records.update(record -> {
            if (record.isRunning(cluster) && record.pending.text().equals(backup.name()) && !record.allowsLog()) {
                record.pending = PendingSave.NONE;
                record.backups.add(backup);
                while (record.backups.size() > context.settings().retainedBackups()) {
                    record.backups.remove(0);
                }
                also.accept(record);
            }
        });
        if (!committed.backups.contains(backup)) {
            throw new IOException("another node has begun a newer backup");
        }
    }

    /** Deletes the streams that the record does not name. */
    void deleteUnused() throws IOException {
        // List the streams first. A stream that is missing from the later record can never be named again.
        Set<String> unused = new TreeSet<>(records.place().streams());
        ClusterRecord record = records.read();
        unused.remove(record.pending.text());
        record.backups.forEach(backup -> unused.remove(backup.name()));
        for (String name : unused) {
            if (name.startsWith(PREFIX)) {
                records.place().deleteStream(name);
            }
        }
    }

    /** Loads the newest readable backup. Returns false if that would lose writes without an accepted loss. */
    boolean loadNewest(ClusterRecord record) throws IOException {
        for (int i = record.backups.size() - 1; i >= 0; i--) {
            Backup backup = record.backups.get(i);
            if (load(backup)) {
                LOG.info("node {} restores {}", context.name(), backup.describe());
                return true;
            }
            LOG.warn("node {}: the backup {} is missing or damaged", context.name(), backup.name());
            if (record.complete) {
                return false;
            }
        }
        return true;
    }

    private boolean load(Backup backup) throws IOException {
        if (!records.place().streams().contains(backup.name())) {
            return false;
        }
        try (InputStream data = records.place().readStream(backup.name())) {
            return context.node().load(data);
        } catch (NoSuchFileException e) {
            return false;
        }
    }
}
