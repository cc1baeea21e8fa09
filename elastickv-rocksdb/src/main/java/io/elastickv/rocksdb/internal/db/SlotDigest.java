package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.SoftReference;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one slot with the length and the expiry time of their values, which is all that a plain write needs to
 * know about the old entry (ADR 0112). The digest holds the keys themselves, so its answers are exact. Thread-safe.
 *
 * <p>The reference to the records is soft, because the application can need the heap faster than the budget reacts.
 */
public final class SlotDigest extends SoftReference<DigestRecords> {
    /** The answer of a digest that has been dropped. */
    public static final EntryInfo UNKNOWN = new EntryInfo(0, 0, -1);

    /** A search reads the records one after another, so a larger digest would slow the writes to a busy slot. */
    static final int MAX_BYTES = 8 << 10;

    private static final int OVERHEAD_BYTES = 152;

    private final SlotDigests owner;

    /** The bytes in the owner's account, or 0 once the digest has been dropped. */
    private int countedBytes = OVERHEAD_BYTES;

    SlotDigest(SlotDigests owner, ReferenceQueue<DigestRecords> collected) {
        super(new DigestRecords(), collected);
        this.owner = owner;
        owner.count(OVERHEAD_BYTES);
    }

    public boolean isDropped() {
        return refersTo(null);
    }

    /**
     * Records a key's new entry, or its removal. Drops the digest if the entry does not fit.
     *
     * @return the old entry's metadata with the version 0, null if the key was absent, or {@link #UNKNOWN}
     */
    public synchronized @Nullable EntryInfo set(byte[] key, @Nullable EntryInfo entry) {
        DigestRecords records = get();
        if (records == null || (entry != null && key.length > DigestRecords.MAX_KEY_BYTES)) {
            drop();
            return records == null ? UNKNOWN : null;
        }
        EntryInfo old = records.set(key, entry);
        countOrDrop(records);
        return old;
    }

    /** Adds an entry without a search. {@code lastKey} is the greatest key so far, or empty, and is below the key. */
    public synchronized void append(byte[] lastKey, byte[] key, EntryInfo entry) {
        DigestRecords records = get();
        if (records == null || key.length > DigestRecords.MAX_KEY_BYTES) {
            drop();
        } else {
            records.append(lastKey, key, entry);
            countOrDrop(records);
        }
    }

    private void countOrDrop(DigestRecords records) {
        int growth = OVERHEAD_BYTES + records.capacity() - countedBytes;
        if (records.size() > MAX_BYTES || (growth > 0 && owner.isExceeded())) {
            drop();
        } else if (growth != 0) {
            countedBytes += growth;
            owner.count(growth);
        }
    }

    /** Releases the memory. The digest then answers nothing. */
    public synchronized void drop() {
        clear();
        if (countedBytes > 0) {
            owner.dropped(this, countedBytes);
            countedBytes = 0;
        }
    }
}
