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
 * One command on its way: what the client sent, and where the reply goes. Handlers run on the connection's event loop
 * and must not block; exactly one of {@code reply} and {@code fail} is called once, from any thread.
 */
public abstract class Call {

    private static final byte[][] NOTHING = new byte[0][];

    private byte[][] arguments;

    /** The arguments, the command's name first; they pass to the call and must not be changed afterwards. */
    protected Call(byte[][] arguments) {
        this.arguments = arguments;
    }

    /** Lets go of the arguments of a call that has ended: its reply may wait for long. */
    protected final void forget() {
        arguments = NOTHING;
    }

    /** The client that sent it. */
    public abstract ClientState client();

    /**
     * The store that the command works on, with the adapter's limit on the time of an operation. In a transaction it is
     * the transaction's view of the store: so handlers ask here, and nowhere else.
     */
    public abstract AsyncKeyValueStore store();

    /** Ends the call. */
    public abstract void reply(Reply reply);

    /** Ends the call with the error reply that stands for {@code failure}. */
    public final void fail(Throwable failure) {
        reply(Failures.replyTo(failure));
    }

    /** Ends the call when {@code future} completes. */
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

    /** Ends the call when {@code future} completes. */
    public final void reply(CompletableFuture<Reply> future) {
        reply(future, Function.identity());
    }

    /** The number of arguments, the command's name included. */
    public final int size() {
        return arguments.length;
    }

    /** All arguments, the command's name first; not to be changed. */
    public final byte[][] arguments() {
        return arguments;
    }

    /** An argument; not to be changed. */
    public final byte[] raw(int index) {
        return arguments[index];
    }

    /** An argument as a key or a value. */
    public final Bytes bytes(int index) {
        return UnsafeBytes.wrap(arguments[index]);
    }

    /** An argument as text. */
    public final String text(int index) {
        return new String(arguments[index], UTF_8);
    }

    /** An argument with one character for each byte, as the names of users are kept. */
    final String latin1(int index) {
        return new String(arguments[index], ISO_8859_1);
    }

    /** Whether an argument is this word; {@code word} is in lower case ASCII. */
    public final boolean is(int index, String word) {
        return Ascii.equal(arguments[index], word);
    }

    /**
     * An argument as a 64-bit integer.
     *
     * @throws CommandException if it is none
     */
    public final long integer(int index) {
        return integer(index, "ERR value is not an integer or out of range");
    }

    /**
     * An argument as a 32-bit integer.
     *
     * @throws CommandException if it is none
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
     * An argument that says how long to wait at most.
     *
     * @throws CommandException if it is no integer, or negative
     */
    public final long timeoutMillis(int index) {
        long value = integer(index, "ERR timeout is not an integer or out of range");
        if (value < 0) {
            throw new CommandException("ERR timeout is negative");
        }
        return value;
    }

    /** An argument as a 64-bit integer; {@code error} is the reply if it is none. */
    public final long integer(int index, String error) {
        long[] value = new long[1];
        if (!Ascii.parseLong(arguments[index], value)) {
            throw new CommandException(error);
        }
        return value[0];
    }
}
