package io.elastickv.redis.internal.resp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes replies into buffers. A buffer is passed to a sink when the buffer is full or when {@link #flush()} is
 * called. Large strings are passed on without copying. Not thread-safe.
 */
public final class ReplyWriter {

    private static final int BUFFER_BYTES = 16 * 1024;
    private static final int COPY_LIMIT_BYTES = 8 * 1024;
    private static final byte[] OK = "+OK\r\n".getBytes(UTF_8);
    private static final byte[] MIN_LONG = Long.toString(Long.MIN_VALUE).getBytes(UTF_8);

    private final ByteBufAllocator allocator;
    private final Consumer<ByteBuf> sink;
    private @Nullable ByteBuf buffer;

    /** Creates a writer. {@code sink} takes ownership of each buffer that it receives. */
    public ReplyWriter(ByteBufAllocator allocator, Consumer<ByteBuf> sink) {
        this.allocator = allocator;
        this.sink = sink;
    }

    /** Writes one reply. */
    public void write(Reply reply, boolean resp3) {
        if (reply instanceof Reply.Simple simple) {
            if (simple.line().equals("OK")) {
                room(OK.length).writeBytes(OK);
            } else {
                line('+', simple.line());
            }
        } else if (reply instanceof Reply.Bulk bulk) {
            string(bulk.bytes());
        } else if (reply instanceof Reply.Int integer) {
            number(':', integer.value());
        } else if (reply instanceof Reply.Array array) {
            number('*', array.items().size());
            all(array.items(), resp3);
        } else if (reply instanceof Reply.Encoded encoded) {
            number('*', encoded.count());
            encoded.chunks().forEach(this::bytes);
        } else if (reply instanceof Reply.Null none) {
            room(5).writeCharSequence(resp3 ? "_\r\n" : none.array() ? "*-1\r\n" : "$-1\r\n", UTF_8);
        } else if (reply instanceof Reply.Failure failure) {
            line('-', failure.line());
        } else if (reply instanceof Reply.Dictionary dictionary) {
            List<Reply> items = dictionary.keysAndValues();
            number(resp3 ? '%' : '*', resp3 ? items.size() / 2 : items.size());
            all(items, resp3);
        } else if (reply instanceof Reply.Group group) {
            number(resp3 ? '~' : '*', group.items().size());
            all(group.items(), resp3);
        } else if (reply instanceof Reply.Verbatim verbatim) {
            verbatim(verbatim.bytes(), resp3);
        } else if (reply instanceof Reply.Real real) {
            digits(',', Reals.format(real.value()), resp3);
        } else if (reply instanceof Reply.BigNumber number) {
            digits('(', number.digits(), resp3);
        } else if (reply instanceof Reply.Push push) {
            number(resp3 ? '>' : '*', push.items().size());
            all(push.items(), resp3);
        } else if (reply instanceof Reply.Bool bool) {
            if (resp3) {
                line('#', bool.value() ? "t" : "f");
            } else {
                number(':', bool.value() ? 1 : 0);
            }
        } else if (reply instanceof Reply.Blocked blocked) {
            write(blocked.onTimeout(), resp3);
        }
    }

    private void digits(char type, String text, boolean resp3) {
        if (resp3) {
            line(type, text);
        } else {
            string(text.getBytes(ISO_8859_1));
        }
    }

    /** Passes the buffered bytes to the sink. */
    public void flush() {
        ByteBuf full = buffer;
        if (full != null) {
            buffer = null;
            sink.accept(full);
        }
    }

    /** Releases the buffered bytes without passing them to the sink. */
    public void discard() {
        ByteBuf unsent = buffer;
        if (unsent != null) {
            buffer = null;
            unsent.release();
        }
    }

    private void all(List<Reply> items, boolean resp3) {
        for (Reply item : items) {
            write(item, resp3);
        }
    }

    private void string(byte[] bytes) {
        number('$', bytes.length);
        bytes(bytes);
        end();
    }

    private void bytes(byte[] bytes) {
        if (bytes.length <= COPY_LIMIT_BYTES) {
            room(bytes.length + 2).writeBytes(bytes);
        } else {
            flush();
            sink.accept(Unpooled.wrappedBuffer(bytes));
        }
    }

    private void verbatim(byte[] bytes, boolean resp3) {
        if (!resp3) {
            string(bytes);
            return;
        }
        number('=', bytes.length + 4L);
        room(bytes.length + 6).writeCharSequence("txt:", UTF_8);
        room(bytes.length + 2).writeBytes(bytes);
        end();
    }

    /**
     * Writes a status or error line. As in Redis, line breaks become spaces, because they would break the framing. The
     * line is encoded in Latin-1, so any bytes quoted from a request reach the client unchanged.
     */
    private void line(char type, String text) {
        byte[] bytes = text.getBytes(ISO_8859_1);
        for (int i = 0; i < bytes.length; i++) {
            if (bytes[i] == '\r' || bytes[i] == '\n') {
                bytes[i] = ' ';
            }
        }
        room(bytes.length + 3).writeByte(type).writeBytes(bytes);
        end();
    }

    private void end() {
        room(2).writeShort('\r' << 8 | '\n');
    }

    private void number(char type, long value) {
        ByteBuf out = room(24).writeByte(type);
        if (value == Long.MIN_VALUE) {
            out.writeBytes(MIN_LONG);
        } else {
            if (value < 0) {
                out.writeByte('-');
            }
            long rest = Math.abs(value);
            int digits = 1;
            for (long power = 10; digits < 19 && rest >= power; power *= 10) {
                digits++;
            }
            int at = out.writerIndex();
            out.writerIndex(at + digits);
            for (int i = at + digits - 1; i >= at; i--) {
                out.setByte(i, (int) ('0' + rest % 10));
                rest /= 10;
            }
        }
        out.writeShort('\r' << 8 | '\n');
    }

    private ByteBuf room(int bytes) {
        ByteBuf out = buffer;
        if (out != null && out.writableBytes() < bytes) {
            flush();
            out = null;
        }
        if (out == null) {
            out = allocator.buffer(Math.max(BUFFER_BYTES, bytes));
            buffer = out;
        }
        return out;
    }
}
