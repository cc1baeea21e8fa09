package io.elastickv.embedded.internal.backup;

import io.elastickv.api.BackupInfo;
import io.elastickv.embedded.internal.common.ReservedKeys;

/**
 * Counts the application's entries among the entries of a backup file. The file also contains system entries, such as
 * the records of locks and transactions, which an import does not restore. Not thread-safe.
 */
final class EntryCount {
    private long entries;
    private boolean hasIntents;

    /** Counts the entry with the given key. */
    void add(byte[] key) {
        if (!ReservedKeys.isSystem(key)) {
            entries++;
        } else if (ReservedKeys.kindOf(key) == ReservedKeys.INTENT) {
            hasIntents = true;
        }
    }

    long entries() {
        return entries;
    }

    /**
     * Returns whether {@link #entries} is exactly the number of entries that restoring the backup would create. The
     * result is false if the backup was taken in the middle of a transaction's commit, because the pending writes may
     * still add or delete keys. Use {@link BackupContents#info} to get the exact number in that case.
     */
    boolean isExact() {
        return !hasIntents;
    }

    /** Returns a copy of {@code file} that has the counted number of entries. */
    BackupInfo applyTo(BackupInfo file) {
        return new BackupInfo(file.clusterId(), file.takenAt(), file.shards(), entries, file.bytes());
    }
}
