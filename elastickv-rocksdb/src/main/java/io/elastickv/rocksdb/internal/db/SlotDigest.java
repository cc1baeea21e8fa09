package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one slot with the length and the expiry time of their values, which is all that a plain write needs to
 * know about the old entry (ADR 0112). The digest holds the keys themselves, so its answers are exact. Thread-safe.
 *
 * <p>The records are sorted by key. A record has the length of the prefix that it shares with the previous key (1), the
 * length of the rest (1), that rest, and a varint with twice the value's length. An odd varint is followed by the
 * expiry time.
 */
public final class SlotDigest {
    /** The answer of a digest that has been dropped. */
    public static final EntryInfo UNKNOWN = new EntryInfo(0, 0, -1);

    /** A search reads the records one after another, so a larger digest would slow the writes to a busy slot. */
    static final int MAX_BYTES = 8 << 10;

    private static final int MAX_KEY_BYTES = 255;
    private static final int HEADER_BYTES = 2;
    private static final int OVERHEAD_BYTES = 112;

    private final SlotDigests owner;
    private byte[] data = {};
    private int size;

    // The result of the last search. "start" is the first record whose key is not smaller than the wanted key.
    private int start;
    private int sharedWithPrevious;
    private int sharedWithNext;

    SlotDigest(SlotDigests owner) {
        this.owner = owner;
        owner.count(OVERHEAD_BYTES);
    }

    public synchronized boolean isDropped() {
        return size < 0;
    }

    /**
     * Records a key's new entry, or its removal. Drops the digest if the entry does not fit.
     *
     * @return the old entry's metadata with the version 0, null if the key was absent, or {@link #UNKNOWN}
     */
    public synchronized @Nullable EntryInfo set(byte[] key, @Nullable EntryInfo entry) {
        if (isDropped()) {
            return UNKNOWN;
        } else if (!search(key)) {
            if (entry != null) {
                insert(key, entry);
            }
            return null;
        }

        int at = endOfKey(start);
        ByteReader in = ByteReader.from(ByteBuffer.wrap(data, at, size - at));
        long length = in.getVarint();
        EntryInfo old = new EntryInfo(0, length % 2 == 0 ? 0 : in.getVarint(), (int) (length / 2));
        if (entry == null) {
            remove(key);
        } else if (entry.valueLength() != old.valueLength() || entry.expiresAtMillis() != old.expiresAtMillis()) {
            replace(at, endOfRecord(start), ByteWriter.encode(out -> putInfo(out, entry)));
        }
        return old;
    }

    /** Adds an entry without a search. {@code lastKey} is the greatest key so far, or empty, and is below the key. */
    public synchronized void append(byte[] lastKey, byte[] key, EntryInfo entry) {
        if (!isDropped()) {
            start = size;
            sharedWithPrevious = Math.max(0, Arrays.mismatch(lastKey, key));
            insert(key, entry);
        }
    }

    /** Releases the memory. The digest then answers nothing. */
    public synchronized void drop() {
        if (!isDropped()) {
            owner.dropped(this, OVERHEAD_BYTES + data.length);
            data = new byte[0];
            size = -1;
        }
    }

    private boolean search(byte[] key) {
        sharedWithPrevious = 0;
        for (start = 0; start < size; start = endOfRecord(start)) {
            int shared = shared(start);
            if (shared < sharedWithPrevious) {
                sharedWithNext = shared;
                return false;
            } else if (shared == sharedWithPrevious) {
                int from = start + HEADER_BYTES;
                int to = endOfKey(start);
                int mismatch = Arrays.mismatch(data, from, to, key, shared, key.length);
                if (mismatch < 0) {
                    return true;
                } else if (Arrays.compareUnsigned(data, from + mismatch, to, key, shared + mismatch, key.length) > 0) {
                    sharedWithNext = shared + mismatch;
                    return false;
                }
                sharedWithPrevious += mismatch;
            }
        }
        return false;
    }

    /** Adds a record. The next record may share more with the new key, and then loses a part of its rest. */
    private void insert(byte[] key, EntryInfo entry) {
        if (key.length > MAX_KEY_BYTES) {
            drop();
            return;
        }
        boolean last = start == size;
        int cut = last ? 0 : sharedWithNext - shared(start);
        replace(start, last ? start : start + HEADER_BYTES + cut, ByteWriter.encode(out -> {
            out.putByte(sharedWithPrevious).putByte(key.length - sharedWithPrevious);
            putInfo(out.putRaw(Arrays.copyOfRange(key, sharedWithPrevious, key.length)), entry);
            if (!last) {
                out.putByte(sharedWithNext).putByte(restLength(start) - cut);
            }
        }));
    }

    /** Removes a record. The next record takes over the bytes that it shared only with the removed key. */
    private void remove(byte[] key) {
        int next = endOfRecord(start);
        if (next == size) {
            replace(start, next, new byte[0]);
            return;
        }
        int shared = Math.min(shared(start), shared(next));
        byte[] inherited = Arrays.copyOfRange(key, shared, shared(next));
        replace(
                start,
                next + HEADER_BYTES,
                ByteWriter.encode(out -> out.putByte(shared)
                        .putByte(inherited.length + restLength(next))
                        .putRaw(inherited)));
    }

    private static void putInfo(ByteWriter out, EntryInfo entry) {
        boolean expires = entry.expiresAtMillis() != 0;
        out.putVarint(2L * entry.valueLength() + (expires ? 1 : 0));
        if (expires) {
            out.putVarint(entry.expiresAtMillis());
        }
    }

    private void replace(int from, int to, byte[] bytes) {
        int newSize = size - (to - from) + bytes.length;
        byte[] target = data;
        if (newSize > data.length || newSize + 64 < data.length / 2) {
            int capacity = newSize + newSize / 16 + 16;
            if (newSize > MAX_BYTES || (capacity > data.length && owner.isExceeded())) {
                drop();
                return;
            }
            target = Arrays.copyOf(data, capacity);
            owner.count(capacity - data.length);
        }
        if (from + bytes.length != to || target.length != data.length) {
            System.arraycopy(data, to, target, from + bytes.length, size - to);
        }
        System.arraycopy(bytes, 0, target, from, bytes.length);
        data = target;
        size = newSize;
    }

    private int shared(int record) {
        return data[record] & 0xff;
    }

    private int restLength(int record) {
        return data[record + 1] & 0xff;
    }

    private int endOfKey(int record) {
        return record + HEADER_BYTES + restLength(record);
    }

    private int endOfRecord(int record) {
        int at = endOfKey(record);
        return (data[at] & 1) == 0 ? endOfVarint(at) : endOfVarint(endOfVarint(at));
    }

    private int endOfVarint(int from) {
        int at = from;
        while (data[at] < 0) {
            at++;
        }
        return at + 1;
    }
}
