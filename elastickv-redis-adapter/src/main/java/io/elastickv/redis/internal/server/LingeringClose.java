package io.elastickv.redis.internal.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Delays closing a connection so that a rejected client can read the reason. Closing a socket that has unread input
 * resets the connection, and the client would see the reset instead of the error or the TLS alert. This handler
 * therefore discards input until the client disconnects, for at most one second.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Any failure here closes the connection.
final class LingeringClose extends ChannelDuplexHandler {

    private LingeringClose() {}

    /**
     * Installs the handler. Afterwards, input does not reach the channel's other handlers, and closing the channel is
     * delayed.
     */
    public static void begin(Channel channel) {
        if (channel.isActive()) {
            channel.pipeline().addFirst(new LingeringClose());
        }
    }

    /** Sends a RESP error and closes the connection. */
    public static void sendErrorAndClose(ChannelHandlerContext ctx, String error) {
        begin(ctx.channel());
        ctx.writeAndFlush(Unpooled.copiedBuffer("-ERR " + error + "\r\n", UTF_8));
        ctx.close();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        Runnable close = ctx::close;
        Future<?> limit = ctx.executor().schedule(close, 1, TimeUnit.SECONDS);
        ctx.channel().closeFuture().addListener(closed -> limit.cancel(false));
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ReferenceCountUtil.release(message);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            ctx.close();
        }
    }

    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
        ((SocketChannel) ctx.channel()).shutdownOutput();
        ctx.channel().closeFuture().addListener(closed -> promise.trySuccess());
    }
}
