package io.elastickv.embedded.internal.backup.file;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.Arrays;

/**
 * Counts the application's entries among the entries of a backup file. The file also contains system entries, such as
 * the records of locks and transactions, which an import does not restore. Not thread-safe.
 */
public final class EntryCount {
    private long entries;
    private boolean hasIntents;
    private boolean hasHiddenEntries;

    /**
     * Returns whether a key is an ordinary key, a key of one of the Redis databases 1 to 15, or an entry of a queue.
     */
    public static boolean isOfApplication(byte[] key) {
        return !ReservedKeys.isSystem(key) || holdsApplicationData(ReservedKeys.kindOf(key));
    }

    /** Returns whether each key of a hidden space stands for something that the application has stored. */
    public static boolean holdsApplicationData(byte space) {
        return HiddenKeys.isDatabase(space) || space == HiddenKeys.QUEUE;
    }

    /**
     * Returns whether an import needs the entry with the given key. The messages of topics are not restored, because
     * subscribers would receive the messages again. The marks of evictable keys are not restored, because a mark is
     * valid only for the write that created the mark. The eviction policy is not restored, because an import must not
     * make a cluster delete keys.
     */
    static boolean isRestored(byte[] key) {
        byte space = HiddenKeys.spaceOf(key);
        return !ReservedKeys.isServiceState(key)
                && space != HiddenKeys.MESSAGE
                && space != HiddenKeys.IMPORT
                && space != HiddenKeys.MEMBERS
                && space != HiddenKeys.MARK
                && !(space == HiddenKeys.SETTING && Arrays.equals(key, UnsafeBytes.array(HiddenKeys.evictionPolicy())));
    }

    /** Returns whether an import would write hidden entries. */
    boolean hasHiddenEntries() {
        return hasHiddenEntries;
    }

    /** Counts the entry with the given key. */
    public void add(byte[] key) {
        if (isOfApplication(key)) {
            entries++;
        } else if (ReservedKeys.kindOf(key) == ReservedKeys.INTENT) {
            hasIntents = true;
        }
        hasHiddenEntries |= HiddenKeys.isHidden(key) && isRestored(key);
    }

    public long entries() {
        return entries;
    }

    /**
     * Returns whether {@link #entries} is exactly the number of entries that restoring the backup would create. The
     * result is false if the backup was taken in the middle of a transaction's commit, because the pending writes may
     * still add or delete keys. Use {@link BackupContents#info} to get the exact number in that case.
     */
    public boolean isExact() {
        return !hasIntents;
    }

    /** Returns a copy of {@code file} that has the counted number of entries. */
    public BackupInfo applyTo(BackupInfo file) {
        return new BackupInfo(file.clusterId(), file.takenAt(), file.shards(), entries, file.bytes());
    }
}
