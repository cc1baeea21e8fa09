package io.elastickv.lua.internal.codec;

import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Meter;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.Values;

/** Reads MessagePack values. A table grows with the elements that are present, not with the count that is declared. */
final class MessagePackDecoder {

    private static final int MAX_DEPTH = 1000;

    private final Arguments in;
    private final Meter meter;
    private final String data;
    private int offset;

    MessagePackDecoder(Arguments in, String data, int offset) {
        this.in = in;
        this.meter = in.meter();
        this.data = data;
        this.offset = offset;
    }

    int offset() {
        return offset;
    }

    Object read(int depth) {
        if (depth > MAX_DEPTH) {
            throw in.error("stack overflow (the input is nested too deeply)");
        }
        meter.step();
        meter.allocate(Meter.NUMBER_BYTES);
        int tag = (int) unsigned(1);
        if (tag < 0x80 || tag >= 0xe0) {
            return (double) (byte) tag;
        } else if (tag < 0x90) {
            return map(tag & 0x0f, depth);
        } else if (tag < 0xa0) {
            return array(tag & 0x0f, depth);
        } else if (tag < 0xc0) {
            return string(tag & 0x1f);
        }
        return switch (tag) {
            case 0xc0 -> null;
            case 0xc2, 0xc3 -> tag == 0xc3;
            case 0xca -> (double) Float.intBitsToFloat((int) unsigned(4));
            case 0xcb -> Double.longBitsToDouble(unsigned(8));
            case 0xcc, 0xcd, 0xce, 0xcf -> (double) unsigned(1 << (tag - 0xcc));
            case 0xd0, 0xd1, 0xd2, 0xd3 -> (double) signed(1 << (tag - 0xd0));
            case 0xd9, 0xda, 0xdb -> string(unsigned(1 << (tag - 0xd9)));
            case 0xdc, 0xdd -> array(unsigned(2 << (tag - 0xdc)), depth);
            case 0xde, 0xdf -> map(unsigned(2 << (tag - 0xde)), depth);
            default -> throw in.error("Bad data format in input.");
        };
    }

    /** Consumes {@code size} bytes and returns the index of the first. */
    private int take(long size) {
        if (size > data.length() - offset) {
            throw in.error("Missing bytes in input.");
        }
        offset += (int) size;
        return offset - (int) size;
    }

    private long unsigned(int size) {
        return Values.readInteger(data, take(size), size, true);
    }

    private long signed(int size) {
        int unused = 64 - 8 * size;
        return unsigned(size) << unused >> unused;
    }

    private String string(long length) {
        int from = take(length);
        meter.allocateString(length);
        return data.substring(from, offset);
    }

    private Table array(long count, int depth) {
        Table table = new Table(meter);
        for (long i = 1; i <= count; i++) {
            table.setItem(meter, i, read(depth + 1));
        }
        return table;
    }

    private Table map(long count, int depth) {
        Table table = new Table(meter);
        for (long i = 0; i < count; i++) {
            in.machine().operators().rawAssign(table, read(depth + 1), read(depth + 1));
        }
        return table;
    }
}
