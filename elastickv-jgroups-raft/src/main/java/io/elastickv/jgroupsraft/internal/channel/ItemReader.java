package io.elastickv.jgroupsraft.internal.channel;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Reassembles the items that one incarnation of a peer has sent through an {@link ItemWriter}. JGroups may lose or
 * repeat messages when views split and merge. This class therefore skips repeated frames, and discards an item of which
 * a piece is missing. Memory is allocated only for bytes that have arrived. Thread-safe.
 */
final class ItemReader {
    private final int maxItemBytes;
    private final List<ByteBuffer> pieces = new ArrayList<>();
    private int piecesBytes;
    private volatile Frame.Position position = Frame.Position.NONE;

    ItemReader(int maxItemBytes) {
        this.maxItemBytes = maxItemBytes;
    }

    /** Returns the end of the last body that was read. */
    Frame.Position position() {
        return position;
    }

    /**
     * Reads a body, and returns the bytes of the items that the body completes. The reader takes ownership of the body.
     *
     * @throws IllegalArgumentException if the body is malformed; later bodies can still be read
     */
    synchronized List<ByteBuffer> read(Frame.Position start, ByteBuffer body) {
        if (start.stream() < position.stream()
                || (start.stream() == position.stream() && start.offset() < position.offset())) {
            return List.of();
        }
        if (!start.equals(position)) {
            discardPartialItem();
        }
        position = new Frame.Position(start.stream(), start.offset() + body.remaining());
        List<ByteBuffer> items = new ArrayList<>();
        try {
            while (body.hasRemaining()) {
                readPiece(body, items);
            }
        } catch (RuntimeException | Error e) {
            discardPartialItem();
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
        if ((flags & ItemWriter.FIRST) != 0) {
            discardPartialItem();
        } else if (pieces.isEmpty()) {
            return; // The start of this item was lost.
        }
        Frame.require(length <= maxItemBytes - piecesBytes, "has an item that exceeds the size limit");
        pieces.add(piece);
        piecesBytes += length;
        if ((flags & ItemWriter.LAST) != 0) {
            items.add(pieces.size() == 1 ? piece : joinPieces());
            discardPartialItem();
        }
    }

    private ByteBuffer joinPieces() {
        ByteBuffer whole = ByteBuffer.allocate(piecesBytes);
        pieces.forEach(whole::put);
        return whole.flip();
    }

    /** Returns how many bytes of an incomplete item have arrived. */
    synchronized int partialItemBytes() {
        return piecesBytes;
    }

    synchronized void discardPartialItem() {
        pieces.clear();
        piecesBytes = 0;
    }
}
