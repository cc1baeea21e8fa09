package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** The kinds of rows in a database, and their encoding. docs/formats/disk.md describes the layout. */
enum Rows {
    /** Maps a key to its version, expiry time and value. The time may be outdated if the value {@link #isLarge}. */
    VALUE(0),

    /** Maps a key to its {@link EntryInfo}, so that writing, listing and counting keys does not read their values. */
    INFO(1),

    /** Orders the keys that expire by their expiry times. */
    EXPIRY(2),

    /** Orders the keys of a large slot for scans, by their spaces and hashes. */
    HASH(3),

    /** Orders the keys of maps across all slots. See {@link MapOrder}. */
    ORDER(4);

    static final byte[] NOTHING = {};
    private static final int PREFIX_BYTES = 3;
    private static final int VALUE_OFFSET = 2 * Long.BYTES;
    private static final int HASH_BITS = 24;
    private static final int MAX_SMALL_VALUE_BYTES = 512;

    private final int code;

    Rows(int code) {
        this.code = code;
    }

    /** Returns a position that is after all rows of lower slots, and before all rows of {@code slot}. */
    static byte[] startOf(int slot) {
        return VALUE.row(slot, NOTHING);
    }

    /** Returns the smallest position after a row. */
    static byte[] after(byte[] row) {
        return Arrays.copyOf(row, row.length + 1);
    }

    /**
     * Returns whether a new expiry time leaves the value's row unchanged. A small value is rewritten instead, so that
     * reading the entry needs only one row.
     */
    static boolean isLarge(int valueLength) {
        return valueLength > MAX_SMALL_VALUE_BYTES;
    }

    static int slotOf(byte[] row) {
        return ByteBuffer.wrap(row).getShort();
    }

    boolean includes(byte[] row) {
        return row[PREFIX_BYTES - 1] == code;
    }

    private ByteBuffer begin(int slot, int bytes) {
        return ByteBuffer.allocate(PREFIX_BYTES + bytes).putShort((short) slot).put((byte) code);
    }

    /** Returns the row of a key, for {@link #VALUE}, {@link #INFO} and {@link #ORDER}. */
    byte[] row(int slot, byte[] key) {
        return begin(slot, key.length).put(key).array();
    }

    /** Returns the position after the rows of an interval. */
    byte[] endOf(int slot, KeyInterval keys) {
        byte[] to = keys.to();
        return to != null
                ? row(slot, to)
                : begin(slot, 0).put(PREFIX_BYTES - 1, (byte) (code + 1)).array();
    }

    /** Returns the key to which a row of this kind belongs. */
    byte[] keyOf(byte[] row) {
        int orderBytes = this == EXPIRY ? Long.BYTES : this == HASH ? Integer.BYTES : 0;
        return Arrays.copyOfRange(row, PREFIX_BYTES + orderBytes, row.length);
    }

    static byte[] expiryRow(int slot, long millis, byte[] key) {
        return EXPIRY.begin(slot, Long.BYTES + key.length)
                .putLong(millis)
                .put(key)
                .array();
    }

    static long expiryOf(byte[] row) {
        return ByteBuffer.wrap(row).getLong(PREFIX_BYTES);
    }

    static byte[] hashRow(int slot, byte[] key) {
        return hashRow(slot, HiddenKeys.spaceOf(key), ScanPosition.hash(key), key);
    }

    /** A hash that is too large stands for the end of the space. */
    static byte[] hashRow(int slot, byte space, long hash, byte[] key) {
        int order = (space << HASH_BITS) + (int) Math.min(hash, 1L << HASH_BITS);
        return HASH.begin(slot, Integer.BYTES + key.length)
                .putInt(order)
                .put(key)
                .array();
    }

    static byte[] encode(StoredValue entry) {
        return ByteBuffer.allocate(VALUE_OFFSET + entry.value().length)
                .putLong(entry.version())
                .putLong(entry.expiresAtMillis())
                .put(entry.value())
                .array();
    }

    static StoredValue decodeValue(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new StoredValue(Arrays.copyOfRange(bytes, VALUE_OFFSET, bytes.length), in.getLong(), in.getLong());
    }

    static byte[] encode(EntryInfo info) {
        return ByteWriter.encode(out ->
                out.putVarint(info.version()).putVarint(info.expiresAtMillis()).putVarint(info.valueLength()));
    }

    static EntryInfo decodeInfo(byte[] bytes) {
        ByteReader in = ByteReader.from(ByteBuffer.wrap(bytes));
        return new EntryInfo(in.getVarint(), in.getVarint(), (int) in.getVarint());
    }
}
