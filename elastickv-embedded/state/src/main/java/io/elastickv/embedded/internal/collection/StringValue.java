package io.elastickv.embedded.internal.collection;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.shared.CallMemory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes parts of a string. A string is normally stored as one value, so each change rewrites the whole
 * string. A <em>paged</em> string is instead stored as a collection of the type {@link ValueType#PAGED_STRING}, in
 * which reading or changing a few bytes costs O(log n).
 *
 * <p>The metadata of a paged string is the string's length. The tree maps the index of each chunk of 2 KiB to the
 * chunk's bytes. A chunk that is missing from the tree consists of zeros.
 */
public final class StringValue {
    private static final int CHUNK_BYTES = 2048;

    /** A string of at most this length is never converted to a paged string. */
    private static final int MAX_SHORT_BYTES = 4096;

    /** The pages of a string of more than this length could exceed the size limit of the converting transaction. */
    private static final int MAX_CONVERTED_BYTES = Limits.MAX_BATCH_BYTES / 8 * 7;

    private static final byte[] ZEROS = new byte[CHUNK_BYTES];

    private final Keyspace keyspace;
    private final Bytes key;
    private @Nullable StoredCollection paged;

    /** The contents of a string that is not paged. */
    private byte[] plain = Node.NO_BYTES;

    /** Whether {@link #plain} is a private copy with changes that {@link #save} has not stored yet. */
    private boolean unsaved;

    /**
     * Opens the string of a key. A missing key counts as an empty string.
     *
     * @throws WrongTypeException if the key holds another type
     */
    public StringValue(Keyspace keyspace, Bytes key) {
        this.keyspace = keyspace;
        this.key = key;
        if (keyspace.isPagedString(key)) {
            paged = keyspace.find(key, ValueType.PAGED_STRING);
        } else {
            Bytes value = keyspace.getString(key);
            plain = value == null ? Node.NO_BYTES : UnsafeBytes.array(value);
        }
    }

    public int length() {
        return paged == null ? plain.length : lengthIn(paged.metadata());
    }

    /** Returns the length of a paged string, given the head that is stored under the string's key. */
    public static int lengthOf(Bytes head) {
        return lengthIn(StoredCollection.metadataOf(head));
    }

    private static int lengthIn(byte[] metadata) {
        int length = toInt(metadata);
        if (length > Limits.MAX_VALUE_BYTES) {
            throw Input.damaged("a paged string is too long");
        }
        return length;
    }

    /** Returns a copy of {@code count} bytes, starting at {@code offset}. The bytes beyond the string's end are 0. */
    public byte[] read(int offset, int count) {
        CallMemory.charge(count);
        byte[] result = new byte[count];
        if (paged == null) {
            copyOverlap(plain, 0, result, offset);
        } else if (count > 0) {
            CountedTree chunks = paged.tree(0);
            long first = chunks.rank(toBytes(offset / CHUNK_BYTES));
            long end = chunks.rank(toBytes((offset + count - 1) / CHUNK_BYTES + 1));
            Iterator<Entry> entries = chunks.from(first, false);
            for (long i = first; i < end; i++) {
                Entry chunk = entries.next();
                copyOverlap(chunk.value(), (long) toInt(chunk.key()) * CHUNK_BYTES, result, offset);
            }
        }
        return result;
    }

    /**
     * Converts a long string to a paged string, and keeps the key's expiry. This method does nothing if the string is
     * paged already, is short, or is too long to be converted in one transaction.
     *
     * @param minimumLength the length to which the caller is about to extend the string
     */
    public void pageIfLong(int minimumLength) {
        int length = Math.max(plain.length, minimumLength);
        if (paged != null || length <= MAX_SHORT_BYTES || plain.length > MAX_CONVERTED_BYTES) {
            return;
        }
        StoredCollection collection = new StoredCollection(keyspace, key, ValueType.PAGED_STRING);
        collection.metadata(toBytes(plain.length));
        // The first chunk is always stored, because a collection without entries does not exist.
        for (int start = 0; start == 0 || start < plain.length; start += CHUNK_BYTES) {
            byte[] chunk = read(start, CHUNK_BYTES);
            if (start == 0 || !Arrays.equals(chunk, ZEROS)) {
                collection.tree(0).put(toBytes(start / CHUNK_BYTES), chunk);
            }
        }
        keyspace.replace(key, null, collection, Expiry.keep());
        paged = collection;
        plain = Node.NO_BYTES;
        unsaved = false;
    }

    /** Overwrites bytes, and extends the string with zeros if necessary. The caller must then call {@link #save}. */
    public void write(int offset, byte[] part) {
        int end = offset + part.length;
        if (paged == null) {
            if (!unsaved || end > plain.length) {
                CallMemory.charge(Math.max(plain.length, end));
                plain = Arrays.copyOf(plain, Math.max(plain.length, end));
                unsaved = true;
            }
            System.arraycopy(part, 0, plain, offset, part.length);
            return;
        }
        paged.metadata(toBytes(Math.max(length(), end)));
        CountedTree chunks = paged.tree(0);
        for (int index = offset / CHUNK_BYTES; index * CHUNK_BYTES < end; index++) {
            byte[] stored = chunks.get(toBytes(index));
            byte[] chunk = stored == null ? new byte[CHUNK_BYTES] : stored;
            copyOverlap(part, offset, chunk, (long) index * CHUNK_BYTES);
            if (stored != null || !Arrays.equals(chunk, ZEROS)) {
                chunks.put(toBytes(index), chunk);
            }
        }
    }

    /** Passes the changes to the keyspace, and keeps the key's expiry. */
    public void save() {
        if (unsaved) {
            keyspace.putString(key, UnsafeBytes.wrap(plain), Expiry.keep());
            unsaved = false;
        }
    }

    /** Copies the bytes that two sections of a string have in common. The offsets are those of the sections. */
    private static void copyOverlap(byte[] source, long sourceOffset, byte[] target, long targetOffset) {
        long from = Math.max(sourceOffset, targetOffset);
        long to = Math.min(sourceOffset + source.length, targetOffset + target.length);
        if (from < to) {
            System.arraycopy(
                    source, (int) (from - sourceOffset), target, (int) (from - targetOffset), (int) (to - from));
        }
    }

    private static byte[] toBytes(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static int toInt(byte[] bytes) {
        if (bytes.length != Integer.BYTES || bytes[0] < 0) {
            throw Input.damaged("a paged string has an invalid length or chunk index");
        }
        return ByteBuffer.wrap(bytes).getInt();
    }
}
