package io.elastickv.embedded.internal.command.field;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import java.util.Arrays;
import java.util.List;

/** Reads and writes the fields that many commands, queries and results share. Reads enforce the size limits. */
public final class Fields {
    private static final int LAST_SPACE = 0x1f;

    private Fields() {}

    public static byte[] key(ByteReader in) {
        return in.getBytes(CommandLimits.MAX_KEY_BYTES);
    }

    public static byte[] value(ByteReader in) {
        return in.getBytes(CommandLimits.MAX_VALUE_BYTES);
    }

    public static int slot(ByteReader in) {
        return in.getVarint(ScanPosition.SLOTS - 1);
    }

    /** Throws an {@link IllegalArgumentException} unless the number is a valid slot. */
    public static void checkSlot(int slot) {
        if (slot < 0 || slot >= ScanPosition.SLOTS) {
            throw new IllegalArgumentException("invalid slot " + slot);
        }
    }

    public static void checkSlots(int first, int last) {
        if (first < 0 || first > last || last >= ScanPosition.SLOTS) {
            throw new IllegalArgumentException("invalid slot range " + first + " to " + last);
        }
    }

    /** Throws an {@link IllegalArgumentException} if the first slot of a range comes after the last slot. */
    public static void checkSlotOrder(int first, int last) {
        if (first > last) {
            throw new IllegalArgumentException("invalid slot range " + first + " to " + last);
        }
    }

    /** Checks that a byte identifies a space of hidden keys, or is 0 for the visible keys. */
    public static void checkSpace(byte space) {
        if (space < 0 || space > LAST_SPACE) {
            throw new IllegalArgumentException("space = " + space + ": must be within 0-" + LAST_SPACE);
        }
    }

    public static List<byte[]> keys(ByteReader in) {
        return in.getList(in.getCount(2), () -> key(in));
    }

    public static void putKeys(ByteWriter out, List<byte[]> keys) {
        out.putVarint(keys.size()).putEach(keys, out::putBytes);
    }

    /** Reads the name of a node. */
    public static String owner(ByteReader in) {
        byte[] bytes = in.getBytes(CommandLimits.MAX_OWNER_BYTES);
        String owner = new String(bytes, UTF_8);
        if (!Arrays.equals(owner.getBytes(UTF_8), bytes)) {
            throw new MalformedMessageException("the owner's name is not valid UTF-8");
        }
        return owner;
    }
}
