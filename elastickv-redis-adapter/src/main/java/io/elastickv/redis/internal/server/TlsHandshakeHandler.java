package io.elastickv.redis.internal.server;

import io.elastickv.embedded.internal.shared.PeerNameCheck;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.TlsSettings;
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
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Manages the TLS handshake of a connection. The later handlers see the connection become active only after the
 * handshake succeeds. The {@code SSLEngine} is created only when the first byte shows that the client uses TLS, so port
 * probes are cheap and are not logged.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Any failure here closes the connection.
final class TlsHandshakeHandler extends ChannelInboundHandlerAdapter {

    private enum State {
        SILENT,
        HANDSHAKING,
        ADMITTED,
        ENDED
    }

    /** The content type of a TLS handshake record (RFC 8446, section 5.1). No Redis command starts with this byte. */
    private static final byte HANDSHAKE_RECORD = 22;
    /**
     * The time allowed for sending the TLS close_notify alert when the connection is closed. Without a short limit, a
     * client that the adapter disconnects could keep the connection open by not reading.
     */
    private static final long CLOSE_MILLIS = 100;

    private final TlsSettings settings;
    private final Semaphore handshakes;
    private final RefusalLog refusals;
    private State state = State.SILENT;
    private String client = "";
    /**
     * Checks that the client's certificate contains a required DNS name. Null if the connection's {@code SSLContext}
     * requires no name.
     */
    private @Nullable PeerNameCheck nameCheck;
    /**
     * The scheduled task that aborts the handshake if the handshake takes too long. The field is non-null for as long
     * as this connection holds a permit of the semaphore {@link #handshakes}, which limits the number of concurrent
     * handshakes.
     */
    private @Nullable Future<?> deadline;

    public TlsHandshakeHandler(TlsSettings settings, Semaphore handshakes, RefusalLog refusals) {
        this.settings = settings;
        this.handshakes = handshakes;
        this.refusals = refusals;
    }

    static boolean beginsHandshake(ByteBuf first) {
        return first.getByte(first.readerIndex()) == HANDSHAKE_RECORD;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        client = ClientState.text(ctx.channel().remoteAddress());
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

    /**
     * Starts the TLS handshake by inserting the TLS handlers before this handler, and returns true. If the client has
     * to be rejected instead, returns false.
     */
    private boolean begin(ChannelHandlerContext ctx, ByteBuf first) {
        if (!beginsHandshake(first)) {
            refuse(Refusal.PLAIN_AT_TLS, "");
            LingeringClose.sendErrorAndClose(
                    ctx, "this port speaks only TLS: use --tls with redis-cli, or a rediss:// address");
            return false;
        }
        SslHandler tls;
        try {
            SSLContext context = settings.context();
            nameCheck = context instanceof PeerNameCheck check ? check : null;
            tls = new SslHandler(settings.newEngine(context));
        } catch (RuntimeException e) {
            refuse(Refusal.NO_CONTEXT, e.toString());
            ctx.close();
            return false;
        }
        // Disable Netty's handshake timeout. This handler has its own timeout, which also covers the wait for the first
        // byte.
        tls.setHandshakeTimeoutMillis(0);
        tls.setCloseNotifyFlushTimeoutMillis(CLOSE_MILLIS);
        // Discard consumed bytes after every read. Otherwise, the input buffer grows to megabytes for any client that
        // sends quickly.
        tls.setDiscardAfterReads(1);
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
                LingeringClose.begin(ctx.channel()); // Netty sends the alert and closes the connection.
            }
        }
    }

    private void admit(ChannelHandlerContext ctx) {
        Refusal refusal = settings.clientCertificates() ? checkCertificate(ctx) : null;
        if (refusal != null) {
            // Send the error reply in a later task, because the last message of the TLS handshake may not have been
            // written yet.
            ctx.executor().execute(() -> LingeringClose.sendErrorAndClose(ctx, "client refused: " + refusal.why));
            return;
        }
        state = State.ADMITTED;
        releaseHandshakePermit();
        ctx.fireChannelActive();
    }

    /**
     * Makes further checks on a client certificate that the TLS handshake has already found trusted. Returns null if
     * the certificate is acceptable. If it is not, logs and returns the reason.
     */
    private @Nullable Refusal checkCertificate(ChannelHandlerContext ctx) {
        SSLEngine engine = ctx.pipeline().get(SslHandler.class).engine();
        X509Certificate certificate;
        try {
            certificate = (X509Certificate) engine.getSession().getPeerCertificates()[0];
            // Check the certificate's validity period here, because the JDK skips this check in two cases: when a
            // session is resumed, and when the certificate itself is in the trust store.
            certificate.checkValidity();
        } catch (CertificateException | SSLPeerUnverifiedException e) {
            refuse(e);
            return TlsFailures.refusal(e);
        }
        try {
            if (nameCheck != null) {
                nameCheck.checkName(certificate);
            }
            return null;
        } catch (CertificateException e) {
            refuse(Refusal.WRONG_NAME, TlsFailures.detail(e));
            return Refusal.WRONG_NAME;
        }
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
        releaseHandshakePermit();
        ctx.fireChannelInactive();
    }

    private void releaseHandshakePermit() {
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
