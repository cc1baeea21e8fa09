package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes replies for the way from the leader to the adapter. Each reply starts with a byte that names its kind. */
final class ReplyCodec {

    /** The deepest nesting of arrays that a reply may have. */
    static final int MAX_DEPTH = 1024;

    private ReplyCodec() {}

    /** Returns the encoded reply, or null if the reply is too large to be the result of a function. */
    static @Nullable Bytes encode(Reply reply) {
        return Wire.encode(out -> write(out, reply, 0));
    }

    /**
     * Decodes a reply.
     *
     * @throws IllegalArgumentException if the bytes are malformed
     */
    static Reply decode(Bytes bytes) {
        return read(new Wire.In(bytes), 0);
    }

    private static void write(Wire.Out out, Reply reply, int depth) {
        if (reply instanceof Reply.Bulk bulk) {
            out.writeByte('$');
            out.writeBytes(bulk.bytes());
        } else if (reply instanceof Reply.Int integer) {
            out.writeByte(':');
            out.writeLong(integer.value());
        } else if (reply instanceof Reply.Array array) {
            writeAll(out, '*', array.items(), depth);
        } else if (reply instanceof Reply.Simple simple) {
            out.writeByte('+');
            out.writeText(simple.line());
        } else if (reply instanceof Reply.Null none) {
            out.writeByte('_');
            out.writeBoolean(none.array());
        } else if (reply instanceof Reply.Failure failure) {
            out.writeByte('-');
            out.writeText(failure.line());
        } else if (reply instanceof Reply.Real real) {
            out.writeByte(',');
            out.writeLong(Double.doubleToLongBits(real.value()));
        } else if (reply instanceof Reply.Dictionary dictionary) {
            writeAll(out, '%', dictionary.keysAndValues(), depth);
        } else if (reply instanceof Reply.Group group) {
            writeAll(out, '~', group.items(), depth);
        } else if (reply instanceof Reply.Push push) {
            writeAll(out, '>', push.items(), depth);
        } else if (reply instanceof Reply.Bool bool) {
            out.writeByte('#');
            out.writeBoolean(bool.value());
        } else if (reply instanceof Reply.BigNumber number) {
            out.writeByte('(');
            out.writeText(number.digits());
        } else if (reply instanceof Reply.Verbatim verbatim) {
            out.writeByte('=');
            out.writeBytes(verbatim.bytes());
        } else if (reply instanceof Reply.Blocked blocked) {
            out.writeByte('B');
            writeBlocked(out, blocked, depth);
        } else {
            out.writeByte('N');
        }
    }

    private static void writeAll(Wire.Out out, char kind, List<Reply> items, int depth) {
        if (depth == MAX_DEPTH) {
            write(out, Reply.error("ERR the reply is nested more than " + MAX_DEPTH + " levels deep"), depth);
            return;
        }
        out.writeByte(kind);
        out.writeInt(items.size());
        for (Reply item : items) {
            write(out, item, depth + 1);
        }
    }

    private static void writeBlocked(Wire.Out out, Reply.Blocked blocked, int depth) {
        out.writeInt(blocked.keys().size());
        for (int i = 0; i < blocked.keys().size(); i++) {
            out.writeBytes(UnsafeBytes.array(blocked.keys().get(i)));
            out.writeLong(blocked.versions()[i]);
        }
        out.writeLong(blocked.timeoutMillis());
        write(out, blocked.onTimeout(), depth + 1);
        out.writeArguments(blocked.retryArguments() == null ? new byte[0][] : blocked.retryArguments());
    }

    private static Reply read(Wire.In in, int depth) {
        if (depth > MAX_DEPTH) {
            throw in.malformed();
        }
        return switch (in.readByte()) {
            case '$' -> Reply.bulk(in.readBytes());
            case ':' -> Reply.integer(in.readLong());
            case '*' -> Reply.array(readAll(in, depth));
            case '+' -> Reply.simple(in.readText());
            case '_' -> in.readBoolean() ? Replies.NULL_ARRAY : Replies.NULL;
            case '-' -> Reply.error(in.readText());
            case ',' -> Reply.real(Double.longBitsToDouble(in.readLong()));
            case '%' -> new Reply.Dictionary(readAll(in, depth));
            case '~' -> new Reply.Group(readAll(in, depth));
            case '>' -> new Reply.Push(readAll(in, depth));
            case '#' -> new Reply.Bool(in.readBoolean());
            case '(' -> new Reply.BigNumber(in.readText());
            case '=' -> new Reply.Verbatim(in.readBytes());
            case 'B' -> readBlocked(in, depth);
            case 'N' -> Replies.NONE;
            default -> throw in.malformed();
        };
    }

    private static List<Reply> readAll(Wire.In in, int depth) {
        List<Reply> items = new ArrayList<>();
        for (int left = in.readCount(); left > 0; left--) {
            items.add(read(in, depth + 1));
        }
        return items;
    }

    private static Reply readBlocked(Wire.In in, int depth) {
        long[] versions = new long[in.readCount()];
        List<Bytes> keys = new ArrayList<>();
        for (int i = 0; i < versions.length; i++) {
            keys.add(UnsafeBytes.wrap(in.readBytes()));
            versions[i] = in.readLong();
        }
        long timeoutMillis = in.readLong();
        Reply onTimeout = read(in, depth + 1);
        byte[][] retry = in.readArguments();
        return new Reply.Blocked(keys, versions, timeoutMillis, onTimeout, retry.length == 0 ? null : retry);
    }
}
