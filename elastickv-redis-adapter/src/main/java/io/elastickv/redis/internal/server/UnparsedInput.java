package io.elastickv.redis.internal.server;

import io.elastickv.embedded.internal.heap.HeapBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import org.jspecify.annotations.Nullable;

/** The bytes that a client has sent and that have not been parsed yet. Used only on the connection's event loop. */
final class UnparsedInput {

    private static final int MIN_READ_BYTES = 4 * 1024;
    private static final int MAX_READ_BYTES = 64 * 1024;

    private @Nullable ByteBuf received;

    /**
     * Chooses the size of a read from a socket. Each waiting connection may keep one read, so the size follows the
     * heap.
     */
    static RecvByteBufAllocator readSizes(int maxClients) {
        long share = HeapBudget.HEAP_BYTES / 4 / maxClients;
        return new AdaptiveRecvByteBufAllocator(
                64, 2048, (int) Math.max(MIN_READ_BYTES, Math.min(MAX_READ_BYTES, share)));
    }

    /**
     * Appends received bytes to the unparsed input. The input accumulates on the heap, because in many containers the
     * direct memory limit is smaller than one large value. The buffer is not pooled, because Netty's pool would keep 4
     * MiB of the heap for each event loop.
     */
    void append(ByteBuf in) {
        ByteBuf before = received;
        if (before == null) {
            received = in;
            return;
        }
        try {
            ByteBuf all = before;
            if (before.isDirect()) {
                all = Unpooled.buffer(before.readableBytes() + in.readableBytes());
                all.writeBytes(before);
                received = all;
                before.release();
            } else {
                // Discard the bytes that have been parsed. Otherwise, the buffer would keep growing until a network
                // read happens to end exactly at the end of a command.
                all.discardSomeReadBytes();
            }
            all.writeBytes(in);
        } finally {
            in.release();
        }
    }

    /** Returns the buffer from which the parser reads, or null if there is no input. */
    @Nullable
    ByteBuf bytes() {
        return received;
    }

    boolean isEmpty() {
        return received == null;
    }

    int size() {
        return received == null ? 0 : received.readableBytes();
    }

    /** Discards the input and releases its buffer. */
    void release() {
        ByteBuf in = received;
        if (in != null) {
            received = null;
            in.release();
        }
    }
}
