package io.elastickv.jgroupsraft.internal.channel.frame;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/**
 * The payload of one JGroups message between two nodes. Every frame identifies its sender completely, so two nodes need
 * no handshake. docs/formats.md describes the bytes.
 *
 * @param version the sender's active cluster version. A release drops the frames of a version that it does not know, so
 *     it never receives a command that it cannot apply.
 * @param sender the ID of the sending node's current run. The ID is random and changes each time the node starts.
 * @param name the name of the sending node, which is also its raft ID
 * @param clusterId the ID of the sender's cluster, or 0 if the sender does not know the ID yet
 * @param receiver identifies the run of the receiving node for which the frame is meant. Each start of a node has a new
 *     random ID, and this value is the low half of that ID. The value 0 matches any run.
 * @param start the position of this frame's body in the stream of bytes from the sender to the receiver
 * @param acknowledged how far the sender of this frame has read the opposite stream, which runs from the receiver to
 *     the sender
 * @param body the pieces of items; see {@link ItemWriter}
 */
public record Frame(
        int version,
        Kind kind,
        UUID sender,
        String name,
        long clusterId,
        long receiver,
        Position start,
        Position acknowledged,
        ByteBuffer body) {

    /** The maximum size of a body. A frame then fits into a UDP datagram, even with encryption and without FRAG. */
    static final int MAX_BODY_BYTES = 48 << 10;

    public static final ByteBuffer NO_BODY = ByteBuffer.allocate(0).asReadOnlyBuffer();

    private static final short MAGIC = 0x6b72;

    /** Stands for cluster version 3 in the format byte. Later cluster versions are stored as their numbers. */
    private static final int FIRST_FORMAT = 1;

    private static final int FIXED_BYTES = 4 + 8 * Long.BYTES + 1;
    private static final List<Kind> KINDS = List.of(Kind.HELLO, Kind.DATA, Kind.GOODBYE);

    /** The purpose of a frame. */
    public enum Kind {
        /** Asks the receiver to answer with any frame. */
        HELLO,
        /**
         * Carries Raft messages and RPCs. A frame with an empty body only answers a {@link #HELLO} or acknowledges
         * received bytes.
         */
        DATA,
        /** Announces that the sender has stopped. */
        GOODBYE
    }

    /**
     * A position in the bytes that one node sends to another.
     *
     * @param stream increases whenever the sender starts a new stream, as it does after a network partition
     */
    public record Position(long stream, long offset) {
        public static final Position NONE = new Position(0, 0);
    }

    /** Returns whether the bytes start like a frame. */
    public static boolean startsAt(byte[] bytes, int offset, int length) {
        return length > FIXED_BYTES && ByteBuffer.wrap(bytes).getShort(offset) == MAGIC;
    }

    public byte[] encode() {
        byte[] nameBytes = name.getBytes(UTF_8);
        return ByteBuffer.allocate(FIXED_BYTES + nameBytes.length + body.remaining())
                .putShort(MAGIC)
                .put((byte) (version == ClusterVersion.THIRD ? FIRST_FORMAT : version))
                .put((byte) KINDS.indexOf(kind))
                .putLong(sender.getMostSignificantBits())
                .putLong(sender.getLeastSignificantBits())
                .putLong(clusterId)
                .putLong(receiver)
                .putLong(start.stream)
                .putLong(start.offset)
                .putLong(acknowledged.stream)
                .putLong(acknowledged.offset)
                .put((byte) nameBytes.length)
                .put(nameBytes)
                .put(body.duplicate())
                .array();
    }

    /**
     * Parses a frame. The body of the result shares the bytes of {@code in}.
     *
     * @throws IllegalArgumentException if the bytes are not a frame
     */
    public static Frame decode(ByteBuffer in) {
        require(in.remaining() > FIXED_BYTES && in.getShort() == MAGIC, "is not a frame");
        int format = Byte.toUnsignedInt(in.get());
        require(format == FIRST_FORMAT || format > ClusterVersion.THIRD, "has an unknown format version");
        int version = format == FIRST_FORMAT ? ClusterVersion.THIRD : format;
        require(
                version <= ClusterVersion.CURRENT,
                "comes from a cluster that has activated a newer cluster version; start this node with the newer"
                        + " version of the library");
        int kind = in.get();
        require(kind >= 0 && kind < KINDS.size(), "has an unknown kind");
        UUID sender = new UUID(in.getLong(), in.getLong());
        long clusterId = in.getLong();
        long receiver = in.getLong();
        Position start = new Position(in.getLong(), in.getLong());
        Position acknowledged = new Position(in.getLong(), in.getLong());
        int nameLength = Byte.toUnsignedInt(in.get());
        require(nameLength > 0 && nameLength <= in.remaining(), "has a name of an invalid length");
        byte[] name = new byte[nameLength];
        in.get(name);
        require(in.remaining() <= MAX_BODY_BYTES, "is too long");
        return new Frame(
                version,
                KINDS.get(kind),
                sender,
                new String(name, UTF_8),
                clusterId,
                receiver,
                start,
                acknowledged,
                in.slice());
    }

    /** Throws the exception that reports malformed input, unless the condition holds. */
    static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException("the message " + otherwise);
        }
    }
}
