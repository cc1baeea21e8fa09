package io.elastickv.jgroupsraft.internal.channel.frame;

import io.elastickv.jgroupsraft.internal.channel.StoreLinks;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jgroups.Message;
import org.jgroups.MessageFactory;
import org.jgroups.NullAddress;
import org.jgroups.util.ByteArrayDataInputStream;

/**
 * A Raft message, RPC request or RPC reply that one node sends to another. Items travel in frames, each of which is one
 * JGroups message. Small items share a frame, and a large item spans several frames.
 */
public sealed interface Item {

    /** The maximum size of an item. The largest RPC has 32 MB, and the largest log entry is slightly smaller. */
    int MAX_BYTES = 64 << 20;

    /** Returns approximately how much memory the item occupies while it is queued. */
    int weight();

    void writeTo(DataOutputStream out) throws IOException;

    /**
     * Parses an item. The result may share the bytes of {@code in}, which must be backed by an accessible array.
     *
     * @throws IllegalArgumentException if the bytes are not an item
     */
    static Item decode(ByteBuffer in) {
        Frame.require(in.hasRemaining(), "has an empty item");
        byte type = in.get();
        if (type == Raft.TYPE) {
            return Raft.decode(in);
        }
        Frame.require(type == Request.TYPE || type == Reply.TYPE, "has an item of an unknown type");
        Frame.require(in.remaining() >= Long.BYTES + Integer.BYTES, "has a truncated item");
        return type == Request.TYPE
                ? new Request(in.getLong(), in.getInt(), in.slice())
                : new Reply(in.getLong(), in.getInt(), in.slice());
    }

    private static void write(DataOutputStream out, byte type, long id, int number, ByteBuffer payload)
            throws IOException {
        out.write(ByteBuffer.allocate(1 + Long.BYTES + Integer.BYTES)
                .put(type)
                .putLong(id)
                .putInt(number)
                .array());
        out.write(payload.array(), payload.arrayOffset() + payload.position(), payload.remaining());
    }

    private static int weightOf(int payloadBytes) {
        return payloadBytes + 128;
    }

    /** A JGroups message of a protocol above {@link StoreLinks}, with all its headers. */
    record Raft(Message message) implements Item {
        private static final byte TYPE = 1;

        @Override
        public int weight() {
            return weightOf(message.size());
        }

        @Override
        public void writeTo(DataOutputStream out) throws IOException {
            out.writeByte(TYPE);
            out.writeBoolean(message.getDest() == null);
            out.writeShort(message.getType());
            message.writeToNoAddrs(message.getSrc(), out);
        }

        /** Parses a message. For a unicast, the destination of the result is a placeholder. */
        private static Raft decode(ByteBuffer bytes) {
            ByteArrayDataInputStream in = new ByteArrayDataInputStream(
                    bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
            try {
                boolean multicast = in.readBoolean();
                Message message = MessageFactory.create(in.readShort());
                message.readFrom(in);
                return new Raft(message.setDest(multicast ? null : new NullAddress()));
            } catch (IOException | ClassNotFoundException | RuntimeException e) {
                throw new IllegalArgumentException("the message contains an unreadable JGroups message: " + e, e);
            }
        }
    }

    /** The request of an RPC. */
    record Request(long id, int method, ByteBuffer payload) implements Item {
        private static final byte TYPE = 2;

        @Override
        public int weight() {
            return weightOf(payload.remaining());
        }

        @Override
        public void writeTo(DataOutputStream out) throws IOException {
            write(out, TYPE, id, method, payload);
        }
    }

    /** The reply to the request with the same ID. */
    record Reply(long id, int status, ByteBuffer payload) implements Item {
        public static final int OK = 0;
        public static final int NO_HANDLER = 1;
        public static final int FAILED = 2;
        private static final byte TYPE = 3;

        @Override
        public int weight() {
            return weightOf(payload.remaining());
        }

        @Override
        public void writeTo(DataOutputStream out) throws IOException {
            write(out, TYPE, id, status, payload);
        }
    }
}
