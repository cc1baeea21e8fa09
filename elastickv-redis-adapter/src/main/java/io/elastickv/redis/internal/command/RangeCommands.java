package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.redis.internal.resp.Reply;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;

/** Implements the commands that read or write part of a value, such as {@code GETRANGE} and {@code APPEND}. */
final class RangeCommands {

    private static final byte[] NOTHING = new byte[0];

    private final AtomicCommands atomic;

    RangeCommands(AtomicCommands atomic) {
        this.atomic = atomic;
    }

    void define(CommandTable table) {
        StringCommands.string(table, "append", 3, "write denyoom fast", "write string", "RW insert")
                .since("2.0.0")
                .doc("Adds a string at the end of a value; a missing key counts as empty.", "key value")
                .does(this::append);
        StringCommands.string(table, "strlen", 2, "readonly fast", "read string", "RO")
                .since("2.2.0")
                .doc("Returns the length of a value in bytes.", "key")
                .does(call -> call.reply(
                        call.store().metadata(call.bytes(1)),
                        found -> Reply.integer(found.map(KeyInfo::valueLength).orElse(0))));
        StringCommands.string(table, "setrange", 4, "write denyoom", "write string", "RW update")
                .since("2.2.0")
                .complexity("O(N) where N is the length of the value.")
                .doc("Writes into a value at an offset; a gap is filled with zeros.", "key offset value")
                .does(this::setRange);
        StringCommands.string(table, "getrange", 4, "readonly", "read string", "RO access")
                .since("2.4.0")
                .complexity("O(N) where N is the length of the value.")
                .doc("Returns a part of a value.", "key start end")
                .does(this::getRange);
        StringCommands.string(table, "substr", 4, "readonly", "read string", "RO access")
                .complexity("O(N) where N is the length of the value.")
                .doc("The old name of GETRANGE.", "key start end")
                .does(this::getRange);
    }

    private void append(Call call) {
        byte[] suffix = call.raw(2);
        change(call, old -> {
            StringCommands.checkLength((long) old.length + suffix.length);
            byte[] value = Arrays.copyOf(old, old.length + suffix.length);
            System.arraycopy(suffix, 0, value, old.length, suffix.length);
            return value;
        });
    }

    private void setRange(Call call) {
        long offset = call.integer(2);
        if (offset < 0) {
            throw new CommandException("ERR offset is out of range");
        }
        byte[] part = call.raw(3);
        if (part.length == 0) {
            call.reply(
                    call.store().metadata(call.bytes(1)),
                    found -> Reply.integer(found.map(KeyInfo::valueLength).orElse(0)));
            return;
        }
        if (offset > Integer.MAX_VALUE) {
            StringCommands.checkLength(Long.MAX_VALUE);
        }
        StringCommands.checkLength(offset + part.length);
        change(call, old -> {
            byte[] value = Arrays.copyOf(old, Math.max(old.length, (int) offset + part.length));
            System.arraycopy(part, 0, value, (int) offset, part.length);
            return value;
        });
    }

    /**
     * Replaces a key's value with the result of {@code function} and replies with the new length. A missing key counts
     * as an empty value. The expiry is kept.
     */
    private void change(Call call, UnaryOperator<byte[]> function) {
        Bytes key = call.bytes(1);
        atomic.run(call, List.of(key), overlay -> {
            byte[] value =
                    function.apply(overlay.get(key).map(UnsafeBytes::array).orElse(NOTHING));
            overlay.put(key, UnsafeBytes.wrap(value), Expiry.keep());
            return Reply.integer(value.length);
        });
    }

    private void getRange(Call call) {
        long start = call.integer(2);
        long end = call.integer(3);
        call.reply(call.store().get(call.bytes(1)), found -> {
            byte[] value = found.isPresent() ? UnsafeBytes.array(found.get().value()) : NOTHING;
            return Reply.bulk(slice(value, start, end));
        });
    }

    /** Returns the bytes from {@code start} to {@code end}, inclusive. Negative positions count from the end. */
    static byte[] slice(byte[] value, long start, long end) {
        if (start < 0 && end < 0 && start > end) {
            return NOTHING;
        }
        long from = Math.max(0, start < 0 ? value.length + start : start);
        long to = Math.min(value.length - 1L, Math.max(0, end < 0 ? value.length + end : end));
        if (value.length == 0 || from > to) {
            return NOTHING;
        }
        return from == 0 && to == value.length - 1L ? value : Arrays.copyOfRange(value, (int) from, (int) to + 1);
    }
}
