package io.elastickv.redis.internal.resp;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Parses requests from a byte stream. A request is either an array of bulk strings or a line of text (an inline
 * command). The error messages match Redis's {@code networking.c}. Not thread-safe.
 *
 * <p>A client cannot make the parser allocate memory just by announcing a large length. The parser allocates a string
 * only after the string or its first 16 KiB have arrived, and only if its owner has room for the whole string.
 */
public final class RequestParser {

    /** The size limits for a request. */
    public record Limits(int maxStringBytes, int maxArguments, long maxRequestBytes) {}

    private static final int MAX_LINE_BYTES = 64 * 1024;
    private static final int UNAUTHENTICATED_ARGUMENTS = 10;
    private static final int UNAUTHENTICATED_STRING_BYTES = 16384;
    private static final int OVERHEAD_PER_ARGUMENT_BYTES = 32;
    /** The number of arguments that Redis accepted before version 7, and that the adapter accepts on a large heap. */
    public static final int MAX_ARGUMENTS = 1024 * 1024;

    /** From this many received bytes on, a string is collected in its own array instead of in the input buffer. */
    private static final int LONG_STRING_BYTES = 16 * 1024;

    private static final int FEW_ARGUMENTS = 16;

    /** The memory that the sets and maps of a running command need for each of many arguments. */
    private static final int RUNNING_ARGUMENT_BYTES = 224;

    private static final byte[][] EMPTY = new byte[0][];

    private final Limits limits;
    private final LongPredicate room;
    private boolean authenticated = true;

    /** The number of strings still missing from the current array, or 0 if no array is being read. */
    private int missing;

    private int stringLength = -1;

    /** The string that is arriving, of which {@link #filled} bytes have been read, or null. */
    private byte @Nullable [] partial;

    private int filled;
    private byte[][] arguments = EMPTY;
    private int count;
    private long requestBytes;

    /**
     * Creates a parser for a new stream.
     *
     * @param room tells whether the current request may grow to a size. If not, {@link #next} returns null and asks
     *     again when it is called next.
     */
    public RequestParser(Limits limits, LongPredicate room) {
        this.limits = limits;
        this.room = room;
    }

    /** Returns the memory that a command needs while it runs, in addition to its arguments. */
    public static long runningBytes(int arguments) {
        return (long) Math.max(0, arguments - FEW_ARGUMENTS) * RUNNING_ARGUMENT_BYTES;
    }

    /** Drops the incomplete request of a stream that has ended. */
    public void discard() {
        missing = 0;
        arguments = EMPTY;
        partial = null;
    }

    /** Sets whether the client has authenticated. As in Redis, unauthenticated clients have lower size limits. */
    public void authenticated(boolean value) {
        authenticated = value;
    }

    /**
     * Reads the next request.
     *
     * @param in the received bytes; the parser may consume part of an incomplete request
     * @return the request, which has at least one argument, or null if more bytes are needed
     */
    public byte @Nullable [][] next(ByteBuf in) throws ProtocolException {
        while (true) {
            if (missing == 0) {
                if (!in.isReadable()) {
                    return null;
                }
                if (in.getByte(in.readerIndex()) != '*') {
                    byte @Nullable [][] words = line(in);
                    if (words == null || words.length > 0) {
                        return words;
                    }
                    continue;
                }
                if (!arrayHeader(in)) {
                    return null;
                }
                continue;
            }
            if (!string(in)) {
                return null;
            }
            if (missing == 0) {
                byte[][] request = count == arguments.length ? arguments : Arrays.copyOf(arguments, count);
                arguments = EMPTY;
                return request;
            }
        }
    }

    private boolean arrayHeader(ByteBuf in) throws ProtocolException {
        int end = in.bytesBefore((byte) '\r');
        if (end < 0) {
            if (in.readableBytes() > MAX_LINE_BYTES) {
                throw new ProtocolException("too big mbulk count string");
            }
            return false;
        }
        if (in.readableBytes() < end + 2) {
            return false;
        }
        long length = number(in, in.readerIndex() + 1, in.readerIndex() + end);
        if (length == NOT_A_NUMBER || length > MAX_ARGUMENTS) {
            throw new ProtocolException("invalid multibulk length");
        }
        if (length > limits.maxArguments()) {
            throw new ProtocolException("invalid multibulk length: the server's heap allows " + limits.maxArguments()
                    + " arguments; split the command, or increase the heap");
        }
        if (length > UNAUTHENTICATED_ARGUMENTS && !authenticated) {
            throw new ProtocolException("unauthenticated multibulk length");
        }
        in.skipBytes(end + 2);
        if (length > 0) {
            missing = (int) length;
            stringLength = -1;
            arguments = new byte[(int) Math.min(length, 16)][];
            count = 0;
            requestBytes = 0;
        }
        return true;
    }

    private boolean string(ByteBuf in) throws ProtocolException {
        if (stringLength < 0) {
            int end = in.bytesBefore((byte) '\r');
            if (end < 0) {
                if (in.readableBytes() > MAX_LINE_BYTES) {
                    throw new ProtocolException("too big bulk count string");
                }
                return false;
            }
            if (in.readableBytes() < end + 2) {
                return false;
            }
            byte type = in.getByte(in.readerIndex());
            if (type != '$') {
                throw new ProtocolException("expected '$', got '" + (char) (type & 0xff) + "'");
            }
            long length = number(in, in.readerIndex() + 1, in.readerIndex() + end);
            if (length < 0 || length > limits.maxStringBytes()) {
                throw new ProtocolException("invalid bulk length");
            }
            if (length > UNAUTHENTICATED_STRING_BYTES && !authenticated) {
                throw new ProtocolException("unauthenticated bulk length");
            }
            long grown = requestBytes + length + OVERHEAD_PER_ARGUMENT_BYTES;
            if (grown > limits.maxRequestBytes()) {
                throw new ProtocolException("too big request");
            }
            if (!room.test(grown + runningBytes(count + 1))) {
                return false;
            }
            requestBytes = grown;
            in.skipBytes(end + 2);
            stringLength = (int) length;
        }
        byte[] bytes = partial;
        if (bytes == null) {
            if (in.readableBytes() < Math.min(stringLength + 2, LONG_STRING_BYTES)) {
                return false;
            }
            bytes = new byte[stringLength];
            filled = 0;
        }
        int available = Math.min(stringLength - filled, in.readableBytes());
        in.readBytes(bytes, filled, available);
        filled += available;
        if (in.readableBytes() < 2) {
            partial = bytes;
            return false;
        }
        partial = null;
        in.skipBytes(2);
        if (count == arguments.length) {
            arguments = Arrays.copyOf(arguments, Math.min(count * 2, count + missing));
        }
        arguments[count++] = bytes;
        missing--;
        stringLength = -1;
        return true;
    }

    private byte @Nullable [][] line(ByteBuf in) throws ProtocolException {
        int end = in.bytesBefore((byte) '\n');
        if (end < 0) {
            if (in.readableBytes() > MAX_LINE_BYTES) {
                throw new ProtocolException("too big inline request");
            }
            return null;
        }
        byte[] bytes = new byte[end];
        in.readBytes(bytes);
        in.skipBytes(1);
        int length = end > 0 && bytes[end - 1] == '\r' ? end - 1 : end;
        List<byte[]> words = InlineSplitter.split(bytes, length);
        if (words == null) {
            throw new ProtocolException("unbalanced quotes in request");
        }
        return words.toArray(EMPTY);
    }

    private static final long NOT_A_NUMBER = Long.MIN_VALUE;

    /**
     * Parses a length as strictly as Redis's {@code string2ll}, which rejects a plus sign, leading zeros and spaces.
     * Accepts at most 18 digits, which is far more than any valid length needs.
     */
    private static long number(ByteBuf in, int from, int to) {
        int at = from;
        boolean negative = at < to && in.getByte(at) == '-';
        if (negative) {
            at++;
        }
        int digits = to - at;
        if (digits < 1 || digits > 18) {
            return NOT_A_NUMBER;
        }
        long value = 0;
        for (int i = at; i < to; i++) {
            int digit = in.getByte(i) - '0';
            if (digit < 0 || digit > 9) {
                return NOT_A_NUMBER;
            }
            value = value * 10 + digit;
        }
        boolean leadingZero = in.getByte(at) == '0' && (digits > 1 || negative);
        if (leadingZero) {
            return NOT_A_NUMBER;
        }
        return negative ? -value : value;
    }
}
