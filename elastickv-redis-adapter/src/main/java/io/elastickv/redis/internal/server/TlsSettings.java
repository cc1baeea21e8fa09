package io.elastickv.redis.internal.server;

import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/**
 * How a port speaks TLS.
 *
 * @param contexts asked for each connection
 * @param clientCertificates whether clients must show one
 * @param handshakeTimeout counted from when the connection is accepted
 */
public record TlsSettings(Supplier<SSLContext> contexts, boolean clientCertificates, Duration handshakeTimeout) {

    private static final Set<String> PROTOCOLS = Set.of("TLSv1.3", "TLSv1.2");

    /** Throws what the supplier throws. Versions that the context or the JVM has switched off stay off. */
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
