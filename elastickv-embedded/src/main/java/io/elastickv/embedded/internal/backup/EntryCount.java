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
     * Returns whether the count equals the number of entries that an import restores. The two numbers can differ if the
     * backup contains an unfinished transaction, which may add or delete keys. Only {@link BackupContents#info} knows
     * the exact number in that case.
     */
    boolean isExact() {
        return !hasIntents;
    }

    /** Returns a copy of {@code file} that has the counted number of entries. */
    BackupInfo applyTo(BackupInfo file) {
        return new BackupInfo(file.clusterId(), file.takenAt(), file.shards(), entries, file.bytes());
    }
}
