package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.common.Slowdown;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The format of the frames that nodes exchange. A frame is a batch of messages, which are called items. All numbers are
 * big-endian, and sizes are in bytes.
 *
 * <pre>
 * frame   = magic(2) version(1) flags(1) clusterId(16) destination(8) nameLength(1) name incarnation(8) item*
 * item    = GROUP    group(4) length(4) payload
 *         | REQUEST  id(8) method(4) length(4) payload
 *         | RESPONSE id(8) incarnation of the caller(8) status(1) length(4) payload
 *         | PING stamp(8) | PONG stamp(8) | GOODBYE
 *         | CHUNK    transfer(4) total(4) offset(4) length(4) part of an encoded item
 * </pre>
 *
 * <p>The magic number distinguishes a frame from a JGroups message on the same connection. JGroups messages start with
 * the JGroups version, such as 0x2947 for 5.5.7. The magic number 0xE1A5 would stand for major version 28, so the two
 * cannot be confused.
 *
 * <p>Each node has an incarnation, a number that increases with every start of the node. An RPC response repeats the
 * incarnation of the node that sent the request. After a restart, the node therefore cannot mistake a response to an
 * old request for the response to a new request.
 *
 * <p>The destination field of a frame identifies the process for which the frame is meant. The field holds that
 * process's {@link #token}, a hash that identifies one run of a node. If the sender does not know the token, the field
 * is 0. The receiver drops frames that are meant for another process.
 *
 * <p>Host and port alone do not identify the receiving process. A different process may answer at the same address
 * after a restart, when another node takes over the port, or behind a load balancer.
 */
final class Frames {
    public static final short MAGIC = (short) 0xE1A5;
    static final byte VERSION = 1;
    static final int FLAG_STORAGELESS = 1;
    public static final int CLUSTER_ID_BYTES = 16;
    public static final int MAX_NAME_BYTES = 255;

    static final byte GROUP = 1;
    static final byte REQUEST = 2;
    static final byte RESPONSE = 3;
    public static final byte PING = 4;
    static final byte PONG = 5;
    public static final byte CHUNK = 6;
    static final byte GOODBYE = 7;

    /** The stamp of a PING that is an {@linkplain WatchRing alarm}. Older releases answer it like any PING. */
    static final long ALARM_STAMP = -2;

    /** A slow node's PONG has this stamp, multiplied by the node's slowdown. Older releases ignore negative stamps. */
    private static final double SLOWDOWN_STAMP = -100;

    static final int GROUP_HEADER_BYTES = 1 + 4 + 4;
    static final int REQUEST_HEADER_BYTES = 1 + 8 + 4 + 4;
    static final int RESPONSE_HEADER_BYTES = 1 + 8 + 8 + 1 + 4;
    static final int PING_BYTES = 1 + 8;
    public static final int CHUNK_HEADER_BYTES = 1 + 4 + 4 + 4 + 4;

    /** The size of the largest item header, which an item needs in addition to its payload. */
    public static final int MAX_ITEM_HEADER_BYTES = RESPONSE_HEADER_BYTES;

    public static final byte STATUS_OK = 0;
    public static final byte STATUS_NO_HANDLER = 1;
    public static final byte STATUS_FAILED = 2;

    /**
     * The maximum size of a frame that batches small messages. Such a frame, together with the length prefix that
     * JGroups adds, fits into one 64 KiB socket write.
     */
    public static final int FRAME_TARGET_BYTES = (64 << 10) - 16;

    /**
     * Messages larger than this size are sent in chunks, which are interleaved with the frames that batch small
     * messages.
     */
    static final int INLINE_ITEM_BYTES = 32 << 10;

    public static final int CHUNK_BYTES = 128 << 10;

    /** The maximum size of any frame. A frame that announces a larger size is rejected before its bytes are read. */
    public static final int MAX_FRAME_BYTES = 512 << 10;

    private Frames() {}

    /** Returns the stamp of the PONG with which a node answers a PING, given the node's {@link Slowdown#factor}. */
    static long pongStamp(long pingStamp, double slowdown) {
        return slowdown > 1 ? (long) (SLOWDOWN_STAMP * slowdown) : pingStamp;
    }

    /** Returns the {@link Slowdown#factor} of the node that has sent a PONG. */
    static double slowdownIn(long pongStamp) {
        return Math.max(1, Math.min(Slowdown.MAX_FACTOR, (double) pongStamp / SLOWDOWN_STAMP));
    }

    public static byte[] nameBytes(String name) {
        return name.getBytes(StandardCharsets.UTF_8);
    }

    public static int headerBytes(int nameLength) {
        return 2 + 1 + 1 + CLUSTER_ID_BYTES + 8 + 1 + nameLength + 8;
    }

    /** The offset of the destination in the frame header. */
    public static final int DESTINATION_OFFSET = 2 + 1 + 1 + CLUSTER_ID_BYTES;

    /**
     * Returns the token that identifies one run of a node. The token is the FNV-1a hash of the node's name followed by
     * its incarnation, a number that increases with every start. The token is never 0.
     */
    public static long token(byte[] name, long incarnation) {
        long hash = 0xcbf29ce484222325L;
        for (byte b : name) {
            hash = (hash ^ (b & 0xff)) * 0x100000001b3L;
        }
        for (int shift = 56; shift >= 0; shift -= 8) {
            hash = (hash ^ ((incarnation >>> shift) & 0xff)) * 0x100000001b3L;
        }
        return hash == 0 ? 1 : hash;
    }

    /**
     * Returns the header that is copied into every frame that a node sends. The header's destination field is 0, and
     * the sender must fill it in for each frame.
     */
    public static byte[] encodeHeader(byte[] clusterId, byte[] name, long incarnation, boolean storageless) {
        ByteBuffer out = ByteBuffer.allocate(headerBytes(name.length));
        out.putShort(MAGIC).put(VERSION).put((byte) (storageless ? FLAG_STORAGELESS : 0));
        out.put(clusterId).putLong(0).put((byte) name.length).put(name).putLong(incarnation);
        return out.array();
    }

    static void putGroup(ByteBuffer out, int groupId, EncodedMessage m, int size) {
        out.put(GROUP).putInt(groupId).putInt(size);
        putExactly(out, GROUP_HEADER_BYTES, m, size);
    }

    static void putRequest(ByteBuffer out, long id, int method, EncodedMessage m, int size) {
        out.put(REQUEST).putLong(id).putInt(method).putInt(size);
        putExactly(out, REQUEST_HEADER_BYTES, m, size);
    }

    static void putResponse(ByteBuffer out, long id, long incarnation, byte status, EncodedMessage m, int size) {
        out.put(RESPONSE).putLong(id).putLong(incarnation).put(status).putInt(size);
        putExactly(out, RESPONSE_HEADER_BYTES, m, size);
    }

    /** Writes the payload of an item. If that fails, the item's header is removed from the buffer as well. */
    private static void putExactly(ByteBuffer out, int headerBytes, EncodedMessage m, int size) {
        int start = out.position();
        try {
            m.writeTo(out);
            if (out.position() - start != size) {
                throw new IllegalStateException("a message announced " + size + " bytes and wrote "
                        + (out.position() - start) + ": " + m.getClass().getName());
            }
        } catch (RuntimeException e) {
            out.position(start - headerBytes);
            throw e;
        }
    }

    /** Receives the items of one frame. */
    interface Items {
        void group(int groupId, ByteBuffer payload);

        void request(long id, int method, ByteBuffer payload);

        void response(long id, long incarnation, byte status, ByteBuffer payload);

        void ping(long stamp);

        void pong(long stamp);

        void chunk(int transfer, int total, int offset, ByteBuffer part);

        void goodbye();
    }

    /**
     * The header of a received frame.
     *
     * @param nameStart the offset of the sender's name in the frame
     */
    public record Header(
            boolean storageless,
            long clusterHigh,
            long clusterLow,
            long destination,
            int nameStart,
            int nameLength,
            long incarnation) {
        public boolean named(byte[] frame, byte[] name) {
            return Arrays.equals(frame, nameStart, nameStart + nameLength, name, 0, name.length);
        }

        public String name(byte[] frame) {
            return new String(frame, nameStart, nameLength, StandardCharsets.UTF_8);
        }
    }

    /**
     * Reads the header and positions the buffer at the first item. Returns null if the header is malformed or has a
     * format version other than {@link #VERSION}.
     */
    static @Nullable Header readHeader(ByteBuffer in) {
        if (in.remaining() < headerBytes(1) || in.getShort() != MAGIC || in.get() != VERSION) {
            return null;
        }
        boolean storageless = (in.get() & FLAG_STORAGELESS) != 0;
        long high = in.getLong();
        long low = in.getLong();
        long destination = in.getLong();
        int nameLength = in.get() & 0xff;
        int nameStart = in.position();
        if (nameLength == 0 || in.remaining() < nameLength + 8) {
            return null;
        }
        in.position(nameStart + nameLength);
        return new Header(storageless, high, low, destination, nameStart, nameLength, in.getLong());
    }

    /**
     * Passes each message (item) between the buffer's position and its limit to {@code sink}. If a message is
     * malformed, reading stops there. The messages before the malformed message have already been passed to
     * {@code sink}.
     *
     * @return false if a malformed item was found
     */
    static boolean readItems(ByteBuffer in, Items sink) {
        while (in.hasRemaining()) {
            if (isTruncated(in)) {
                return false;
            }
            switch (in.get()) {
                case GROUP -> sink.group(in.getInt(), payload(in));
                case REQUEST -> sink.request(in.getLong(), in.getInt(), payload(in));
                case RESPONSE -> sink.response(in.getLong(), in.getLong(), in.get(), payload(in));
                case PING -> sink.ping(in.getLong());
                case PONG -> sink.pong(in.getLong());
                case CHUNK -> {
                    int transfer = in.getInt();
                    int total = in.getInt();
                    int offset = in.getInt();
                    ByteBuffer part = payload(in);
                    if (offset < 0 || total < 0 || offset > total - part.remaining()) {
                        return false;
                    }
                    sink.chunk(transfer, total, offset, part);
                }
                case GOODBYE -> sink.goodbye();
                default -> {
                    return false;
                }
            }
        }
        return true;
    }

    /** Returns whether the item at the buffer's position does not end within the buffer. */
    private static boolean isTruncated(ByteBuffer in) {
        return switch (in.get(in.position())) {
            case GROUP -> lacksPayload(in, GROUP_HEADER_BYTES);
            case REQUEST -> lacksPayload(in, REQUEST_HEADER_BYTES);
            case RESPONSE -> lacksPayload(in, RESPONSE_HEADER_BYTES);
            case CHUNK -> lacksPayload(in, CHUNK_HEADER_BYTES);
            case PING, PONG -> in.remaining() < PING_BYTES;
            default -> false;
        };
    }

    /** Checks the length of a payload, which is the last field of the item's header. */
    private static boolean lacksPayload(ByteBuffer in, int headerBytes) {
        int length = in.remaining() < headerBytes ? -1 : in.getInt(in.position() + headerBytes - Integer.BYTES);
        return length < 0 || length > in.remaining() - headerBytes;
    }

    private static ByteBuffer payload(ByteBuffer in) {
        int length = in.getInt();
        ByteBuffer payload = in.slice(in.position(), length);
        in.position(in.position() + length);
        return payload;
    }
}
