package io.elastickv.lua.internal.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.lua.internal.vm.Meter;
import io.elastickv.lua.internal.vm.Numbers;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;

/** Converts between Lua values and Redis replies by the rules of Redis 7.0. */
final class ReplyConverter {

    /** The deepest nesting of a reply. The limit also ends the conversion of a cyclic table. */
    private static final int MAX_DEPTH = 100;

    /** The longest status or error line. */
    private static final int MAX_LINE = 64 << 10;

    private static final int REPLY_BYTES = 40;

    private final Meter meter;
    private final boolean resp3;

    /** Creates a converter. {@code resp3} is the protocol that the script has selected, not the client's protocol. */
    ReplyConverter(Meter meter, boolean resp3) {
        this.meter = meter;
        this.resp3 = resp3;
    }

    static String text(Meter meter, byte[] bytes) {
        meter.allocateString(bytes.length);
        return new String(bytes, ISO_8859_1);
    }

    /** Returns the part of a Lua string that fits a status or error line, which ends at a zero byte. */
    static String line(String text) {
        int zero = text.indexOf(0);
        return text.substring(0, Math.min(MAX_LINE, zero < 0 ? text.length() : zero))
                .replace('\r', ' ')
                .replace('\n', ' ');
    }

    /** Returns the table that represents an error line. A line of one word gets the error code {@code ERR}. */
    static Table errorTable(Meter meter, String error) {
        String line = error.indexOf(' ') < 0 ? "ERR " + error : error;
        meter.allocateString(line.length());
        int end = line.length();
        while (line.charAt(end - 1) == '\r' || line.charAt(end - 1) == '\n') {
            end--;
        }
        return tagged(meter, "err", line.substring(0, end));
    }

    static Table tagged(Meter meter, String tag, Object value) {
        Table table = new Table(meter, 0, 1);
        table.put(meter, tag, value);
        return table;
    }

    Object toLua(Reply reply) {
        meter.step();
        return switch (reply) {
            case Reply.Bulk bulk -> text(meter, bulk.bytes());
            case Reply.Int integer -> (double) integer.value();
            case Reply.Simple status -> tagged(meter, "ok", status.line());
            case Reply.Failure failure -> {
                Table error = errorTable(meter, failure.line());
                error.put(meter, "ignore_error_stats_update", true);
                yield error;
            }
            case Reply.Array array -> list(array.items());
            case Reply.Null _ -> resp3 ? null : Boolean.FALSE;
            case Reply.Real real -> resp3 ? tagged(meter, "double", real.value()) : realAsText(real.value());
            case Reply.Bool flag -> resp3 ? (Object) flag.value() : (Object) (flag.value() ? 1.0 : 0.0);
            case Reply.BigNumber big -> resp3 ? tagged(meter, "big_number", big.digits()) : big.digits();
            case Reply.Verbatim verbatim ->
                resp3 ? verbatim(text(meter, verbatim.bytes())) : text(meter, verbatim.bytes());
            case Reply.Group set -> resp3 ? tagged(meter, "set", entries(set.items(), 1)) : list(set.items());
            case Reply.Dictionary map ->
                resp3 ? tagged(meter, "map", entries(map.keysAndValues(), 2)) : list(map.keysAndValues());
            default -> throw new IllegalArgumentException("a script cannot receive a reply of " + reply.getClass());
        };
    }

    private String realAsText(double value) {
        meter.allocateString(24);
        return Numbers.general(value, 17);
    }

    private Table verbatim(String text) {
        Table content = tagged(meter, "string", text);
        content.put(meter, "format", "txt");
        return tagged(meter, "verbatim_string", content);
    }

    private Table list(List<Reply> items) {
        Table table = new Table(meter, items.size(), 0);
        for (int i = 0; i < items.size(); i++) {
            table.setItem(meter, i + 1L, toLua(items.get(i)));
        }
        return table;
    }

    /** Converts the members of a set, for a stride of 1, or the keys and values of a map, for a stride of 2. */
    private Table entries(List<Reply> items, int stride) {
        Table table = new Table(meter, 0, items.size() / stride);
        for (int i = 0; i < items.size(); i += stride) {
            table.put(meter, toLua(items.get(i)), stride == 1 ? (Object) true : toLua(items.get(i + 1)));
        }
        return table;
    }

    Reply toReply(Object value, int depth) {
        meter.step();
        meter.allocate(REPLY_BYTES);
        return switch (value) {
            case String text -> Reply.bulk(bytes(text));
            case Double number -> Reply.integer(Numbers.toLong(number));
            case Boolean flag -> resp3 ? new Reply.Bool(flag) : flag ? Replies.ONE : Replies.NULL;
            case Table table ->
                depth < MAX_DEPTH ? tableToReply(table, depth + 1) : Reply.error("ERR reached lua stack limit");
            case null, default -> Replies.NULL;
        };
    }

    private byte[] bytes(String text) {
        meter.allocateString(text.length());
        return text.getBytes(ISO_8859_1);
    }

    private String meteredLine(String text) {
        meter.allocateString(text.length());
        return line(text);
    }

    private Reply tableToReply(Table table, int depth) {
        if (table.get("err") instanceof String error) {
            return Reply.error(meteredLine(error));
        } else if (table.get("ok") instanceof String status) {
            return Reply.simple(meteredLine(status));
        } else if (table.get("double") instanceof Double number) {
            return new Reply.Real(number);
        } else if (table.get("big_number") instanceof String digits) {
            return new Reply.BigNumber(meteredLine(digits));
        } else if (table.get("verbatim_string") instanceof Table verbatim
                && verbatim.get("format") instanceof String
                && verbatim.get("string") instanceof String text) {
            return new Reply.Verbatim(bytes(text));
        } else if (table.get("map") instanceof Table map) {
            return new Reply.Dictionary(keys(map, true, depth));
        } else if (table.get("set") instanceof Table set) {
            return new Reply.Group(keys(set, false, depth));
        }
        List<Reply> items = new ArrayList<>();
        for (long i = 1; table.item(i) != null; i++) {
            items.add(toReply(table.item(i), depth));
        }
        return Reply.array(items);
    }

    private List<Reply> keys(Table table, boolean withValues, int depth) {
        List<Reply> items = new ArrayList<>();
        for (int at = table.nextPosition(0); at >= 0; at = table.nextPosition(at + 1)) {
            items.add(toReply(table.keyAt(at), depth));
            if (withValues) {
                items.add(toReply(table.valueAt(at), depth));
            }
        }
        return items;
    }
}
