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
 * One end of a TLS 1.3 connection with mutual authentication. This class performs no I/O. One thread may decrypt while
 * another thread encrypts.
 */
public final class TlsSession {
    /** The size of the largest TLS record, including its header. */
    public static final int MAX_RECORD_BYTES = 5 + (16 << 10) + 2048;

    private final SSLEngine engine;
    private volatile @Nullable X509Certificate ownCertificate;

    /** Creates the session and starts the handshake. */
    public TlsSession(SSLContext context, boolean client) throws SSLException {
        // An engine without a peer host never resumes a session, so each connection is checked against the current
        // trust store.
        engine = context.createSSLEngine();
        engine.setUseClientMode(client);
        engine.setNeedClientAuth(true);
        engine.setEnabledProtocols(new String[] {"TLSv1.3"});
        engine.beginHandshake();
    }

    /**
     * Encrypts all of {@code plain}. The buffer {@code records} must have room for the result plus
     * {@link #MAX_RECORD_BYTES}.
     */
    public void encrypt(ByteBuffer plain, ByteBuffer records) throws SSLException {
        while (plain.hasRemaining()) {
            encryptRecord(plain, records);
        }
    }

    /**
     * Produces one record, which contains a pending protocol message if there is one, and data from {@code plain}
     * otherwise.
     */
    void encryptRecord(ByteBuffer plain, ByteBuffer records) throws SSLException {
        SSLEngineResult result = engine.wrap(plain, records);
        if (!runTasks(result) && result.bytesProduced() == 0 && plain.hasRemaining()) {
            throw new SSLException("the TLS engine encrypted no data: " + result.getStatus());
        }
    }

    /** Decrypts all complete records, and leaves an incomplete last record in {@code records}. */
    public void decrypt(ByteBuffer records, ByteBuffer plain) throws SSLException {
        while (records.hasRemaining()) {
            SSLEngineResult result = engine.unwrap(records, plain);
            if (result.getStatus() == SSLEngineResult.Status.BUFFER_UNDERFLOW) {
                return;
            }
            if (!runTasks(result) && result.bytesConsumed() == 0) {
                throw new SSLException("the TLS engine decrypted no data: " + result.getStatus());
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

    /**
     * Remembers this node's certificate for error messages, because the engine discards the certificate when a
     * handshake fails.
     */
    private void noteOwnCertificate(@Nullable SSLSession session) {
        Certificate[] chain = session == null ? null : session.getLocalCertificates();
        if (chain != null) {
            ownCertificate = (X509Certificate) chain[0];
        }
    }

    SSLEngineResult.HandshakeStatus status() {
        return engine.getHandshakeStatus();
    }

    /** Returns the certificate that this node presented, or null if none was sent. */
    @Nullable
    X509Certificate ownCertificate() {
        noteOwnCertificate(engine.getSession());
        return ownCertificate;
    }

    X509Certificate peerCertificate() throws SSLPeerUnverifiedException {
        return (X509Certificate) engine.getSession().getPeerCertificates()[0];
    }
}
