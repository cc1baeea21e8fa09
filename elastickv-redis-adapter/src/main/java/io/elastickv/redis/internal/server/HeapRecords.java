package io.elastickv.redis.internal.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;

/**
 * Keeps TLS records on the heap while they wait, for their rest or for the socket. A large value is encrypted all at
 * once, and would else be in direct memory as a whole; see {@link HeapRegion}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // What fails here ends the connection.
final class HeapRecords extends ChannelDuplexHandler {

    private static final int SHORT_RECORD_BYTES = 1024;
    private static final int MAX_SURPLUS_RECORDS = 16;

    /**
     * Short records since the client fell behind. Replies stop then, but TLS itself goes on answering, such as each
     * request for new keys, and that must not pile up.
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
