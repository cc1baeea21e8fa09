package io.elastickv.redis.internal.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;

/**
 * Keeps TLS records on the heap instead of in direct memory. This applies to records that are only partly received, and
 * to records that wait to be written to the socket. A large value is encrypted all at once, so without this handler the
 * whole encrypted value would occupy direct memory. See {@link HeapRegion}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Any failure here closes the connection.
final class HeapRecords extends ChannelDuplexHandler {

    private static final int SHORT_RECORD_BYTES = 1024;
    private static final int MAX_SURPLUS_RECORDS = 16;

    /**
     * The number of short TLS records that were written although the channel's outgoing buffer was already full. The
     * connection is closed after more than {@link #MAX_SURPLUS_RECORDS} such records.
     *
     * <p>While the outgoing buffer is full, the server writes no Redis replies. However, the TLS layer still answers
     * protocol messages, such as key update requests, with short records. Without a limit, a client that never reads
     * could make these records accumulate forever.
     */
    private int surplus;

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        surplus = 0;
        ctx.fireChannelWritabilityChanged();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        ByteBuf copy;
        try {
            copy = ctx.alloc().heapBuffer(in.readableBytes()).writeBytes(in);
        } finally {
            in.release();
        }
        ctx.fireChannelRead(copy);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        ByteBuf out = (ByteBuf) message;
        boolean isShort = out.isReadable() && out.readableBytes() < SHORT_RECORD_BYTES;
        if (isShort && !ctx.channel().isWritable() && ++surplus > MAX_SURPLUS_RECORDS) {
            ctx.close();
        }
        ctx.write(out.isReadable() && !out.isDirect() ? new HeapRegion(out) : out, promise);
    }
}
