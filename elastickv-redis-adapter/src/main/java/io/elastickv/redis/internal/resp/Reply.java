package io.elastickv.redis.internal.resp;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.HeapLimits;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable reply to a client, independent of the protocol version. {@link ReplyWriter} encodes a reply as RESP2 or
 * RESP3. A reply does not copy the byte arrays that it is given, so the caller must not modify those arrays afterwards.
 */
public sealed interface Reply {

    /**
     * The maximum memory, in bytes (see {@link #weight}), of a reply that contains several values. The limit does not
     * apply to a reply with a single value, which may be as large as the store allows.
     */
    long MAX_BYTES = Math.min(64L << 20, Math.max(17L << 20, HeapLimits.PAGE_BYTES));

    /** A placeholder that sends no bytes to the client. */
    record Nothing() implements Reply {}

    /** A floating point number, written as a bulk string in RESP2. {@link Reals#format} produces the digits. */
    record Real(double value) implements Reply {}

    /** A truth value, written as the integer 1 or 0 in RESP2. */
    record Bool(boolean value) implements Reply {}

    /** An integer of any size, given as decimal digits and written as a bulk string in RESP2. */
    record BigNumber(String digits) implements Reply {}

    /** A message that does not answer a request, written as an array in RESP2. */
    record Push(List<Reply> items) implements Reply {}

    /**
     * The result of a blocking command that found nothing to return. The adapter normally does not send this result to
     * the client, but waits until one of the keys changes and then runs the command again. If the result is sent to a
     * client nevertheless, it is encoded as the reply {@code onTimeout}.
     *
     * @param keys the store keys to wait for
     * @param versions the version of each key that the command saw, or 0 for an absent key
     * @param timeoutMillis the maximum time to wait, or 0 to wait forever
     * @param retryArguments the command to run after a change, or null to repeat the original command
     */
    @SuppressWarnings("ArrayRecordComponent") // Replies are never compared.
    record Blocked(
            List<Bytes> keys, long[] versions, long timeoutMillis, Reply onTimeout, byte @Nullable [][] retryArguments)
            implements Reply {}

    /** A status line. */
    record Simple(String line) implements Reply {}

    /** An error line, including the error code. Line breaks are written as spaces. */
    record Failure(String line) implements Reply {}

    /** An integer. */
    record Int(long value) implements Reply {}

    /** A binary-safe bulk string. */
    @SuppressWarnings("ArrayRecordComponent")
    record Bulk(byte[] bytes) implements Reply {}

    /** Human-readable text, written as a verbatim string in RESP3 and as a bulk string in RESP2. */
    @SuppressWarnings("ArrayRecordComponent")
    record Verbatim(byte[] bytes) implements Reply {}

    /** An array of replies. */
    record Array(List<Reply> items) implements Reply {}

    /** An array of strings that are already encoded, which saves an object for each string. See {@link StringArray}. */
    record Encoded(int count, List<byte[]> chunks) implements Reply {}

    /** A set, written as an array in RESP2. */
    record Group(List<Reply> items) implements Reply {}

    /** A map, given as alternating keys and values and written as an array in RESP2. */
    record Dictionary(List<Reply> keysAndValues) implements Reply {}

    /** A null reply. In RESP2, {@code array} selects a null array instead of a null bulk string. */
    record Null(boolean array) implements Reply {}

    /** Returns an integer reply. */
    static Reply integer(long value) {
        if (value == 0) {
            return Replies.ZERO;
        }
        return value == 1 ? Replies.ONE : new Int(value);
    }

    /** Returns the integer reply 1 for true and 0 for false. */
    static Reply integer(boolean value) {
        return value ? Replies.ONE : Replies.ZERO;
    }

    /** Returns a floating point reply. */
    static Reply real(double value) {
        return new Real(value);
    }

    /** Returns a bulk string reply, or a null reply if {@code bytes} is null. */
    static Reply bulkOrNull(byte @Nullable [] bytes) {
        return bytes == null ? Replies.NULL : new Bulk(bytes);
    }

    /** Returns a bulk string reply. */
    static Reply bulk(byte[] bytes) {
        return new Bulk(bytes);
    }

    /** Returns a bulk string reply that contains the text in UTF-8. */
    static Reply bulk(String text) {
        return new Bulk(text.getBytes(UTF_8));
    }

    /** Returns a reply of human-readable text. */
    static Reply verbatim(String text) {
        return new Verbatim(text.getBytes(UTF_8));
    }

    /** Returns a status reply. */
    static Reply simple(String line) {
        return new Simple(line);
    }

    /** Returns an error reply. The line must start with the error code. */
    static Reply error(String line) {
        return new Failure(line);
    }

    /** Returns an array reply. */
    static Reply array(Reply... items) {
        return new Array(List.of(items));
    }

    /** Returns an array reply. */
    static Reply array(List<Reply> items) {
        return new Array(items);
    }

    /** Returns a map reply from alternating names and values. */
    static Reply map(Object... namesAndValues) {

        List<Reply> items = new ArrayList<>(namesAndValues.length);
        for (Object item : namesAndValues) {
            if (item instanceof Reply reply) {
                items.add(reply);
            } else if (item instanceof Number number) {
                items.add(integer(number.longValue()));
            } else {
                items.add(bulk(item.toString()));
            }
        }
        return new Dictionary(items);
    }

    /** Returns the approximate memory, in bytes, that this reply occupies. */
    default long weight() {
        if (this instanceof Bulk bulk) {
            return 32L + bulk.bytes().length;
        }
        if (this instanceof Array array) {
            return weightOf(array.items());
        }
        if (this instanceof Dictionary dictionary) {
            return weightOf(dictionary.keysAndValues());
        }
        if (this instanceof Group group) {
            return weightOf(group.items());
        }
        if (this instanceof Push push) {
            return weightOf(push.items());
        }
        if (this instanceof Encoded encoded) {
            return 32
                    + encoded.chunks().stream()
                            .mapToLong(chunk -> 32L + chunk.length)
                            .sum();
        }
        if (this instanceof Simple simple) {
            return 32L + simple.line().length();
        }
        if (this instanceof BigNumber number) {
            return 32L + number.digits().length();
        }
        if (this instanceof Verbatim verbatim) {
            return 32L + verbatim.bytes().length;
        }
        if (this instanceof Failure failure) {
            return 32L + failure.line().length();
        }
        return 32;
    }

    private static long weightOf(List<Reply> items) {
        long sum = 32;
        for (Reply item : items) {
            sum += item.weight();
        }
        return sum;
    }
}
