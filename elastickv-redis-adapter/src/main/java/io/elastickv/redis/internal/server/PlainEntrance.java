package io.elastickv.redis.internal.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/** Turns away a TLS client at a plain port, where each side would wait for the other. Gone after the first byte. */
final class PlainEntrance extends ChannelInboundHandlerAdapter {

    private final RefusalLog refusals;

    PlainEntrance(RefusalLog refusals) {
        this.refusals = refusals;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        if (TlsEntrance.beginsHandshake(in)) {
            in.release();
            refusals.refused(Session.text(ctx.channel().remoteAddress()), Refusal.TLS_AT_PLAIN, "");
            Farewell.say(ctx, "this port does not speak TLS");
        } else {
            ctx.pipeline().remove(this);
            ctx.fireChannelRead(in);
        }
    }
}
