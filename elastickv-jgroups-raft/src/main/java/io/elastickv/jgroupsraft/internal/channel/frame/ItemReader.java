package io.elastickv.jgroupsraft.internal.channel.frame;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Reassembles the items (Raft messages and RPCs) that a peer's {@link ItemWriter} has packed into frames. Each peer has
 * its own reader, which is used until the peer restarts. Memory is allocated only for bytes that have arrived.
 * Thread-safe.
 *
 * <p>JGroups may lose or repeat frames when views split and merge. The reader therefore skips repeated frames, and
 * discards an item if a piece of the item is missing.
 */
public final class ItemReader {
    private final int maxItemBytes;
    private final PartialItem raft = new PartialItem();
    private final PartialItem rpc = new PartialItem();
    private volatile Frame.Position position = Frame.Position.NONE;

    public ItemReader(int maxItemBytes) {
        this.maxItemBytes = maxItemBytes;
    }

    /** Returns the end of the last body that was read. */
    public Frame.Position position() {
        return position;
    }

    /**
     * Reads the body of one frame, and returns the bytes of each item whose last piece is in this body. The caller must
     * not modify the body afterwards.
     *
     * @throws IllegalArgumentException if the body is malformed; later bodies can still be read
     */
    public synchronized List<ByteBuffer> read(Frame.Position start, ByteBuffer body) {
        if (start.stream() < position.stream()
                || (start.stream() == position.stream() && start.offset() < position.offset())) {
            return List.of();
        }
        if (!start.equals(position)) {
            discardPartialItems();
        }
        position = new Frame.Position(start.stream(), start.offset() + body.remaining());
        List<ByteBuffer> items = new ArrayList<>();
        try {
            while (body.hasRemaining()) {
                readPiece(body, items);
            }
        } catch (RuntimeException | Error e) {
            discardPartialItems();
            throw e;
        }
        return items;
    }

    private void readPiece(ByteBuffer body, List<ByteBuffer> items) {
        Frame.require(body.remaining() >= ItemWriter.PIECE_HEADER_BYTES, "ends inside the header of a piece");
        int flags = body.get();
        int length = body.getChar();
        Frame.require(length > 0 && length <= body.remaining(), "has a piece of an invalid length");
        ByteBuffer piece = body.slice(body.position(), length);
        body.position(body.position() + length);
        PartialItem item = (flags & ItemWriter.RAFT) != 0 ? raft : rpc;
        if ((flags & ItemWriter.FIRST) != 0) {
            item.clear();
        } else if (item.pieces.isEmpty()) {
            return; // The start of this item was lost.
        }
        Frame.require(length <= maxItemBytes - item.bytes, "has an item that exceeds the size limit");
        item.pieces.add(piece);
        item.bytes += length;
        if ((flags & ItemWriter.LAST) != 0) {
            items.add(item.join());
            item.clear();
        }
    }

    /** Returns how many bytes of an incomplete Raft message have arrived. */
    public synchronized int partialRaftBytes() {
        return raft.bytes;
    }

    public synchronized void discardPartialItems() {
        raft.clear();
        rpc.clear();
    }

    private static final class PartialItem {
        final List<ByteBuffer> pieces = new ArrayList<>();
        int bytes;

        ByteBuffer join() {
            if (pieces.size() == 1) {
                return pieces.get(0);
            }
            ByteBuffer whole = ByteBuffer.allocate(bytes);
            pieces.forEach(whole::put);
            return whole.flip();
        }

        void clear() {
            pieces.clear();
            bytes = 0;
        }
    }
}
