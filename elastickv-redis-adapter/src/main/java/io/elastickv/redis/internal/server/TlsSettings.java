package io.elastickv.redis.internal.server;

import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/**
 * The TLS settings of a port.
 *
 * @param contexts supplies the {@code SSLContext}, and is called for each connection
 * @param clientCertificates whether clients must present a certificate
 * @param handshakeTimeout the time allowed for the handshake, measured from when the connection is accepted
 */
public record TlsSettings(Supplier<SSLContext> contexts, boolean clientCertificates, Duration handshakeTimeout) {

    private static final Set<String> PROTOCOLS = Set.of("TLSv1.3", "TLSv1.2");

    /**
     * Creates a server-side engine for TLS 1.2 and 1.3. A version that the context or the JVM has disabled stays
     * disabled. Exceptions from the supplier propagate to the caller.
     */
    SSLEngine newEngine() {
        SSLEngine engine = Objects.requireNonNull(contexts.get(), "tls: the supplier gave null")
                .createSSLEngine();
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
