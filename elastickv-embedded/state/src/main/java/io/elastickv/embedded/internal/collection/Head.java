package io.elastickv.embedded.internal.collection;

import io.elastickv.api.Bytes;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Recognizes the head of a collection, which is the value that is stored under the collection's own key.
 *
 * <p>The head of a collection is told apart from a string by a header. The header consists of a magic number (8 bytes),
 * the format (1 byte), the type (1 byte), the collection id (8 bytes) and a CRC32C (4 bytes), and any value without a
 * valid header is a string. The CRC32C is computed from the preceding bytes and from the key under which the value is
 * stored. If a head's bytes are copied to another key, the checksum no longer matches, so the copy counts as a string.
 *
 * <p>An application's string may happen to start with bytes that are a valid header under the string's key. So that
 * such a string is not mistaken for a collection, it is stored with an extra header of the type
 * {@link ValueType#STRING} in front.
 */
public final class Head {
    /** The length of the header. {@link #isHead}, {@link #typeOf} and {@link #idOf} read no further. */
    public static final int HEADER_BYTES = 22;

    private static final byte[] MAGIC = {(byte) 0xff, (byte) 0xe7, 'e', 'k', 'v', 'C', (byte) 0xc1, 0x1d};
    private static final byte FORMAT = 1;
    private static final int FORMAT_OFFSET = 8;
    private static final int TYPE_OFFSET = 9;
    private static final int ID_OFFSET = 10;
    private static final int CHECKSUM_OFFSET = 18;
    private static final ValueType[] TYPES = ValueType.values();

    private Head() {}

    /** Returns whether a stored value has a valid header. For an ordinary string, only the first bytes are compared. */
    public static boolean isHead(Bytes storeKey, Bytes value) {
        byte[] bytes = UnsafeBytes.array(value);
        return bytes.length >= HEADER_BYTES
                && bytes[0] == MAGIC[0]
                && Arrays.equals(bytes, 0, MAGIC.length, MAGIC, 0, MAGIC.length)
                && ByteBuffer.wrap(bytes).getInt(CHECKSUM_OFFSET) == checksum(storeKey, bytes);
    }

    /** Returns the type of a stored value. */
    public static ValueType typeOf(Bytes storeKey, Bytes value) {
        if (!isHead(storeKey, value)) {
            return ValueType.STRING;
        }
        int type = value.byteAt(TYPE_OFFSET);
        if (value.byteAt(FORMAT_OFFSET) != FORMAT || type < 0 || type >= TYPES.length) {
            throw new InvalidRequestException(
                    InvalidRequestException.Reason.UNSUPPORTED,
                    "the key holds a collection in a format that this version cannot read; upgrade this node");
        }
        return TYPES[type];
    }

    /** Returns the id that names the pages of a collection, or 0 for a string or a collection that never had pages. */
    public static long idOf(Bytes storeKey, Bytes value) {
        return isHead(storeKey, value)
                ? ByteBuffer.wrap(UnsafeBytes.array(value)).getLong(ID_OFFSET)
                : 0;
    }

    /** Returns whether a stored value is the head of a collection that has an owner record and may have pages. */
    public static boolean hasPages(Bytes storeKey, Bytes value) {
        return idOf(storeKey, value) != 0;
    }

    /**
     * Returns the string that a stored value represents.
     *
     * @throws WrongTypeException if the value is a collection
     */
    public static Bytes decodeString(Bytes storeKey, Bytes value) {
        if (!isHead(storeKey, value)) {
            return value;
        }
        ValueType type = typeOf(storeKey, value);
        if (type != ValueType.STRING) {
            throw new WrongTypeException(ValueType.STRING, type);
        }
        return Bytes.copyOf(UnsafeBytes.array(value), HEADER_BYTES, value.length() - HEADER_BYTES);
    }

    /** Returns the value to store for a string, which is the string itself unless it could be mistaken for a head. */
    public static Bytes encodeString(Bytes storeKey, Bytes string) {
        if (!isHead(storeKey, string)) {
            return string;
        }
        byte[] header = header(storeKey, ValueType.STRING, 0);
        return UnsafeBytes.wrap(ByteWriter.encode(out -> out.putRaw(header).putRaw(UnsafeBytes.array(string))));
    }

    /**
     * Converts a value that is stored under the key {@code from}, so that the value can be stored under the key
     * {@code to}. A plain copy is not enough, because the checksum in a header depends on the key. This method does not
     * change the other entries of a collection, that is, its pages and its owner record.
     */
    public static Bytes rekey(Bytes from, Bytes to, Bytes value) {
        if (typeOf(from, value) == ValueType.STRING) {
            return encodeString(to, decodeString(from, value));
        }
        byte[] bytes = value.toByteArray();
        ByteBuffer.wrap(bytes).putInt(CHECKSUM_OFFSET, checksum(to, bytes));
        return UnsafeBytes.wrap(bytes);
    }

    /**
     * Returns the head of a collection with another id. The caller must store the pages and the owner under that id.
     */
    public static Bytes withId(Bytes storeKey, Bytes head, long id) {
        byte[] bytes = head.toByteArray();
        ByteBuffer.wrap(bytes).putLong(ID_OFFSET, id).putInt(CHECKSUM_OFFSET, checksum(storeKey, bytes));
        return UnsafeBytes.wrap(bytes);
    }

    /** Returns the number of elements of a collection without reading its pages, or 0 if the value is a string. */
    public static long size(Bytes storeKey, Bytes value) {
        ValueType type = typeOf(storeKey, value);
        if (type == ValueType.STRING) {
            return 0;
        }
        return StoredCollection.sizeOf(type, new Input(UnsafeBytes.array(value), HEADER_BYTES));
    }

    static byte[] header(Bytes storeKey, ValueType type, long id) {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES)
                .put(MAGIC)
                .put(FORMAT)
                .put(code(type))
                .putLong(id);
        return header.putInt(checksum(storeKey, header.array())).array();
    }

    @SuppressWarnings("EnumOrdinal") // Golden-byte tests pin the order of the constants.
    private static byte code(ValueType type) {
        return (byte) type.ordinal();
    }

    private static int checksum(Bytes storeKey, byte[] header) {
        CRC32C crc = new CRC32C();
        crc.update(header, 0, CHECKSUM_OFFSET);
        crc.update(UnsafeBytes.array(storeKey));
        return (int) crc.getValue();
    }
}
