package io.elastickv.redis.internal.command.leader;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes replies for the way from the leader to the adapter. Each reply starts with a byte that names its kind. */
public final class ReplyCodec {

    /** The deepest nesting of arrays that a reply may have. */
    static final int MAX_DEPTH = 1024;

    private ReplyCodec() {}

    /** Returns the encoded reply, or null if the reply is too large to be the result of a function. */
    public static @Nullable Bytes encode(Reply reply) {
        return Wire.encode(out -> write(out, reply, 0));
    }

    /**
     * Decodes a reply.
     *
     * @throws IllegalArgumentException if the bytes are malformed
     */
    public static Reply decode(Bytes bytes) {
        return Wire.decode(bytes, in -> read(in, 0));
    }

    private static void write(ByteWriter out, Reply reply, int depth) {
        switch (reply) {
            case Reply.Bulk bulk -> {
                out.putByte('$');
                out.putBytes(bulk.bytes());
            }
            case Reply.Int integer -> {
                out.putByte(':');
                out.putLong(integer.value());
            }
            case Reply.Array array -> writeAll(out, '*', array.items(), depth);
            case Reply.Simple simple -> {
                out.putByte('+');
                Wire.putLatin1(out, simple.line());
            }
            case Reply.Null none -> {
                out.putByte('_');
                out.putBoolean(none.array());
            }
            case Reply.Failure failure -> {
                out.putByte('-');
                Wire.putLatin1(out, failure.line());
            }
            case Reply.Real real -> {
                out.putByte(',');
                out.putLong(Double.doubleToLongBits(real.value()));
            }
            case Reply.Dictionary dictionary -> writeAll(out, '%', dictionary.keysAndValues(), depth);
            case Reply.Group group -> writeAll(out, '~', group.items(), depth);
            case Reply.Push push -> writeAll(out, '>', push.items(), depth);
            case Reply.Bool bool -> {
                out.putByte('#');
                out.putBoolean(bool.value());
            }
            case Reply.BigNumber number -> {
                out.putByte('(');
                Wire.putLatin1(out, number.digits());
            }
            case Reply.Verbatim verbatim -> {
                out.putByte('=');
                out.putBytes(verbatim.bytes());
            }
            case Reply.Blocked blocked -> {
                out.putByte('B');
                writeBlocked(out, blocked, depth);
            }
            default -> out.putByte('N');
        }
    }

    private static void writeAll(ByteWriter out, char kind, List<Reply> items, int depth) {
        if (depth == MAX_DEPTH) {
            write(out, Reply.error("ERR the reply is nested more than " + MAX_DEPTH + " levels deep"), depth);
            return;
        }
        out.putByte(kind);
        out.putVarint(items.size());
        for (Reply item : items) {
            write(out, item, depth + 1);
        }
    }

    private static void writeBlocked(ByteWriter out, Reply.Blocked blocked, int depth) {
        out.putVarint(blocked.keys().size());
        for (int i = 0; i < blocked.keys().size(); i++) {
            out.putBytes(UnsafeBytes.array(blocked.keys().get(i)));
            out.putLong(blocked.versions()[i]);
        }
        out.putLong(blocked.timeoutMillis());
        write(out, blocked.onTimeout(), depth + 1);
        Wire.putArguments(out, blocked.retryArguments() == null ? new byte[0][] : blocked.retryArguments());
    }

    private static Reply read(ByteReader in, int depth) {
        if (depth > MAX_DEPTH) {
            throw new MalformedMessageException("a reply is nested too deeply");
        }
        return switch (in.getByte()) {
            case '$' -> Reply.bulk(Wire.getBytes(in));
            case ':' -> Reply.integer(in.getLong());
            case '*' -> Reply.array(readAll(in, depth));
            case '+' -> Reply.simple(Wire.getLatin1(in));
            case '_' -> in.getByte() != 0 ? Replies.NULL_ARRAY : Replies.NULL;
            case '-' -> Reply.error(Wire.getLatin1(in));
            case ',' -> Reply.real(Double.longBitsToDouble(in.getLong()));
            case '%' -> new Reply.Dictionary(readAll(in, depth));
            case '~' -> new Reply.Group(readAll(in, depth));
            case '>' -> new Reply.Push(readAll(in, depth));
            case '#' -> new Reply.Bool(in.getByte() != 0);
            case '(' -> new Reply.BigNumber(Wire.getLatin1(in));
            case '=' -> new Reply.Verbatim(Wire.getBytes(in));
            case 'B' -> readBlocked(in, depth);
            case 'N' -> Replies.NONE;
            default -> throw new MalformedMessageException("a reply has an unknown kind");
        };
    }

    private static List<Reply> readAll(ByteReader in, int depth) {
        List<Reply> items = new ArrayList<>();
        for (int left = in.getLength(); left > 0; left--) {
            items.add(read(in, depth + 1));
        }
        return items;
    }

    private static Reply readBlocked(ByteReader in, int depth) {
        long[] versions = new long[in.getLength()];
        List<Bytes> keys = new ArrayList<>();
        for (int i = 0; i < versions.length; i++) {
            keys.add(UnsafeBytes.wrap(Wire.getBytes(in)));
            versions[i] = in.getLong();
        }
        long timeoutMillis = in.getLong();
        Reply onTimeout = read(in, depth + 1);
        byte[][] retry = Wire.getArguments(in);
        return new Reply.Blocked(keys, versions, timeoutMillis, onTimeout, retry.length == 0 ? null : retry);
    }
}
