package io.elastickv.redis.internal.command.string;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.StringValue;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.Strings;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;

/** Implements the commands that read or write part of a value, such as {@code GETRANGE} and {@code APPEND}. */
public final class RangeCommands {

    private static final byte[] NOTHING = new byte[0];

    public void define(CommandTable table) {
        Family strings = Family.strings(table);
        strings.add("append", 3, "2.0.0", "write denyoom fast", "RW insert")
                .doc("Adds a string at the end of a value; a missing key counts as empty.", "key value")
                .runs(RangeCommands::append);
        strings.add("strlen", 2, "2.2.0", "readonly fast", "RO")
                .doc("Returns the length of a value in bytes.", "key")
                .runs(in -> Reply.integer(Strings.length(in, in.key(1))));
        strings.add("setrange", 4, "2.2.0", "write denyoom", "RW update")
                .complexity("O(N) where N is the length of the value.")
                .doc("Writes into a value at an offset; a gap is filled with zeros.", "key offset value")
                .runs(RangeCommands::setRange);
        strings.add("getrange", 4, "2.4.0", "readonly", "RO access")
                .complexity("O(N) where N is the length of the value.")
                .doc("Returns a part of a value.", "key start end")
                .runs(RangeCommands::getRange);
        strings.add("substr", 4, "1.0.0", "readonly", "RO access")
                .complexity("O(N) where N is the length of the value.")
                .doc("The old name of GETRANGE.", "key start end")
                .runs(RangeCommands::getRange);
    }

    private static Reply append(Invocation in) {
        Bytes key = in.key(1);
        return overwrite(in, key, Strings.length(in, key), in.raw(2), "append");
    }

    private static Reply setRange(Invocation in) {
        long offset = in.integer(2);
        if (offset < 0) {
            throw new CommandException("ERR offset is out of range");
        }
        Bytes key = in.key(1);
        if (in.raw(3).length == 0) {
            return Reply.integer(Strings.length(in, key));
        }
        return overwrite(in, key, offset, in.raw(3), "setrange");
    }

    /** Writes {@code part} into a string at an offset, keeps the expiry, and returns the new length. */
    private static Reply overwrite(Invocation in, Bytes key, long offset, byte[] part, String event) {
        StringValue string = open(in, key);
        Strings.checkLength(offset);
        Strings.checkLength(offset + part.length);
        string.write((int) offset, part);
        string.save();
        in.execution().written(key, in.keyspace().isPagedString(key) ? part.length : string.length());
        in.event('$', event, key);
        return Reply.integer(string.length());
    }

    private static StringValue open(Invocation in, Bytes key) {
        StringValue string = new StringValue(in.keyspace(), key);
        if (!in.keyspace().isPagedString(key)) {
            in.execution().read(key, string.length());
        }
        return string;
    }

    private static Reply getRange(Invocation in) {
        long start = in.integer(2);
        long end = in.integer(3);
        Bytes key = in.key(1);
        byte[] part = slice(open(in, key), start, end);
        if (in.keyspace().isPagedString(key)) {
            in.execution().read(key, part.length);
        }
        return Reply.bulk(part);
    }

    /** Returns the bytes from {@code start} to {@code end}, inclusive. Negative positions count from the end. */
    private static byte[] slice(StringValue value, long start, long end) {
        if (start < 0 && end < 0 && start > end) {
            return NOTHING;
        }
        long from = Math.max(0, start < 0 ? value.length() + start : start);
        long to = Math.min(value.length() - 1L, Math.max(0, end < 0 ? value.length() + end : end));
        if (value.length() == 0 || from > to) {
            return NOTHING;
        }
        return value.read((int) from, (int) (to - from + 1));
    }
}
