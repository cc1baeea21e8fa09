package io.elastickv.redis.internal.command.syntax;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import java.util.ArrayList;
import java.util.List;

/** The arguments of a Redis command, and the database in which the command runs. */
public abstract class Arguments {

    private static final byte[][] NOTHING = new byte[0][];

    private byte[][] arguments;

    /**
     * Wraps arguments, the first of which is the command name. The new object takes ownership of the arrays, so the
     * caller must not modify them afterwards.
     */
    protected Arguments(byte[][] arguments) {
        this.arguments = arguments;
    }

    /** Returns the given arguments for a command that runs in the given database. */
    public static Arguments of(byte[][] arguments, int database) {
        return new Arguments(arguments) {
            @Override
            public int database() {
                return database;
            }
        };
    }

    /**
     * Drops the references to the arguments of a completed call, to free their memory. The call itself may stay in
     * memory for a long time while its reply waits to be written.
     */
    protected final void forget() {
        arguments = NOTHING;
    }

    /** Returns the index of the database that was selected when the command arrived. */
    public abstract int database();

    /**
     * Returns the store key for the key name in an argument.
     *
     * @throws CommandException if the name is empty, too long or reserved
     */
    public final Bytes key(int index) {
        return storeKey(arguments[index]);
    }

    /**
     * Returns the store key for a key name in the command's database. {@link Databases#nameOf} is the inverse.
     *
     * @throws CommandException if the name is empty, too long or reserved
     */
    public Bytes storeKey(byte[] name) {
        return Databases.storeKey(database(), name);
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

    /** Returns an argument as a value, without copying. */
    public final Bytes bytes(int index) {
        return UnsafeBytes.wrap(arguments[index]);
    }

    /** Returns an argument decoded as UTF-8. */
    public final String text(int index) {
        return new String(arguments[index], UTF_8);
    }

    /** Returns an argument decoded with one character per byte, which is the form in which user names are stored. */
    public final String latin1(int index) {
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

    /** Returns the store keys for the arguments from {@code from}, inclusive, to {@code to}, exclusive. */
    public final List<Bytes> keys(int from, int to) {
        List<Bytes> keys = new ArrayList<>(to - from);
        for (int i = from; i < to; i++) {
            keys.add(key(i));
        }
        return keys;
    }
}
