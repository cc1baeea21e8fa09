package io.elastickv.jgroupsraft.internal.channel.frame;

import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Packs items (Raft messages and RPCs) into the bodies of frames. Not thread-safe.
 *
 * <p>Items (Raft messages and RPCs) are written into a frame's body as pieces, each with a flags byte and a two-byte
 * length. An item that does not fit continues in the first piece of the next frame. A large item is therefore never
 * copied as a whole. Raft messages are inserted between the pieces of a large RPC, so that the RPC does not delay them.
 */
public final class ItemWriter extends OutputStream {
    static final int FIRST = 1;
    static final int LAST = 2;
    static final int RAFT = 4;
    static final int PIECE_HEADER_BYTES = 3;

    /** Sends the bodies. */
    public interface Sink {
        /** Sends a body, which is valid only during this call. May block. */
        void send(ByteBuffer body) throws IOException;
    }

    private final ByteBuffer body = ByteBuffer.allocate(Frame.MAX_BODY_BYTES);
    private final DataOutputStream rpcData = new DataOutputStream(this);
    private final DataOutputStream raftData = new DataOutputStream(this);
    private final Sink sink;
    private final Supplier<@Nullable Item> waitingRaftItems;
    private int pieceStart;
    private int pieceFlags;
    private long raftItemBytes;

    /** How many bytes of Raft messages may still be inserted before the next piece of an RPC. */
    private long raftCreditBytes;

    /**
     * Creates a writer.
     *
     * @param waitingRaftItems removes and returns the next Raft message, or returns null if none is waiting
     */
    public ItemWriter(Sink sink, Supplier<@Nullable Item> waitingRaftItems) {
        this.sink = sink;
        this.waitingRaftItems = waitingRaftItems;
    }

    /** Returns how many bytes of a Raft message that is still being written have been packed. */
    public long partialRaftBytes() {
        return raftItemBytes;
    }

    /** Appends an item, and sends each body that becomes full. */
    public void add(Item item) throws IOException {
        startPiece(item instanceof Item.Raft ? FIRST | RAFT : FIRST);
        try {
            item.writeTo(item instanceof Item.Raft ? raftData : rpcData);
            endPiece(LAST);
        } catch (IOException | RuntimeException | Error e) {
            // Writing the item failed, so drop the unfinished piece. Earlier pieces of the item may have been sent
            // already. The receiver discards them when the next item starts.
            body.position(pieceStart);
            throw e;
        } finally {
            raftItemBytes = 0;
        }
    }

    /** Sends the current body, unless it is empty. */
    @Override
    public void flush() throws IOException {
        if (body.position() > 0) {
            try {
                sink.send(body.flip());
            } finally {
                body.clear();
                pieceStart = 0;
            }
        }
    }

    @Override
    public void write(int value) throws IOException {
        makeRoom();
        body.put((byte) value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        for (int done = 0; done < length; ) {
            makeRoom();
            int count = Math.min(length - done, body.remaining());
            body.put(bytes, offset + done, count);
            done += count;
        }
    }

    private void makeRoom() throws IOException {
        if (!body.hasRemaining()) {
            int lane = pieceFlags & RAFT;
            if (lane == RAFT) {
                raftItemBytes += body.position() - pieceStart - PIECE_HEADER_BYTES;
            }
            endPiece(0);
            flush();
            if (lane != RAFT) {
                insertRaftItems();
            }
            startPiece(lane);
        }
    }

    /**
     * Inserts waiting Raft messages between the pieces of a large RPC. The Raft messages may take up to half of the
     * bytes that are sent.
     */
    private void insertRaftItems() throws IOException {
        raftCreditBytes = Math.min(raftCreditBytes, 0) + Frame.MAX_BODY_BYTES;
        while (raftCreditBytes > 0) {
            Item item = waitingRaftItems.get();
            if (item == null) {
                return;
            }
            raftCreditBytes -= item.weight();
            add(item);
        }
    }

    private void startPiece(int flags) throws IOException {
        if (body.remaining() <= PIECE_HEADER_BYTES) {
            flush();
        }
        pieceStart = body.position();
        pieceFlags = flags;
        body.position(pieceStart + PIECE_HEADER_BYTES);
    }

    private void endPiece(int flags) {
        body.put(pieceStart, (byte) (pieceFlags | flags));
        body.putChar(pieceStart + 1, (char) (body.position() - pieceStart - PIECE_HEADER_BYTES));
    }
}
