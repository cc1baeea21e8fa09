package io.elastickv.jgroupsraft.internal.channel;

import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/**
 * Packs items into the bodies of frames. A body is a sequence of pieces, each with a flags byte and a two-byte length.
 * An item that does not fit continues with the first piece of the next body, so a large item is never copied as a
 * whole. Not thread-safe.
 */
final class ItemWriter extends OutputStream {
    static final int FIRST = 1;
    static final int LAST = 2;
    static final int PIECE_HEADER_BYTES = 3;

    /** Sends the bodies. */
    interface Sink {
        /** Sends a body, which is valid only during this call. May block. */
        void send(ByteBuffer body) throws IOException;
    }

    private final ByteBuffer body = ByteBuffer.allocate(Frame.MAX_BODY_BYTES);
    private final DataOutputStream data = new DataOutputStream(this);
    private final Sink sink;
    private int pieceStart;
    private int pieceFlags;

    ItemWriter(Sink sink) {
        this.sink = sink;
    }

    /** Appends an item, and sends each body that becomes full. */
    void add(Item item) throws IOException {
        if (body.remaining() <= PIECE_HEADER_BYTES) {
            flush();
        }
        startPiece(FIRST);
        try {
            item.writeTo(data);
        } catch (IOException | RuntimeException | Error e) {
            // The receiver discards the pieces that were already sent when the next item starts.
            body.position(pieceStart);
            throw e;
        }
        endPiece(LAST);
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
            endPiece(0);
            flush();
            startPiece(0);
        }
    }

    private void startPiece(int flags) {
        pieceStart = body.position();
        pieceFlags = flags;
        body.position(pieceStart + PIECE_HEADER_BYTES);
    }

    private void endPiece(int flags) {
        body.put(pieceStart, (byte) (pieceFlags | flags));
        body.putChar(pieceStart + 1, (char) (body.position() - pieceStart - PIECE_HEADER_BYTES));
    }
}
