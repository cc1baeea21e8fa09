package io.elastickv.redis.internal.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.redis.internal.resp.Reply;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A Redis request in flight. A call holds the arguments that the client sent and accepts the reply. Handlers run on the
 * connection's event loop and must not block. A handler completes the call exactly once, from any thread, with
 * {@code reply} or {@code fail}.
 */
public abstract class Call {

    private static final byte[][] NOTHING = new byte[0][];

    private byte[][] arguments;

    /**
     * Creates a call whose first argument is the command name. The call takes ownership of the arrays, so the caller
     * must not modify them afterwards.
     */
    protected Call(byte[][] arguments) {
        this.arguments = arguments;
    }

    /**
     * Drops the references to the arguments of a completed call, to free their memory. The call itself may stay in
     * memory for a long time while its reply waits to be written.
     */
    protected final void forget() {
        arguments = NOTHING;
    }

    /** Returns the client that sent the request. */
    public abstract ClientState client();

    /**
     * Returns the store that the command operates on, configured with the adapter's operation timeout. Inside a
     * transaction, the result is not the plain store but the transaction's view of the store. Handlers must therefore
     * always call this method instead of keeping a reference to the store.
     */
    public abstract AsyncKeyValueStore store();

    /** Completes the call with the given reply. */
    public abstract void reply(Reply reply);

    /** Completes the call with the error reply that corresponds to {@code failure}. */
    public final void fail(Throwable failure) {
        reply(Failures.replyTo(failure));
    }

    /** Completes the call when {@code future} completes, converting the future's value with {@code toReply}. */
    public final <T> void reply(CompletableFuture<T> future, Function<? super T, Reply> toReply) {
        Futures.whenDone(future, (value, failure) -> {
            if (failure != null) {
                fail(failure);
                return;
            }
            Reply reply;
            try {
                reply = toReply.apply(value);
            } catch (Throwable unexpected) {
                fail(unexpected);
                return;
            }
            reply(reply);
        });
    }

    /** Completes the call with the result of {@code future}. */
    public final void reply(CompletableFuture<Reply> future) {
        reply(future, Function.identity());
    }

    /** Returns the number of arguments, including the command name. */
    public final int size() {
        return arguments.length;
    }

    /** Returns all arguments, starting with the command name. The caller must not modify the arrays. */
    public final byte[][] arguments() {
        return arguments;
    }

    /** Returns the bytes of an argument. The caller must not modify the array. */
    public final byte[] raw(int index) {
        return arguments[index];
    }

    /** Returns an argument as a key or value, without copying. */
    public final Bytes bytes(int index) {
        return UnsafeBytes.wrap(arguments[index]);
    }

    /** Returns an argument decoded as UTF-8. */
    public final String text(int index) {
        return new String(arguments[index], UTF_8);
    }

    /** Returns an argument decoded with one character per byte, which is the form in which user names are stored. */
    final String latin1(int index) {
        return new String(arguments[index], ISO_8859_1);
    }

    /** Returns whether an argument equals {@code word}, ignoring case. {@code word} must be lower-case ASCII. */
    public final boolean is(int index, String word) {
        return Ascii.equal(arguments[index], word);
    }

    /**
     * Parses an argument as a 64-bit integer.
     *
     * @throws CommandException if the argument is not a 64-bit integer
     */
    public final long integer(int index) {
        return integer(index, "ERR value is not an integer or out of range");
    }

    /**
     * Parses an argument as a 32-bit integer.
     *
     * @throws CommandException if the argument is not a 32-bit integer
     */
    public final int int32(int index) {
        long value = integer(index);
        if (value < Integer.MIN_VALUE || value > Integer.MAX_VALUE) {
            throw new CommandException(
                    "ERR value is out of range, value must between " + Integer.MIN_VALUE + " and " + Integer.MAX_VALUE);
        }
        return (int) value;
    }

    /**
     * Parses an argument as a timeout in milliseconds.
     *
     * @throws CommandException if the argument is negative or not an integer
     */
    public final long timeoutMillis(int index) {
        long value = integer(index, "ERR timeout is not an integer or out of range");
        if (value < 0) {
            throw new CommandException("ERR timeout is negative");
        }
        return value;
    }

    /**
     * Parses an argument as a 64-bit integer. If the argument is invalid, the call fails with the reply {@code error}.
     */
    public final long integer(int index, String error) {
        long[] value = new long[1];
        if (!Ascii.parseLong(arguments[index], value)) {
            throw new CommandException(error);
        }
        return value[0];
    }
}
