package io.elastickv.redis.internal.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Sees a connection through its TLS handshake. For the handlers behind it the connection becomes active only then. An
 * engine is made when the first byte shows that the client speaks TLS, so probes of the port cost and log nothing.
 */
@SuppressWarnings("FutureReturnValueIgnored") // What fails here ends the connection.
final class TlsEntrance extends ChannelInboundHandlerAdapter {

    private enum State {
        SILENT,
        HANDSHAKING,
        ADMITTED,
        ENDED
    }

    /** RFC 8446, section 5.1. No command begins with this byte. */
    private static final byte HANDSHAKE_RECORD = 22;
    /** A client that is killed must not be able to stay by not reading. */
    private static final long CLOSE_MILLIS = 100;

    private final TlsSettings settings;
    private final Semaphore handshakes;
    private final RefusalLog refusals;
    private State state = State.SILENT;
    private String client = "";
    /** Set as long as the connection has one of the {@link #handshakes}. */
    private @Nullable Future<?> deadline;

    TlsEntrance(TlsSettings settings, Semaphore handshakes, RefusalLog refusals) {
        this.settings = settings;
        this.handshakes = handshakes;
        this.refusals = refusals;
    }

    static boolean beginsHandshake(ByteBuf first) {
        return first.getByte(first.readerIndex()) == HANDSHAKE_RECORD;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        client = Session.text(ctx.channel().remoteAddress());
        if (!handshakes.tryAcquire()) {
            refuse(Refusal.TOO_MANY_HANDSHAKES, "");
            ctx.close();
            return;
        }
        long millis = TimeUnit.MILLISECONDS.convert(settings.handshakeTimeout());
        deadline = ctx.executor().schedule(() -> timeIsUp(ctx), millis, TimeUnit.MILLISECONDS);
    }

    private void timeIsUp(ChannelHandlerContext ctx) {
        refuse(Refusal.HANDSHAKE_TOO_SLOW, settings.handshakeTimeout().toString());
        ctx.close();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        if (state == State.ADMITTED) {
            ctx.fireChannelRead(in);
        } else if (state == State.SILENT && begin(ctx, in)) {
            ctx.pipeline().fireChannelRead(in);
        } else {
            in.release();
        }
    }

    /** Puts TLS before this handler, or refuses the client. */
    private boolean begin(ChannelHandlerContext ctx, ByteBuf first) {
        if (!beginsHandshake(first)) {
            refuse(Refusal.PLAIN_AT_TLS, "");
            Farewell.say(ctx, "this port speaks only TLS: use --tls with redis-cli, or a rediss:// address");
            return false;
        }
        SslHandler tls;
        try {
            tls = new SslHandler(settings.newEngine());
        } catch (RuntimeException e) {
            refuse(Refusal.NO_CONTEXT, e.toString());
            ctx.close();
            return false;
        }
        tls.setHandshakeTimeoutMillis(0); // the deadline here also covers the wait for the first byte
        tls.setCloseNotifyFlushTimeoutMillis(CLOSE_MILLIS);
        tls.setDiscardAfterReads(1); // or its buffer grows to megabytes for anybody who sends fast
        state = State.HANDSHAKING;
        ctx.pipeline().addFirst(new HeapRecords(), tls);
        return true;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (state == State.ADMITTED) {
            ctx.fireUserEventTriggered(event);
        } else if (event instanceof ChannelInputShutdownEvent) {
            if (state == State.HANDSHAKING) {
                refuse(Refusal.BROKEN_OFF, "");
            }
            ctx.close();
        } else if (state == State.HANDSHAKING && event instanceof SslHandshakeCompletionEvent handshake) {
            if (handshake.isSuccess()) {
                admit(ctx);
            } else {
                refuse(handshake.cause());
                Farewell.begin(ctx.channel()); // Netty sends the alert and closes
            }
        }
    }

    private void admit(ChannelHandlerContext ctx) {
        if (settings.clientCertificates()) {
            // The JDK looks at no dates when a session is resumed, or the certificate itself is in the trust store.
            SSLEngine engine = ctx.pipeline().get(SslHandler.class).engine();
            try {
                ((X509Certificate) engine.getSession().getPeerCertificates()[0]).checkValidity();
            } catch (CertificateException | SSLPeerUnverifiedException e) {
                refuse(e);
                // Later, since the last message of the handshake may still have to be written.
                ctx.executor().execute(() -> Farewell.say(ctx, "client refused: " + TlsFailures.refusal(e).why));
                return;
            }
        }
        state = State.ADMITTED;
        makeRoom();
        ctx.fireChannelActive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable thrown) {
        Throwable cause = thrown instanceof DecoderException && thrown.getCause() != null ? thrown.getCause() : thrown;
        if (state == State.ADMITTED) {
            ctx.fireExceptionCaught(
                    cause instanceof SSLException ? new SSLException(TlsFailures.detail(cause)) : cause);
            return;
        }
        if (state == State.HANDSHAKING) {
            refuse(cause);
        }
        ctx.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        makeRoom();
        ctx.fireChannelInactive();
    }

    private void makeRoom() {
        if (deadline != null) {
            deadline.cancel(false);
            deadline = null;
            handshakes.release();
        }
    }

    private void refuse(Throwable failure) {
        refuse(TlsFailures.refusal(failure), TlsFailures.detail(failure));
    }

    private void refuse(Refusal refusal, String detail) {
        if (state != State.ENDED) {
            state = State.ENDED;
            refusals.refused(client, refusal, detail);
        }
    }
}
