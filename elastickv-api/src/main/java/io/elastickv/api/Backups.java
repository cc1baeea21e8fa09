package io.elastickv.api;

import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Exports the whole cluster to a single backup file and restores such files. Obtain an instance from
 * {@link ElastickvNode#backups()} of any node, including a storage-less node. The file is on that node's machine. All
 * methods block. Implementations are thread-safe.
 *
 * <pre>{@code
 * Path file = Path.of("all.backup");
 * node.backups().exportTo(file, Duration.ofMinutes(10));
 *
 * // Later, in a new cluster:
 * node.backups().importFrom(file, ImportMode.INTO_EMPTY, Duration.ofMinutes(10));
 * }</pre>
 *
 * <p>A backup contains the keys, their values and their expiry times. Versions are not saved; restored keys get new
 * versions.
 *
 * <p>A file system error, such as a full disk, causes an {@link java.io.UncheckedIOException} whose message names the
 * file and suggests a remedy. A timeout that is not positive causes an {@link IllegalArgumentException}.
 */
public interface Backups {

    /**
     * The progress of an export or an import. The numbers start at zero in each stage, and also when an export has to
     * start again because a node failed.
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
     * <p>Reads continue during the export, and writes are paused for a few milliseconds. The file appears under its
     * final name only when it is complete and synced to disk.
     *
     * @param file the file to create; an existing file is never overwritten
     * @param timeout the maximum duration of the whole export
     * @return a description of the backup
     * @throws InvalidRequestException if the file already exists
     * @throws UnavailableException if the shards' leaders could not be reached, or did not remain leaders long enough,
     *     within the timeout; no file is created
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
     * @throws InvalidRequestException if the file already exists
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
     * @throws InvalidRequestException if the file does not exist (reason {@code INVALID_ARGUMENT}), is corrupt or not a
     *     backup ({@code DAMAGED}), or was written by a newer release ({@code UNSUPPORTED}), or if the cluster contains
     *     keys and {@code mode} requires an empty cluster ({@code NOT_EMPTY}); nothing was written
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
     * @throws InvalidRequestException if the file does not exist (reason {@code INVALID_ARGUMENT}), is corrupt or not a
     *     backup ({@code DAMAGED}), or was written by a newer release ({@code UNSUPPORTED})
     */
    BackupInfo verify(Path file);

    /**
     * Passes a consistent snapshot of all keys with a given prefix to a visitor. Writes are paused for a few
     * milliseconds while the snapshot is taken.
     *
     * <p>This method writes the keys that have the prefix, together with their values, to a temporary file. The keys
     * alone must also fit in the heap.
     *
     * <p>If the keys belong to a small {@link DistributedMap}, only that map is read. Otherwise, this method reads the
     * whole store, and first waits for any replica that is writing a checkpoint (a copy of its state on disk).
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
