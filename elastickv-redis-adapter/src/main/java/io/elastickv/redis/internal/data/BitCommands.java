package io.elastickv.redis.internal.data;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.StringValue;
import io.elastickv.embedded.internal.shared.CallMemory;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.IntBinaryOperator;

/** Implements the commands that treat a string as an array of bits. */
public final class BitCommands {

    /** Redis accepts offsets within a string of 512 MiB. Reads may use all of them, although values are smaller. */
    private static final long OFFSET_LIMIT = 1L << 32;

    /** Limits the work of {@code BITOP}, which is the length of the result times the number of source keys. */
    private static final long MAX_COMBINED_BYTES = 1L << 30;

    /** {@code BITPOS} and {@code BITCOUNT} read this many bytes at a time, so that they never copy a whole string. */
    private static final int SEARCH_BYTES = 64 << 10;

    private static final String BAD_OFFSET = "ERR bit offset is not an integer or out of range";
    private static final String BAD_BIT = "ERR bit is not an integer or out of range";
    private static final byte[] NOTHING = new byte[0];

    /** The bits from position {@code from}, inclusive, to position {@code to}, exclusive. */
    private record Range(long from, long to) {

        /** Converts inclusive indexes, which count from the end if negative. A unit has {@code unitBits} bits. */
        static Range of(StringValue value, long start, long end, int unitBits) {
            long units = 8L * value.length() / unitBits;
            long first = Math.max(0, start < 0 ? units + start : start);
            long last = Math.min(units - 1, Math.max(0, end < 0 ? units + end : end));
            return first > last ? new Range(0, 0) : new Range(first * unitBits, (last + 1) * unitBits);
        }
    }

    private BitCommands() {}

    /**
     * Adds the commands to the table.
     *
     * @param pagesAllowed tells whether the cluster can store a long string in pages, which needs cluster version 3
     */
    public static void define(CommandTable table, BooleanSupplier pagesAllowed) {
        String complexity = "O(log N) for each bit or field, and O(N) for a range of N bytes.";
        Family bitmap = new Family(table, "bitmap", "bitmap", complexity);
        String field = "GET encoding offset";
        bitmap.add("setbit", 4, "2.2.0", "write denyoom", "RW access update")
                .doc("Sets a bit of a string and returns the old bit.", "key offset value")
                .runs(in -> set(in, pagesAllowed));
        bitmap.add("getbit", 3, "2.2.0", "readonly fast", "RO access")
                .doc("Returns a bit of a string.", "key offset")
                .runs(in -> {
                    long offset = offset(in.raw(2), 1);
                    return Reply.integer(readBits(open(in), offset, 1));
                });
        bitmap.add("bitcount", -2, "2.6.0", "readonly", "RO access")
                .doc("Counts the bits of a string that are 1.", "key [start end [BYTE|BIT]]")
                .runs(BitCommands::count);
        bitmap.add("bitpos", -3, "2.8.7", "readonly", "RO access")
                .doc("Finds the first bit of a string that is 0 or 1.", "key bit [start [end [BYTE|BIT]]]")
                .runs(BitCommands::position);
        bitmap.add("bitop", -4, "2.6.0", "write denyoom")
                .key(2, 0, 1, "OW update")
                .key(3, -1, 1, "RO access")
                .doc("Stores the bitwise AND, OR, XOR or NOT of strings.", "operation destination key [key ...]")
                .runs(BitCommands::combine);
        bitmap.add("bitfield", -2, "3.2.0", "write denyoom")
                .key(1, 0, 1, "RW access update variable_flags", "Only SET and INCRBY change the key.")
                .doc(
                        "Reads, sets and increments integers that are packed into a string.",
                        "key [" + field + "] [OVERFLOW (WRAP|SAT|FAIL)] [SET encoding offset value]"
                                + " [INCRBY encoding offset increment]")
                .runs(in -> BitFields.run(in, false, pagesAllowed));
        bitmap.add("bitfield_ro", -2, "6.0.0", "readonly fast", "RO access")
                .doc("Reads integers that are packed into a string.", "key [" + field + "]")
                .runs(in -> BitFields.run(in, true, pagesAllowed));
    }

    /** Parses an offset that counts units of {@code unitBits} bits, and returns the offset in bits. */
    static long offset(byte[] text, int unitBits) {
        long[] units = new long[1];
        if (!Ascii.parseLong(text, units) || units[0] < 0 || units[0] > (OFFSET_LIMIT - 1) / unitBits) {
            throw new CommandException(BAD_OFFSET);
        }
        return units[0] * unitBits;
    }

    /** Returns the string of a key, which the caller must not modify. */
    private static byte[] valueOrEmpty(Invocation in, int keyIndex) {
        Bytes value = in.keyspace().getString(in.key(keyIndex));
        return value == null ? NOTHING : UnsafeBytes.array(value);
    }

    /** Opens the string of the command's first key. */
    static StringValue open(Invocation in) {
        return new StringValue(in.keyspace(), in.key(1));
    }

    /** Returns the bytes that contain the bits from position {@code from}, inclusive, to {@code to}, exclusive. */
    private static byte[] bytesOf(StringValue value, long from, long to) {
        return value.read((int) (from / 8), (int) ((to + 7) / 8 - from / 8));
    }

    /** Returns {@code width} bits as an unsigned number. */
    static long readBits(StringValue value, long offset, int width) {
        return Bits.read(bytesOf(value, offset, offset + width), offset % 8, width);
    }

    /** Stores the lowest {@code width} bits of a number. A long string is first divided into pages, if allowed. */
    static void writeBits(StringValue value, long offset, int width, long bits, BooleanSupplier pagesAllowed) {
        int length = lengthFor(offset + width);
        if (pagesAllowed.getAsBoolean()) {
            value.pageIfLong(length);
        }
        byte[] bytes = bytesOf(value, offset, offset + width);
        Bits.write(bytes, offset % 8, width, bits);
        value.write((int) (offset / 8), bytes);
    }

    /** Returns the length of a string that has room for a number of bits, and fails if no string can be so long. */
    static int lengthFor(long bits) {
        long length = (bits + 7) / 8;
        if (length > Limits.MAX_VALUE_BYTES) {
            throw new CommandException(BAD_OFFSET + ": a string has at most " + 8L * Limits.MAX_VALUE_BYTES
                    + " bits, so divide a larger bitmap among several keys");
        }
        return (int) length;
    }

    /** Stores a changed value in the command's first key, and keeps the key's expiry. */
    static void update(Invocation in, StringValue value) {
        value.save();
        in.event('$', "setbit", in.key(1));
    }

    private static Reply set(Invocation in, BooleanSupplier pagesAllowed) {
        long offset = offset(in.raw(2), 1);
        long bit = in.integer(3, BAD_BIT);
        if (bit != 0 && bit != 1) {
            throw new CommandException(BAD_BIT);
        }
        StringValue value = open(in);
        long oldBit = readBits(value, offset, 1);
        if (oldBit != bit || offset >= 8L * value.length()) {
            writeBits(value, offset, 1, bit, pagesAllowed);
            update(in, value);
        }
        return Reply.integer(oldBit);
    }

    /** Parses the optional argument {@code BYTE} or {@code BIT}, and returns the number of bits in that unit. */
    private static int unitBits(Invocation in, int index) {
        if (index >= in.size() || in.is(index, "byte")) {
            return Byte.SIZE;
        }
        if (in.is(index, "bit")) {
            return 1;
        }
        throw CommandException.syntax();
    }

    private static Reply count(Invocation in) {
        StringValue value = open(in);
        if (!in.keyspace().exists(in.key(1))) {
            return Replies.ZERO;
        }
        if (in.size() == 3 || in.size() > 5) {
            throw CommandException.syntax();
        }
        long start = in.size() > 2 ? in.integer(2) : 0;
        long end = in.size() > 2 ? in.integer(3) : -1;
        if (end < start && start < 0) {
            return Replies.ZERO;
        }
        Range range = Range.of(value, start, end, unitBits(in, 4));
        long count = 0;
        for (long from = range.from(); from < range.to(); from += 8L * SEARCH_BYTES) {
            long to = Math.min(range.to(), from + 8L * SEARCH_BYTES);
            long skipped = from / 8 * 8;
            count += Bits.count(bytesOf(value, from, to), from - skipped, to - skipped);
        }
        return Reply.integer(count);
    }

    private static Reply position(Invocation in) {
        long bit = in.integer(2);
        if (bit != 0 && bit != 1) {
            throw new CommandException("ERR The bit argument must be 1 or 0.");
        }
        StringValue value = open(in);
        if (!in.keyspace().exists(in.key(1))) {
            return Reply.integer(bit == 0 ? 0 : -1);
        }
        if (in.size() > 6) {
            throw CommandException.syntax();
        }
        long start = in.size() > 3 ? in.integer(3) : 0;
        int unitBits = unitBits(in, 5);
        boolean hasEnd = in.size() > 4;
        Range range = Range.of(value, start, hasEnd ? in.integer(4) : -1, unitBits);
        long found = find(value, (int) bit, range);
        // If the client gives no end, the string counts as followed by zeros.
        boolean inPadding = found < 0 && bit == 0 && !hasEnd && range.from() < range.to();
        return Reply.integer(inPadding ? range.to() : found);
    }

    /** Returns the first position in a range that has the given bit, or -1. */
    private static long find(StringValue value, int bit, Range range) {
        for (long from = range.from(); from < range.to(); from += 8L * SEARCH_BYTES) {
            long to = Math.min(range.to(), from + 8L * SEARCH_BYTES);
            long skipped = from / 8 * 8;
            long found = Bits.find(bytesOf(value, from, to), bit, from - skipped, to - skipped);
            if (found >= 0) {
                return skipped + found;
            }
        }
        return -1;
    }

    private static IntBinaryOperator operator(Invocation in) {
        return switch (Ascii.lower(in.raw(1))) {
            case "and" -> (left, right) -> left & right;
            case "or" -> (left, right) -> left | right;
            case "xor" -> (left, right) -> left ^ right;
            default -> throw CommandException.syntax();
        };
    }

    private static Reply combine(Invocation in) {
        byte[] result = in.is(1, "not") ? invert(in) : fold(in, operator(in));
        Bytes destination = in.key(2);
        if (result.length > 0) {
            in.keyspace().putString(destination, UnsafeBytes.wrap(result), Expiry.never());
            in.event('$', "set", destination);
        } else if (in.keyspace().delete(destination)) {
            in.event('g', "del", destination);
        }
        return Reply.integer(result.length);
    }

    private static byte[] invert(Invocation in) {
        if (in.size() != 4) {
            throw new CommandException("ERR BITOP NOT must be called with a single source key.");
        }
        byte[] result = valueOrEmpty(in, 3).clone();
        for (int i = 0; i < result.length; i++) {
            result[i] = (byte) ~result[i];
        }
        return result;
    }

    private static byte[] fold(Invocation in, IntBinaryOperator operator) {
        byte[] result = valueOrEmpty(in, 3).clone();
        for (int source = 4; source < in.size(); source++) {
            byte[] operand = valueOrEmpty(in, source);
            if (operand.length > result.length) {
                CallMemory.charge(operand.length);
                result = Arrays.copyOf(result, operand.length);
            }
            if ((long) result.length * (in.size() - 3) > MAX_COMBINED_BYTES) {
                throw new CommandException("ERR BITOP would process more than " + MAX_COMBINED_BYTES
                        + " bytes: combine fewer keys at a time");
            }
            for (int i = 0; i < result.length; i++) {
                result[i] = (byte) operator.applyAsInt(result[i], i < operand.length ? operand[i] : 0);
            }
        }
        return result;
    }
}
