package io.elastickv.embedded.internal.tls;

import java.nio.ByteBuffer;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * One end of a TLS 1.3 connection with certificates on both sides; does no I/O. One thread may read while another
 * writes.
 */
public final class TlsSession {
    /** The largest record that TLS allows, with its header. */
    public static final int MAX_RECORD_BYTES = 5 + (16 << 10) + 2048;

    private final SSLEngine engine;
    private volatile @Nullable X509Certificate ownCertificate;

    /** Begins the handshake. */
    public TlsSession(SSLContext context, boolean client) throws SSLException {
        // Without a host no session is resumed: each connection is checked against what is trusted now.
        engine = context.createSSLEngine();
        engine.setUseClientMode(client);
        engine.setNeedClientAuth(true);
        engine.setEnabledProtocols(new String[] {"TLSv1.3"});
        engine.beginHandshake();
    }

    /** Encrypts all of {@code plain}, for which {@code records} has room, with {@link #MAX_RECORD_BYTES} to spare. */
    public void encrypt(ByteBuffer plain, ByteBuffer records) throws SSLException {
        while (plain.hasRemaining()) {
            encryptRecord(plain, records);
        }
    }

    /** Makes one record: of what the protocol has to say, or else of {@code plain}. */
    void encryptRecord(ByteBuffer plain, ByteBuffer records) throws SSLException {
        SSLEngineResult result = engine.wrap(plain, records);
        if (!runTasks(result) && result.bytesProduced() == 0 && plain.hasRemaining()) {
            throw new SSLException("nothing can be encrypted: " + result.getStatus());
        }
    }

    /** Decrypts the whole records, and leaves the beginning of the next one. */
    public void decrypt(ByteBuffer records, ByteBuffer plain) throws SSLException {
        while (records.hasRemaining()) {
            SSLEngineResult result = engine.unwrap(records, plain);
            if (result.getStatus() == SSLEngineResult.Status.BUFFER_UNDERFLOW) {
                return;
            }
            if (!runTasks(result) && result.bytesConsumed() == 0) {
                throw new SSLException("nothing can be decrypted: " + result.getStatus());
            }
        }
    }

    private boolean runTasks(SSLEngineResult result) {
        if (result.getHandshakeStatus() != SSLEngineResult.HandshakeStatus.NEED_TASK) {
            return false;
        }
        SSLSession before = engine.getHandshakeSession();
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
        noteOwnCertificate(before != null ? before : engine.getHandshakeSession());
        return true;
    }

    /** The engine forgets it when the handshake fails, which is when it is asked for. */
    private void noteOwnCertificate(@Nullable SSLSession session) {
        Certificate[] chain = session == null ? null : session.getLocalCertificates();
        if (chain != null) {
            ownCertificate = (X509Certificate) chain[0];
        }
    }

    SSLEngineResult.HandshakeStatus status() {
        return engine.getHandshakeStatus();
    }

    /** Null if none was sent. */
    @Nullable
    X509Certificate ownCertificate() {
        noteOwnCertificate(engine.getSession());
        return ownCertificate;
    }

    X509Certificate peerCertificate() throws SSLPeerUnverifiedException {
        return (X509Certificate) engine.getSession().getPeerCertificates()[0];
    }
}
