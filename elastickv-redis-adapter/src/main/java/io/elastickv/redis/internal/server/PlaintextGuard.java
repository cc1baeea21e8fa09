package io.elastickv.redis.internal.server;

import io.elastickv.redis.internal.command.ClientState;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Rejects a TLS client that connects to a plaintext port, where the client and the server would otherwise wait for each
 * other. The handler removes itself if the first byte does not start a TLS handshake.
 */
final class PlaintextGuard extends ChannelInboundHandlerAdapter {

    private final RefusalLog refusals;

    public PlaintextGuard(RefusalLog refusals) {
        this.refusals = refusals;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        if (TlsHandshakeHandler.beginsHandshake(in)) {
            in.release();
            refusals.refused(ClientState.text(ctx.channel().remoteAddress()), Refusal.TLS_AT_PLAIN, "");
            LingeringClose.sendErrorAndClose(ctx, "this port does not speak TLS");
        } else {
            ctx.pipeline().remove(this);
            ctx.fireChannelRead(in);
        }
    }
}
