package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.codec.Varints;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.engine.Page;
import java.util.Arrays;
import java.util.List;

/**
 * Reads and modifies the sorted keys in one index page. An instance works on a copy of the page and serves one
 * operation on one thread.
 *
 * <p>The keys in a page are prefix-compressed. Each key is stored as a record of three fields:
 *
 * <ul>
 *   <li>the length of the prefix that the key shares with the previous key, as a variable-length integer;
 *   <li>the length of the remaining suffix, as a variable-length integer;
 *   <li>the suffix.
 * </ul>
 *
 * <p>The keys of one map or one partition have long common prefixes, so most records are only a few bytes long.
 */
final class KeyPage {

    /** Two lengths of up to three bytes each. */
    private static final int MAX_HEADER_BYTES = 6;

    private static final int BUFFER_BYTES = 12 << 10;
    private static final ThreadLocal<byte[]> BUFFER = ThreadLocal.withInitial(() -> new byte[BUFFER_BYTES]);

    private final Page page;
    private final byte[] bytes;
    private final int length;

    // The current record, which readRecord() has parsed.
    private int start;
    private int shared;
    private int suffix;
    private int end;

    // The results of seek().
    private int index;
    private int commonWithPrevious;
    private int commonWithCurrent;

    private KeyPage(Page page, int extraBytes) {
        this.page = page;
        this.length = page.length();
        this.bytes = buffer(length + extraBytes);
        page.copyTo(bytes);
    }

    private static byte[] buffer(int size) {
        return size <= BUFFER_BYTES ? BUFFER.get() : new byte[size];
    }

    /** Returns the position of a key, or {@code -(insertion point) - 1} like {@link Arrays#binarySearch}. */
    static int find(Page page, byte[] key) {
        KeyPage keys = new KeyPage(page, 0);
        return keys.seek(key) ? keys.index : -keys.index - 1;
    }

    /** Inserts a key and returns true, or returns false if the page already contains the key. */
    static boolean add(Page page, byte[] key) {
        KeyPage keys = new KeyPage(page, key.length + 2 * MAX_HEADER_BYTES);
        if (keys.seek(key)) {
            return false;
        }
        keys.insertBeforeCurrent(key);
        return true;
    }

    /** Removes a key and returns true, or returns false if the page does not contain the key. */
    static boolean remove(Page page, byte[] key) {
        KeyPage keys = new KeyPage(page, MAX_HEADER_BYTES);
        if (!keys.seek(key)) {
            return false;
        }
        keys.removeCurrent(key);
        return true;
    }

    /** Appends the keys at the positions from {@code from} up to but excluding {@code to} to a list. */
    static void read(Page page, int from, int to, List<byte[]> into) {
        KeyPage keys = new KeyPage(page, 0);
        byte[] key = new byte[64];
        for (int i = 0; i < to; i++) {
            keys.readRecord(keys.end);
            int suffixLength = keys.end - keys.suffix;
            int keyLength = keys.shared + suffixLength;
            if (keyLength > key.length) {
                key = Arrays.copyOf(key, 2 * keyLength);
            }
            System.arraycopy(keys.bytes, keys.suffix, key, keys.shared, suffixLength);
            if (i >= from) {
                into.add(Arrays.copyOf(key, keyLength));
            }
        }
    }

    /**
     * Appends the page's keys in an interval to a list, until the list has {@code limit} elements.
     *
     * @return whether the following page may contribute further keys
     */
    static boolean read(Page page, KeyInterval interval, int limit, List<byte[]> into) {
        KeyPage keys = new KeyPage(page, 0);
        keys.seek(interval.from());
        // A record omits the prefix that its key shares with the previous key. For the first record, the previous key
        // is unknown, because seek() skipped it without decoding it. Take the prefix from interval.from() instead,
        // which sorts between the two keys and so has the same prefix. For example, anything between "abc" and "abx"
        // starts with "ab".
        byte[] previous = interval.from();
        byte[] to = interval.to();
        for (int at = keys.start; at < keys.length; at = keys.end) {
            keys.readRecord(at);
            byte[] key = Arrays.copyOf(previous, keys.shared + keys.end - keys.suffix);
            System.arraycopy(keys.bytes, keys.suffix, key, keys.shared, keys.end - keys.suffix);
            if (to != null && Arrays.compareUnsigned(key, to) >= 0) {
                return false;
            }
            into.add(key);
            if (into.size() == limit) {
                return false;
            }
            previous = key;
        }
        return true;
    }

    /** Replaces the contents of a page. The keys must be sorted and distinct. */
    static void write(Page page, List<byte[]> keys) {
        int size = 0;
        for (int i = 0; i < keys.size(); i++) {
            size += MAX_HEADER_BYTES + keys.get(i).length - sharedWithPrevious(keys, i);
        }
        byte[] bytes = buffer(size);
        int at = 0;
        for (int i = 0; i < keys.size(); i++) {
            at = putRecord(bytes, at, keys.get(i), sharedWithPrevious(keys, i));
        }
        page.set(bytes, 0, at);
    }

    private static int sharedWithPrevious(List<byte[]> keys, int i) {
        return i == 0 ? 0 : Arrays.mismatch(keys.get(i - 1), keys.get(i));
    }

    /**
     * Moves to the first record that is not less than {@code key}, or to the end of the page. Returns whether that
     * record equals the key.
     */
    private boolean seek(byte[] key) {
        int matched = 0;
        for (index = 0; end < length; index++) {
            readRecord(end);
            // The keys are sorted, so a record can often be judged by its "shared" count alone. Suppose that the search
            // for "abd" has just passed "abb", so "matched" is 2. A record that shares more than 2 bytes with "abb",
            // such as "abbx", is still too small. A record that shares fewer, such as "ac", is already too large. Bytes
            // must be compared only if shared == matched.
            if (shared > matched) {
                continue;
            }
            int common = shared;
            int at = suffix;
            if (shared == matched) {
                while (at < end && common < key.length && bytes[at] == key[common]) {
                    at++;
                    common++;
                }
                if (common < key.length && (at == end || (bytes[at] & 0xff) < (key[common] & 0xff))) {
                    matched = common;
                    continue;
                }
            }
            commonWithPrevious = matched;
            commonWithCurrent = common;
            return at == end && common == key.length;
        }
        commonWithPrevious = matched;
        start = length;
        return false;
    }

    private void insertBeforeCurrent(byte[] key) {
        int insertedEnd = start
                + headerBytes(commonWithPrevious, key.length - commonWithPrevious)
                + key.length
                - commonWithPrevious;
        int newLength = insertedEnd;
        if (start < length) {
            // The current record will follow the inserted key. The record may share a longer prefix with the inserted
            // key than with its old predecessor.
            int keptSuffix = suffix + commonWithCurrent - shared;
            int target = insertedEnd + headerBytes(commonWithCurrent, end - keptSuffix);
            System.arraycopy(bytes, keptSuffix, bytes, target, length - keptSuffix);
            putHeader(bytes, insertedEnd, commonWithCurrent, end - keptSuffix);
            newLength = target + length - keptSuffix;
        }
        putRecord(bytes, start, key, commonWithPrevious);
        page.set(bytes, start, newLength);
    }

    private void removeCurrent(byte[] key) {
        int removedStart = start;
        int removedShared = shared;
        if (end == length) {
            page.set(bytes, removedStart, removedStart);
            return;
        }
        // The next record may rely on the removed key for its prefix, and must then store more bytes itself. For
        // example, take the keys "a", "abc" and "abd". The record of "abd" stores only "d". After "abc" is removed, it
        // must store "bd".
        readRecord(end);
        int newShared = Math.min(shared, removedShared);
        int inherited = shared - newShared;
        int suffixLength = inherited + end - suffix;
        int target = removedStart + headerBytes(newShared, suffixLength) + inherited;
        System.arraycopy(bytes, suffix, bytes, target, length - suffix);
        System.arraycopy(key, newShared, bytes, putHeader(bytes, removedStart, newShared, suffixLength), inherited);
        page.set(bytes, removedStart, target + length - suffix);
    }

    private void readRecord(int at) {
        start = at;
        int first = bytes[at];
        int second = bytes[at + 1];
        if ((first | second) >= 0) {
            shared = first;
            suffix = at + 2;
            end = suffix + second;
            return;
        }
        suffix = at;
        shared = readLength();
        int suffixLength = readLength();
        end = suffix + suffixLength;
    }

    /** Reads a variable-length integer at {@link #suffix}, and moves that field past the integer. */
    private int readLength() {
        int value = (int) Varints.get(bytes, suffix);
        suffix = Varints.end(bytes, suffix);
        return value;
    }

    private static int putRecord(byte[] bytes, int at, byte[] key, int shared) {
        int suffixStart = putHeader(bytes, at, shared, key.length - shared);
        System.arraycopy(key, shared, bytes, suffixStart, key.length - shared);
        return suffixStart + key.length - shared;
    }

    private static int putHeader(byte[] bytes, int at, int shared, int suffixLength) {
        return Varints.put(bytes, Varints.put(bytes, at, shared), suffixLength);
    }

    private static int headerBytes(int shared, int suffixLength) {
        return Varints.sizeOf(shared) + Varints.sizeOf(suffixLength);
    }
}
