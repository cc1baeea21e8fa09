package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a {@link SlotDigest}. Not thread-safe.
 *
 * <p>The records are sorted by key. A record has the length of the prefix that it shares with the previous key (1), the
 * length of the rest (1), that rest, and a varint with twice the value's length. An odd varint is followed by the
 * expiry time.
 */
final class DigestRecords {
    static final int MAX_KEY_BYTES = 255;

    private static final int HEADER_BYTES = 2;

    private byte[] data = {};
    private int size;

    // The result of the last search. "start" is the first record whose key is not smaller than the wanted key.
    private int start;
    private int sharedWithPrevious;
    private int sharedWithNext;

    int size() {
        return size;
    }

    int capacity() {
        return data.length;
    }

    /** Records a key's new entry, or its removal. Returns the old entry, or null if the key was absent. */
    @Nullable
    EntryInfo set(byte[] key, @Nullable EntryInfo entry) {
        if (!search(key)) {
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

    /** Works like {@link SlotDigest#append}. */
    void append(byte[] lastKey, byte[] key, EntryInfo entry) {
        start = size;
        sharedWithPrevious = Math.max(0, Arrays.mismatch(lastKey, key));
        insert(key, entry);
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
            target = Arrays.copyOf(data, newSize + newSize / 16 + 16);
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
