package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.collection.Head;
import io.elastickv.embedded.internal.collection.StringValue;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.embedded.internal.collection.WrongTypeException;
import io.elastickv.redis.internal.command.syntax.CommandException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads and writes string values for data commands and their shortcuts, and enforces the limits of strings. */
public final class Strings {

    private static final byte[] EMPTY = new byte[0];

    /** A value of more bytes than this is a string, because a collection keeps only a few KiB in its head. */
    private static final int LONGER_THAN_ANY_HEAD = 1 << 20;

    private Strings() {}

    /** Returns the string of a key, or null if the key does not exist. The caller must not modify the array. */
    public static byte @Nullable [] get(Invocation in, Bytes key) {
        Bytes value = in.keyspace().getString(key);
        if (value == null) {
            return null;
        }
        in.execution().read(key, value.length());
        return UnsafeBytes.array(value);
    }

    /** Returns the string of a key, or an empty array if the key does not exist. */
    public static byte[] getOrEmpty(Invocation in, Bytes key) {
        byte[] value = get(in, key);
        return value == null ? EMPTY : value;
    }

    /** Returns the length of a key's string, or 0 if the key does not exist. A long stored string is not read. */
    public static long length(Invocation in, Bytes key) {
        if (in.keyspace().changeCount() == 0) {
            int stored =
                    in.transaction().metadata(key).map(KeyInfo::valueLength).orElse(0);
            if (stored == 0 || stored > LONGER_THAN_ANY_HEAD) {
                return stored;
            }
        }
        return new StringValue(in.keyspace(), key).length();
    }

    /** Returns whether a plain read has found the head of a paged string, which only a transaction can read. */
    public static boolean isPaged(Bytes key, @Nullable VersionedValue found) {
        return found != null
                && Head.isHead(key, found.value())
                && Head.typeOf(key, found.value()) == ValueType.PAGED_STRING;
    }

    /** Returns the length of the paged string that a plain read has found, or 0 for any other result. */
    public static int pagedLength(Bytes key, @Nullable VersionedValue found) {
        return found != null && isPaged(key, found) ? StringValue.lengthOf(found.value()) : 0;
    }

    /** Writes a string, and reports the event {@code event} for it. */
    public static void put(Invocation in, Bytes key, byte[] value, Expiry expiry, String event) {
        checkLength(value.length);
        in.keyspace().putString(key, UnsafeBytes.wrap(value), expiry);
        in.execution().written(key, value.length);
        in.execution().expirySet(key, expiry);
        in.event('$', event, key);
    }

    /**
     * Returns the string in the result of a plain read, or null if the key does not exist.
     *
     * @throws WrongTypeException if the key holds a collection
     */
    public static byte @Nullable [] of(Bytes key, Optional<VersionedValue> found) {
        return found.isEmpty()
                ? null
                : UnsafeBytes.array(Head.decodeString(key, found.get().value()));
    }

    /**
     * Returns the value that a plain write must store for a string, so that the string is never taken for a collection.
     *
     * @throws CommandException if the string is too long
     */
    public static Bytes stored(Bytes key, byte[] string) {
        checkLength(string.length);
        return Head.encodeString(key, UnsafeBytes.wrap(string));
    }

    public static void checkLength(long length) {
        if (length > Limits.MAX_VALUE_BYTES) {
            throw new CommandException("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
        }
    }
}
