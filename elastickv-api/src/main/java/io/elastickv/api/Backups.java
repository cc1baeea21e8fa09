package io.elastickv.api;

import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Exports the whole cluster to a single backup file, and restores backup files. Obtain an instance from
 * {@link ElastickvNode#backups()} of any node, even a node that stores no data. The backup file is on the machine of
 * the node that you use. All methods block. Implementations are thread-safe.
 *
 * <pre>{@code
 * Path file = Path.of("all.backup");
 * node.backups().exportTo(file, Duration.ofMinutes(10));
 *
 * // Later, in a new cluster:
 * node.backups().importFrom(file, ImportMode.INTO_EMPTY, Duration.ofMinutes(10));
 * }</pre>
 *
 * <p>A backup contains each key with its value and its expiry time. A backup does not contain the version numbers of
 * the keys, so restored keys get new, higher versions.
 *
 * <p>A file system error, such as a full disk, causes an {@link java.io.UncheckedIOException} whose message names the
 * file and suggests a remedy. A timeout that is not positive causes an {@link IllegalArgumentException}.
 */
public interface Backups {

    /**
     * The progress of an export or an import. The numbers start at zero in each stage. If a node fails and the export
     * has to start again, the numbers also return to zero.
     *
     * @param stage the work that is in progress
     * @param entries the number of entries that the stage has processed
     * @param fraction an estimate of the completed part of the stage, from 0 to 1
     */
    record Progress(Stage stage, long entries, double fraction) {

        /** The stages of exports and imports. */
        public enum Stage {
            /** An export is writing the file. */
            EXPORTING,
            /** An import is checking the file, and has not written any key yet. */
            VERIFYING,
            /** An import is writing keys to the cluster. */
            IMPORTING
        }
    }

    /**
     * Writes a consistent snapshot of the whole cluster to a new file. The snapshot is taken at one point in time
     * during the call. The snapshot contains every write that was acknowledged before that point and no write that
     * began later.
     *
     * <p>During the export, the cluster keeps serving reads, and pauses writes for only a few milliseconds. The backup
     * file gets its final name only after the file is complete and synced to disk.
     *
     * @param file the file to create; an existing file is never overwritten
     * @param timeout the maximum duration of the whole export
     * @return a description of the backup
     * @throws InvalidRequestException if the file already exists, or the path contains an unresolved placeholder
     * @throws UnavailableException if the export did not finish within the timeout. The cause is a shard whose leader
     *     was unreachable, or lost its leadership during the export. No file is created.
     */
    BackupInfo exportTo(Path file, Duration timeout);

    /**
     * Exports like {@link #exportTo(Path, Duration)}, and reports the progress. The default implementation reports
     * nothing.
     *
     * @param file the file to create; an existing file is never overwritten
     * @param timeout the maximum duration of the whole export
     * @param listener is called frequently on the calling thread, and should return quickly; an exception from the
     *     listener aborts the export
     * @return a description of the backup
     * @throws InvalidRequestException if the file already exists, or the path contains an unresolved placeholder
     * @throws UnavailableException if the export could not be completed within the timeout; no file is created
     */
    default BackupInfo exportTo(Path file, Duration timeout, Consumer<Progress> listener) {
        return exportTo(file, timeout);
    }

    /**
     * Restores the keys of a backup into the cluster. The cluster may have any number of nodes and shards. The whole
     * file is verified before any key is written. Keys that have expired since the backup are not restored.
     *
     * <p>The import is not atomic, so concurrent readers may see only some of the keys. If an import fails partway,
     * repeat the import with {@link ImportMode#OVER_EXISTING}. Importing a key twice is harmless.
     *
     * @param file the backup file
     * @param mode how to treat keys that already exist in the cluster
     * @param timeout the maximum duration of the whole import
     * @return the numbers of restored and expired keys
     * @throws InvalidRequestException if the import is rejected before anything is written. The reason is
     *     {@code INVALID_ARGUMENT} if the file does not exist. The reason is {@code DAMAGED} if the file is corrupt or
     *     is not a backup. The reason is {@code UNSUPPORTED} if a newer release wrote the file. The reason is
     *     {@code NOT_EMPTY} if {@code mode} requires an empty cluster but the cluster contains keys.
     * @throws UnavailableException if the cluster could not be reached; nothing was written
     * @throws OutcomeUnknownException if the import failed after some keys were written; the message states how many
     */
    ImportResult importFrom(Path file, ImportMode mode, Duration timeout);

    /**
     * Imports like {@link #importFrom(Path, ImportMode, Duration)}, and reports the progress. The default
     * implementation reports nothing.
     *
     * @param file the backup file
     * @param mode how to treat keys that already exist in the cluster
     * @param timeout the maximum duration of the whole import
     * @param listener is called frequently on the calling thread, and should return quickly; an exception from the
     *     listener aborts the import
     * @return the numbers of restored and expired keys
     * @throws InvalidRequestException if the file cannot be used, or if the cluster contains keys and {@code mode}
     *     requires an empty cluster; nothing was written
     * @throws UnavailableException if the cluster could not be reached; nothing was written
     * @throws OutcomeUnknownException if the import failed after some keys were written
     */
    default ImportResult importFrom(Path file, ImportMode mode, Duration timeout, Consumer<Progress> listener) {
        return importFrom(file, mode, timeout);
    }

    /**
     * Reads a backup file and verifies all of its contents. This method does not contact the cluster.
     *
     * @param file the backup file
     * @return a description of the backup
     * @throws InvalidRequestException if the file cannot be used. The reason is {@code INVALID_ARGUMENT} if the file
     *     does not exist. The reason is {@code DAMAGED} if the file is corrupt or is not a backup. The reason is
     *     {@code UNSUPPORTED} if a newer release wrote the file.
     */
    BackupInfo verify(Path file);

    /**
     * Passes a consistent snapshot of all keys with a given prefix to a visitor. Writes are paused for a few
     * milliseconds while the snapshot is taken.
     *
     * <p>This method writes the matching keys and their values to a temporary file, so the values do not have to fit in
     * the heap. All matching keys must fit in the heap together.
     *
     * <p>A scan of a small {@link DistributedMap} is cheap, because the scan reads only that map. Every other scan
     * reads the whole store, even if few keys match. A scan of the whole store also has to wait for replicas that are
     * saving their state to disk (writing a checkpoint).
     *
     * @param prefix the prefix of the keys to visit
     * @param timeout the maximum duration of the scan
     * @param visitor receives each key and its value
     * @throws UnavailableException if the snapshot could not be taken within the timeout
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default void scan(Bytes prefix, Duration timeout, BiConsumer<Bytes, Bytes> visitor) {
        throw new UnsupportedOperationException("scan");
    }
}
