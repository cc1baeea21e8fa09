package io.elastickv.embedded.internal.shared;

import io.elastickv.api.Bytes;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Topic;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * A message of a topic or a Redis channel (ADR 0061). To publish a message, a single commit writes the message to a
 * hidden key, of which each slot has one, and deletes that key again. A read therefore never finds the message.
 * Subscribers receive the message through a watch, which reports every write to the key.
 *
 * <p>The encoding consists of the format version, the kind, the length of the channel's name in four bytes, the name,
 * and the payload.
 */
public record Message(Kind kind, Bytes channel, Bytes payload) {
    private static final byte FORMAT = 1;
    private static final int HEADER_BYTES = 6;
    private static final byte[] NO_NAME = {};
    private static final Kind[] KINDS = Kind.values();

    /** The kinds of messages. */
    public enum Kind {
        /** A message of a topic or an ordinary Redis channel. */
        PLAIN(0),
        /** A message of a Redis shard channel. Shard channels are separate from ordinary channels of the same name. */
        SHARDED(1),
        /** A shard's report that a key has expired. The channel is the store key, and the payload is empty. */
        EXPIRATION(2);

        private final byte code;

        Kind(int code) {
            this.code = (byte) code;
        }
    }

    /** Converts the application's objects to messages. Every {@link Topic} of a node implements this interface. */
    public interface Source<T> {
        /** Returns the message for a transaction. Blocks until the cluster supports messages. */
        Message forTransaction(T value);
    }

    /**
     * Returns a message that an application wants to publish.
     *
     * @throws InvalidRequestException if the message is too large
     */
    public static Message checked(Kind kind, Bytes channel, Bytes payload) {
        Message message = new Message(kind, channel, payload);
        if (message.size() > Topic.MAX_MESSAGE_BYTES) {
            throw new InvalidRequestException(
                    InvalidRequestException.Reason.INVALID_ARGUMENT,
                    "the message and the name of its topic or channel have " + message.size()
                            + " bytes, but the limit is " + Topic.MAX_MESSAGE_BYTES
                            + "; store the data under a key and publish the key instead");
        }
        return message;
    }

    /** Returns the hidden key that carries the messages of a slot. */
    public static Bytes keyOf(int slot) {
        return HiddenKeys.of(HiddenKeys.MESSAGE, slot, NO_NAME);
    }

    /** Like {@link #keyOf}, but returns an array. */
    public static byte[] keyBytesOf(int slot) {
        return UnsafeBytes.array(keyOf(slot));
    }

    /** Returns the encoded message which reports that a store key has expired. */
    public static byte[] encodeExpiration(byte[] storeKey) {
        return UnsafeBytes.array(new Message(Kind.EXPIRATION, UnsafeBytes.wrap(storeKey), Bytes.empty()).encode());
    }

    /**
     * Returns the key prefix that a node watches in order to turn on the reports of expired keys. The prefix
     * deliberately matches no key, because the watch serves only as a switch. While such a watch is registered with a
     * shard, the shard publishes an {@link Kind#EXPIRATION} message whenever a key of the application expires.
     */
    public static byte[] expirationSwitch() {
        byte[] prefix = UnsafeBytes.array(HiddenKeys.prefix(HiddenKeys.MESSAGE));
        return Arrays.copyOf(prefix, prefix.length + 1);
    }

    /** Returns the slot of the channel. */
    public int slot() {
        return KeySlot.of(channel);
    }

    /** Returns the total length of the channel's name and the payload. */
    public int size() {
        return channel.length() + payload.length();
    }

    /** Publishes this message in the given slot if the transaction commits. */
    public void publishIn(Transaction transaction, int inSlot) {
        transaction.deleteWithTombstone(keyOf(inSlot), encode());
    }

    /** Returns the value that watches see. */
    public Bytes encode() {
        return UnsafeBytes.wrap(ByteBuffer.allocate(HEADER_BYTES + size())
                .put(FORMAT)
                .put(kind.code)
                .putInt(channel.length())
                .put(UnsafeBytes.array(channel))
                .put(UnsafeBytes.array(payload))
                .array());
    }

    /**
     * Decodes the result of {@link #encode}.
     *
     * @throws IllegalArgumentException if the value is not a message in a known format
     */
    public static Message decode(Bytes value) {
        byte[] bytes = UnsafeBytes.array(value);
        if (bytes.length >= HEADER_BYTES && bytes[0] == FORMAT) {
            int length = ByteBuffer.wrap(bytes).getInt(2);
            int rest = bytes.length - HEADER_BYTES;
            for (Kind kind : KINDS) {
                if (kind.code == bytes[1] && length >= 0 && length <= rest) {
                    return new Message(
                            kind,
                            Bytes.copyOf(bytes, HEADER_BYTES, length),
                            Bytes.copyOf(bytes, HEADER_BYTES + length, rest - length));
                }
            }
        }
        throw new IllegalArgumentException("a value of " + bytes.length + " bytes is not a message in a known format");
    }
}
