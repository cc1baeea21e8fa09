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
 * Lets a refused client learn why. To close a socket with unread bytes resets the connection, and the client would see
 * that instead of the error or the TLS alert. So what it sends is dropped until it leaves, or for a second at most.
 */
@SuppressWarnings("FutureReturnValueIgnored") // What fails here ends the connection.
final class Farewell extends ChannelDuplexHandler {

    private Farewell() {}

    /** From now on nothing that is read reaches the channel's handlers, and closing it takes its time. */
    static void begin(Channel channel) {
        if (channel.isActive()) {
            channel.pipeline().addFirst(new Farewell());
        }
    }

    /** Sends an error in RESP and ends the connection. */
    static void say(ChannelHandlerContext ctx, String error) {
        begin(ctx.channel());
        ctx.writeAndFlush(Unpooled.copiedBuffer("-ERR " + error + "\r\n", UTF_8));
        ctx.close();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        Future<?> limit = ctx.executor()
                .schedule(
                        () -> {
                            ctx.close();
                        },
                        1,
                        TimeUnit.SECONDS);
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
