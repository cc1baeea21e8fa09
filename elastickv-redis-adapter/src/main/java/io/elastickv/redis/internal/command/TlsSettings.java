package io.elastickv.redis.internal.command;

import io.elastickv.embedded.internal.shared.PeerNameCheck;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS settings of a port.
 *
 * @param contexts supplies the {@code SSLContext}, and is called for each connection
 * @param clientCertificates whether clients must present a certificate
 * @param handshakeTimeout the time allowed for the handshake, measured from when the connection is accepted
 */
public record TlsSettings(Supplier<SSLContext> contexts, boolean clientCertificates, Duration handshakeTimeout) {

    private static final Set<String> PROTOCOLS = Set.of("TLSv1.3", "TLSv1.2");

    private static final Logger LOG = LoggerFactory.getLogger(TlsSettings.class);

    /**
     * Checks the TLS settings when the adapter starts. The method throws if the supplier returns no usable
     * {@code SSLContext}. It logs a warning if client certificates must contain a DNS name but clients are not asked
     * for a certificate.
     */
    public void check() {
        SSLContext context = context();
        newEngine(context);
        if (context instanceof PeerNameCheck && !clientCertificates) {
            LOG.warn("The Redis port does not ask clients for a certificate, so Tls.requireName does not restrict them."
                    + " Call requireClientCertificates(true) to enforce the name.");
        }
    }

    /** Returns the context for a new connection. Exceptions from the supplier propagate to the caller. */
    public SSLContext context() {
        return Objects.requireNonNull(contexts.get(), "tls: the supplier gave null");
    }

    /**
     * Creates a server-side engine that accepts TLS 1.2 and 1.3. If the context or the JVM disables one of these
     * versions, that version stays disabled.
     */
    public SSLEngine newEngine(SSLContext context) {
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(false);
        engine.setEnabledProtocols(Stream.of(engine.getEnabledProtocols())
                .filter(PROTOCOLS::contains)
                .toArray(String[]::new));
        if (clientCertificates) {
            engine.setNeedClientAuth(true);
        }
        return engine;
    }
}
