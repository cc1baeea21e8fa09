package io.elastickv.lua.internal.codec;

import io.elastickv.lua.internal.library.Libraries;
import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Numbers;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.TextBuffer;
import io.elastickv.lua.internal.vm.Values;
import java.util.ArrayList;
import java.util.List;

/** Implements the {@code struct} library, with the sizes and the byte order of a 64-bit little-endian machine. */
public final class StructLibrary {

    /** The library's table. */
    public static final Table TABLE = new Libraries()
            .function("pack", in -> new StructLibrary(in).pack())
            .function("unpack", in -> new StructLibrary(in).unpack())
            .function("size", in -> new StructLibrary(in).size())
            .build();

    private static final int MAX_INTEGER_BYTES = 32;

    private final Arguments in;
    private final String format;
    private int at;
    private boolean bigEndian;
    private int alignment = 1;

    /** The letter of the current field. */
    private char field;

    /** The size of the current field in bytes, or 0 if the size depends on the data. */
    private int size;

    private StructLibrary(Arguments in) {
        this.in = in;
        this.format = in.text(1);
    }

    /** Advances to the next field, applying the options before that field. Returns false at the end of the format. */
    private boolean nextField() {
        while (at < format.length() && format.charAt(at) != 0) {
            in.meter().step();
            field = format.charAt(at++);
            if (field == '<' || field == '>') {
                bigEndian = field == '>';
            } else if (field == '!') {
                alignment = readNumber(8);
                if (Integer.bitCount(alignment) != 1) {
                    throw in.error("alignment " + alignment + " is not a power of 2");
                }
            } else if (field != ' ') {
                size = fieldSize();
                return true;
            }
        }
        return false;
    }

    private int fieldSize() {
        return switch (field) {
            case 's' -> 0;
            case 'b', 'B', 'x' -> 1;
            case 'h', 'H' -> 2;
            case 'f' -> 4;
            case 'l', 'L', 'T', 'd' -> 8;
            case 'c' -> readNumber(1);
            case 'i', 'I' -> {
                int bytes = readNumber(4);
                if (bytes > MAX_INTEGER_BYTES) {
                    throw in.error("integral size " + bytes + " is larger than limit of " + MAX_INTEGER_BYTES);
                }
                yield bytes;
            }
            default -> throw in.bad(1, "invalid format option '" + field + "'");
        };
    }

    private int readNumber(int fallback) {
        int start = at;
        long number = 0;
        while (at < format.length() && Numbers.isDigit(format.charAt(at))) {
            number = number * 10 + format.charAt(at++) - '0';
            if (number > Integer.MAX_VALUE) {
                throw in.error("integral size overflow");
            }
        }
        return at == start ? fallback : (int) number;
    }

    /** Returns the number of bytes that align the current field if the previous field ends at {@code offset}. */
    private int padding(long offset) {
        int unit = Math.min(size, alignment);
        return size == 0 || field == 'c' ? 0 : (int) (unit - (offset & (unit - 1))) & (unit - 1);
    }

    private Object pack() {
        TextBuffer out = new TextBuffer(in.meter());
        int argument = 2;
        while (nextField()) {
            out.appendInteger(0, padding(out.length()), false);
            switch (field) {
                case 'x' -> out.append(0);
                case 'f' -> out.appendInteger(Float.floatToRawIntBits((float) in.number(argument++)), 4, bigEndian);
                case 'd' -> out.appendInteger(Double.doubleToRawLongBits(in.number(argument++)), 8, bigEndian);
                case 's' -> out.append(in.text(argument++)).append(0);
                case 'c' -> {
                    String text = in.text(argument++);
                    in.check(text.length() >= size, argument, "string too short");
                    out.append(text, 0, size == 0 ? text.length() : size);
                }
                default -> out.appendInteger(Numbers.toUnsignedLong(in.number(argument++)), size, bigEndian);
            }
        }
        return out.finish();
    }

    private Object unpack() {
        String data = in.text(2);
        long offset = in.integer(3, 1) - 1;
        in.check(offset != -1, 3, "offset must be 1 or greater");
        List<Object> results = new ArrayList<>();
        while (nextField()) {
            offset += padding(offset);
            in.check(offset >= 0 && size <= data.length() - offset, 2, "data string too short");
            if (results.size() == Values.MAX_RESULTS) {
                throw in.error("stack overflow (too many results)");
            }
            int from = (int) offset;
            if (field == 's' || field == 'c') {
                int length = stringLength(data, from, results);
                in.meter().allocateString(length);
                results.add(data.substring(from, from + length));
                offset += field == 's' ? length + 1 : length;
            } else {
                if (field != 'x') {
                    results.add(number(Values.readInteger(data, from, size, bigEndian)));
                }
                offset += size;
            }
        }
        results.add(offset + 1.0);
        return results.toArray();
    }

    /** Returns the length of the current string field. The field {@code c0} takes its length from the last result. */
    private int stringLength(String data, int from, List<Object> results) {
        if (field == 's') {
            int end = data.indexOf(0, from);
            if (end < 0) {
                throw in.error("unfinished string in data");
            }
            return end - from;
        } else if (size > 0) {
            return size;
        }
        Double length = results.isEmpty() ? null : Values.toNumber(results.remove(results.size() - 1));
        if (length == null) {
            throw in.error("format 'c0' needs a previous size");
        }
        in.check(length >= 0 && length <= data.length() - from, 2, "data string too short");
        return length.intValue();
    }

    private double number(long bits) {
        if (field == 'f') {
            return Float.intBitsToFloat((int) bits);
        } else if (field == 'd') {
            return Double.longBitsToDouble(bits);
        } else if (Character.isUpperCase(field)) {
            return Numbers.fromUnsignedLong(bits);
        }
        int unused = Math.max(0, 64 - 8 * size);
        return (double) (bits << unused >> unused);
    }

    private Object size() {
        long total = 0;
        while (nextField()) {
            in.check(field != 's', 1, "option 's' has no fixed size");
            in.check(field != 'c' || size > 0, 1, "option 'c0' has no fixed size");
            total += padding(total) + (long) size;
        }
        return (double) total;
    }
}
