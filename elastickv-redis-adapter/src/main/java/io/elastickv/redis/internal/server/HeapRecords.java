package io.elastickv.redis.internal.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;

/**
 * Keeps TLS records on the heap while they are only partly received or are waiting to be written to the socket. A large
 * value is encrypted all at once, so without this handler the whole encrypted value would occupy direct memory. See
 * {@link HeapRegion}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Any failure here closes the connection.
final class HeapRecords extends ChannelDuplexHandler {

    private static final int SHORT_RECORD_BYTES = 1024;
    private static final int MAX_SURPLUS_RECORDS = 16;

    /**
     * The number of short TLS records written since the channel became unwritable (its outgoing buffer is full). The
     * server writes no Redis replies in that state, but the TLS layer still writes short records to answer protocol
     * messages such as key update requests. A client that never reads could make these records accumulate without
     * limit, so the connection is closed when this count exceeds {@link #MAX_SURPLUS_RECORDS}.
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
