package io.elastickv.lua.internal.codec;

import io.elastickv.lua.internal.library.Libraries;
import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Meter;
import io.elastickv.lua.internal.vm.Numbers;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.TextBuffer;
import io.elastickv.lua.internal.vm.Values;
import java.util.ArrayList;
import java.util.List;

/** Implements the {@code cmsgpack} library, which knows the MessagePack types other than binary and extension. */
public final class MessagePackLibrary {

    /** The library's table. */
    public static final Table TABLE = new Libraries()
            .value("_NAME", "cmsgpack")
            .value("_VERSION", "lua-cmsgpack 0.4.0")
            .function("pack", MessagePackLibrary::pack)
            .function("unpack", in -> unpack(in, 0, 0))
            .function("unpack_one", in -> unpack(in, 1, in.integer(2, 0)))
            .function("unpack_limit", in -> unpack(in, in.integer(2), in.integer(3, 0)))
            .build();

    /** Redis packs a table that is nested more deeply as nil, which also ends the packing of a cyclic table. */
    private static final int MAX_PACKED_DEPTH = 16;

    private MessagePackLibrary() {}

    private static Object pack(Arguments in) {
        in.check(in.count() > 0, 0, "MessagePack pack needs input.");
        TextBuffer out = new TextBuffer(in.meter());
        for (int i = 1; i <= in.count(); i++) {
            write(in.meter(), out, in.get(i), 0);
        }
        return out.finish();
    }

    private static void write(Meter meter, TextBuffer out, Object value, int depth) {
        if (value instanceof String text) {
            if (text.length() < 32) {
                out.append(0xa0 | text.length());
            } else {
                writeUnsigned(out, 0xd9, 1, text.length());
            }
            out.append(text);
        } else if (value instanceof Double number) {
            writeNumber(out, number);
        } else if (value instanceof Boolean flag) {
            out.append(flag ? 0xc3 : 0xc2);
        } else if (value instanceof Table table && depth < MAX_PACKED_DEPTH) {
            writeTable(meter, out, table, depth + 1);
        } else {
            out.append(0xc0);
        }
    }

    /** Writes a number in the smallest size that fits. Consecutive tags stand for sizes that double. */
    private static void writeUnsigned(TextBuffer out, int firstTag, int firstSize, long value) {
        int tag = firstTag;
        int size = firstSize;
        for (; size < 8 && value >>> (8 * size) != 0; size *= 2) {
            tag++;
        }
        out.append(tag).appendInteger(value, size, true);
    }

    private static void writeNumber(TextBuffer out, double number) {
        long integer = Numbers.toLong(number);
        if ((double) integer != number) {
            if ((float) number == number) {
                out.append(0xca).appendInteger(Float.floatToRawIntBits((float) number), 4, true);
            } else {
                out.append(0xcb).appendInteger(Double.doubleToRawLongBits(number), 8, true);
            }
        } else if (integer >= -32 && integer < 128) {
            out.append((int) integer);
        } else if (integer > 0) {
            writeUnsigned(out, 0xcc, 1, integer);
        } else {
            int power = 0;
            while (integer >> ((8 << power) - 1) != -1) {
                power++;
            }
            out.append(0xd0 + power).appendInteger(integer, 1 << power, true);
        }
    }

    private static void writeTable(Meter meter, TextBuffer out, Table table, int depth) {
        int count = 0;
        for (int at = table.nextPosition(0); at >= 0; at = table.nextPosition(at + 1)) {
            meter.step();
            count++;
        }
        boolean array = table.firstGap() == count;
        if (count < 16) {
            out.append((array ? 0x90 : 0x80) | count);
        } else {
            writeUnsigned(out, array ? 0xdc : 0xde, 2, count);
        }
        for (int i = 1; array && i <= count; i++) {
            write(meter, out, table.item(i), depth);
        }
        for (int at = table.nextPosition(0); !array && at >= 0; at = table.nextPosition(at + 1)) {
            write(meter, out, table.keyAt(at), depth);
            write(meter, out, table.valueAt(at), depth);
        }
    }

    /**
     * Decodes {@code limit} values. Unless both numbers are 0, the first result is the next offset, or -1 at the end.
     */
    private static Object unpack(Arguments in, long limit, long offset) {
        String data = in.text(1);
        if (limit < 0 || offset < 0) {
            throw in.error("Invalid request to unpack with offset of " + offset + " and limit of " + limit + ".");
        } else if (offset > data.length()) {
            throw in.error("Start offset " + offset + " greater than input length " + data.length() + ".");
        }
        boolean all = limit == 0 && offset == 0;
        MessagePackDecoder decoder = new MessagePackDecoder(in, data, (int) offset);
        List<Object> results = new ArrayList<>();
        while (decoder.offset() < data.length() && (all || results.size() < limit)) {
            if (results.size() == Values.MAX_RESULTS) {
                throw in.error(
                        "stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)");
            }
            results.add(decoder.read(0));
        }
        if (!all) {
            results.add(0, decoder.offset() == data.length() ? -1.0 : decoder.offset());
        }
        return results.toArray();
    }
}
