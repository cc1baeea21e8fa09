package io.elastickv.embedded.internal.transport;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reassembles the large messages (items) that one peer sends in chunks. A peer sends its large messages one after
 * another, so one buffer is enough. The buffer grows only as bytes arrive, whatever total size the first chunk
 * announces.
 *
 * <p>The methods are synchronized because two connections to the same peer may briefly coexist, and each connection has
 * its own reader thread.
 */
final class Assembly {
    private final int maxItemBytes;
    private int transfer;
    private int total = -1;
    private int filled;
    private byte[] buffer = new byte[0];

    public Assembly(int maxItemBytes) {
        this.maxItemBytes = maxItemBytes;
    }

    /**
     * Adds a chunk.
     *
     * @return the whole item as a read-only buffer if this was its last chunk, otherwise null
     */
    synchronized @Nullable ByteBuffer add(int transferId, int totalBytes, int offset, ByteBuffer part) {
        if (totalBytes > maxItemBytes) {
            return null;
        }
        if (offset == 0) {
            transfer = transferId;
            total = totalBytes;
            filled = 0;
        } else if (transferId != transfer || totalBytes != total || offset != filled) {
            // An earlier chunk was lost, so discard the whole item.
            clear();
            return null;
        }
        int length = part.remaining();
        if (buffer.length < filled + length) {
            buffer = Arrays.copyOf(buffer, Math.min(total, Math.max(filled + length, 2 * buffer.length)));
        }
        part.get(buffer, filled, length);
        filled += length;
        if (filled < total) {
            return null;
        }
        ByteBuffer whole = ByteBuffer.wrap(buffer, 0, total).asReadOnlyBuffer();
        clear();
        return whole;
    }

    synchronized void clear() {
        total = -1;
        filled = 0;
        buffer = new byte[0];
    }
}
