package io.elastickv.embedded.internal.transport;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The send queue for one peer. Any thread may add messages, which are called items. Only one thread at a time removes
 * messages to send them. The queue's lock is held only as long as copying the bytes takes.
 *
 * <p>A small message is copied immediately into the current frame, which is the next batch to be sent. All small
 * messages that are added between two sends therefore travel in one frame, whichever thread or Raft group they come
 * from.
 *
 * <p>A large message is queued whole and sent in chunks. The chunks alternate with the batches of small messages, so a
 * large message delays the small messages by at most one chunk.
 *
 * <p>The messages of the JGroups library's own protocols have a queue of their own and are sent unchanged.
 *
 * <p>Small messages and large messages have separate limits on the total bytes queued. Heartbeats can therefore still
 * be queued while large values are waiting. If no other large message is queued, a large message is accepted whatever
 * its size.
 *
 * <p>A large message of a Raft group is encoded only when it is about to be sent. While the message waits in the queue,
 * it holds only references to log entries, so it needs no extra memory for their contents.
 *
 * <p>Frames (batches of messages) are numbered in the order in which they are sent. Each pending RPC records the number
 * of the frame that carries its request ({@link PendingCalls.Call#frame}). After a connection failure, the frame number
 * shows whether the request may already have been sent.
 */
public final class Outbox {
    private static final int FIRST_FRAME_BYTES = 4 << 10;
    private static final int MAX_JGROUPS_BYTES = 8 << 20;
    private static final int POOLED_FRAMES = 3;

    private final int headerBytes;

    /** Counts the items that are too large for a frame. */
    private final HeapAccount large;

    /** Reports {@link #framedBytes} to the heap budget. Updated per frame, so that a small message stays cheap. */
    private final HeapAccount framed;

    /** The size of the items in frames. */
    @GuardedBy("this")
    private long framedBytes;

    @GuardedBy("this")
    private final ArrayDeque<OutFrame> sealed = new ArrayDeque<>();

    @GuardedBy("this")
    private final ArrayDeque<Transfer> transfers = new ArrayDeque<>();

    @GuardedBy("this")
    private final ArrayDeque<byte[]> jgroups = new ArrayDeque<>();

    @GuardedBy("this")
    private final ArrayDeque<OutFrame> pool = new ArrayDeque<>();

    @GuardedBy("this")
    private @Nullable OutFrame filling;

    @GuardedBy("this")
    private long nextFrame = 1;

    @GuardedBy("this")
    private int jgroupsBytes;

    public Outbox(int headerBytes, int maxBytes) {
        this.headerBytes = headerBytes;
        this.large = HeapAccount.open(HeapUse.NETWORK, maxBytes);
        this.framed = HeapAccount.open(HeapUse.NETWORK, maxBytes);
    }

    /** A frame of small items, with space reserved for the header at the front. */
    public static final class OutFrame {
        public final long number;
        ByteBuffer buffer;

        OutFrame(long number, ByteBuffer buffer) {
            this.number = number;
            this.buffer = buffer;
        }

        @SuppressWarnings("ByteBufferBackingArray") // This class allocates the buffer, so its array offset is 0.
        public byte[] bytes() {
            return buffer.array();
        }
    }

    /** A large item that is queued or being sent. Only the sending thread uses its fields. */
    public static final class Transfer {
        final int size;
        public final PendingCalls.@Nullable Call call;
        private final ItemWriter writer;
        private byte @Nullable [] item;
        int id;
        int offset;

        private Transfer(int size, ItemWriter writer, PendingCalls.@Nullable Call call) {
            this.size = size;
            this.writer = writer;
            this.call = call;
        }

        /** Returns the encoded item, and encodes it first if necessary. */
        public byte[] item() {
            byte[] written = item;
            if (written == null) {
                written = new byte[size];
                writer.writeTo(ByteBuffer.wrap(written));
                item = written;
            }
            return written;
        }

        public boolean done() {
            return offset == size;
        }
    }

    /** Describes the items that were dropped because they could not be sent. */
    public record Dropped(long lastFrame, List<Transfer> transfers, long bytes) {}

    /**
     * Queues a message of a Raft group. If {@code bulk} is true, the message joins the queue of large items even if it
     * is small.
     */
    public boolean addGroup(int groupId, EncodedMessage m, boolean bulk) {
        int size = m.size();
        int itemBytes = Frames.GROUP_HEADER_BYTES + size;
        if (bulk || itemBytes > Frames.INLINE_ITEM_BYTES) {
            return addLarge(itemBytes, null, false, out -> Frames.putGroup(out, groupId, m, size));
        }
        synchronized (this) {
            OutFrame frame = roomFor(itemBytes);
            if (frame == null) {
                return false;
            }
            Frames.putGroup(frame.buffer, groupId, m, size);
            framedBytes += itemBytes;
            return true;
        }
    }

    public boolean addRequest(PendingCalls.Call call, int method, EncodedMessage m) {
        int size = m.size();
        int itemBytes = Frames.REQUEST_HEADER_BYTES + size;
        if (itemBytes > Frames.INLINE_ITEM_BYTES) {
            return addLarge(itemBytes, call, true, out -> Frames.putRequest(out, call.id, method, m, size));
        }
        synchronized (this) {
            OutFrame frame = roomFor(itemBytes);
            if (frame == null) {
                return false;
            }
            Frames.putRequest(frame.buffer, call.id, method, m, size);
            call.frame = frame.number;
            framedBytes += itemBytes;
            return true;
        }
    }

    public boolean addResponse(long id, long incarnation, byte status, EncodedMessage m) {
        int size = m.size();
        int itemBytes = Frames.RESPONSE_HEADER_BYTES + size;
        if (itemBytes > Frames.INLINE_ITEM_BYTES) {
            return addLarge(itemBytes, null, true, out -> Frames.putResponse(out, id, incarnation, status, m, size));
        }
        synchronized (this) {
            OutFrame frame = roomFor(itemBytes);
            if (frame == null) {
                return false;
            }
            Frames.putResponse(frame.buffer, id, incarnation, status, m, size);
            framedBytes += itemBytes;
            return true;
        }
    }

    /** Adds a PING or PONG. */
    public synchronized boolean addStamp(byte type, long stamp) {
        OutFrame frame = roomFor(Frames.PING_BYTES);
        if (frame == null) {
            return false;
        }
        frame.buffer.put(type).putLong(stamp);
        framedBytes += Frames.PING_BYTES;
        return true;
    }

    public synchronized void addGoodbye() {
        OutFrame frame = roomFor(1);
        if (frame != null) {
            frame.buffer.put(Frames.GOODBYE);
            framedBytes++;
        }
    }

    /** Adds one of JGroups' own messages. The bytes are copied. */
    synchronized boolean addJGroups(byte[] data, int offset, int length) {
        if (jgroupsBytes + length > MAX_JGROUPS_BYTES && !jgroups.isEmpty()) {
            return false;
        }
        jgroups.add(Arrays.copyOfRange(data, offset, offset + length));
        jgroupsBytes += length;
        return true;
    }

    private interface ItemWriter {
        void writeTo(ByteBuffer out);
    }

    private boolean addLarge(int itemBytes, PendingCalls.@Nullable Call call, boolean now, ItemWriter writer) {
        synchronized (this) {
            // Reserve the space before allocating, so that an item that does not fit is never allocated.
            if (!large.tryAdd(itemBytes)) {
                return false;
            }
        }
        try {
            Transfer transfer = new Transfer(itemBytes, writer, call);
            if (now) {
                transfer.item();
            }
            synchronized (this) {
                transfers.add(transfer);
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            large.add(-itemBytes);
            throw e;
        }
        return true;
    }

    /** Returns a frame with room for {@code itemBytes} more bytes, or null if the outbox is full. */
    @GuardedBy("this")
    private @Nullable OutFrame roomFor(int itemBytes) {
        if (!framed.allows(framedBytes + itemBytes)) {
            return null;
        }
        OutFrame frame = filling;
        if (frame != null && frame.buffer.position() + itemBytes > Frames.FRAME_TARGET_BYTES) {
            sealed.add(frame);
            framed.set(framedBytes);
            frame = null;
        }
        if (frame == null) {
            OutFrame pooled = pool.poll();
            ByteBuffer buffer = pooled != null ? pooled.buffer : ByteBuffer.allocate(FIRST_FRAME_BYTES);
            buffer.clear().position(headerBytes);
            frame = new OutFrame(nextFrame++, buffer);
            filling = frame;
        }
        int needed = frame.buffer.position() + itemBytes;
        if (needed > frame.buffer.capacity()) {
            ByteBuffer larger = ByteBuffer.allocate(
                    Math.min(Frames.FRAME_TARGET_BYTES, Math.max(needed, 4 * frame.buffer.capacity())));
            larger.put(frame.buffer.flip());
            frame.buffer = larger;
        }
        return frame;
    }

    // The following methods are called by the sending thread.

    public synchronized byte @Nullable [] takeJGroups() {
        byte[] message = jgroups.poll();
        if (message != null) {
            jgroupsBytes -= message.length;
        }
        return message;
    }

    /**
     * Removes and returns the next frame (a batch of small messages), or returns null if there is none. The frame's
     * buffer is flipped for reading. After sending the frame, the caller should pass it to {@link #recycle}.
     */
    public synchronized @Nullable OutFrame takeFrame() {
        OutFrame frame = sealed.poll();
        if (frame == null) {
            frame = filling;
            filling = null;
        }
        if (frame != null) {
            frame.buffer.flip();
            framedBytes -= frame.buffer.limit() - headerBytes;
            if (framed.bytes() > framedBytes) {
                framed.set(framedBytes);
            }
        }
        return frame;
    }

    public synchronized void recycle(OutFrame frame) {
        if (pool.size() < POOLED_FRAMES) {
            pool.add(frame);
        }
    }

    public synchronized @Nullable Transfer peekTransfer() {
        return transfers.peek();
    }

    /** Removes a transfer that has completed or failed. */
    public synchronized void endTransfer(Transfer transfer) {
        if (transfers.peek() == transfer) { // The transfer may have been dropped in the meantime.
            transfers.remove();
            large.add(-transfer.size);
        }
    }

    /** Returns whether a large item or a JGroups message is queued. */
    public synchronized boolean hasMoreThanFrames() {
        return !transfers.isEmpty() || !jgroups.isEmpty();
    }

    public synchronized boolean isEmpty() {
        return jgroups.isEmpty() && sealed.isEmpty() && filling == null && transfers.isEmpty();
    }

    public synchronized long waitingBytes() {
        return framedBytes + large.bytes();
    }

    /**
     * Drops all queued messages. Any thread may call this method.
     *
     * <p>If another thread is writing a message to the network during this call, the message may reach the peer
     * although it is reported as dropped. The result therefore proves that a message was not sent only if the caller is
     * the thread that writes to the network.
     */
    public synchronized Dropped dropAll() {
        List<Transfer> lost = new ArrayList<>(transfers);
        long lostBytes = framedBytes + large.bytes();
        transfers.clear();
        sealed.clear();
        jgroups.clear();
        filling = null;
        framedBytes = 0;
        framed.set(0);
        // An item that is being encoded keeps its space, and joins the queue afterwards.
        lost.forEach(transfer -> large.add(-transfer.size));
        jgroupsBytes = 0;
        return new Dropped(nextFrame - 1, lost, lostBytes);
    }
}
