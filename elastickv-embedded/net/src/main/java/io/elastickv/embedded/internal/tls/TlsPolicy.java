package io.elastickv.embedded.internal.tls;

import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings for the connections between nodes.
 *
 * @param contexts supplies the context, and is called for each connection
 * @param requiredName the DNS name that every peer's certificate must contain, or null if a certificate must name the
 *     peer's host
 * @param allowsPlainText whether peers without TLS are accepted
 */
public record TlsPolicy(
        Supplier<SSLContext> contexts, @Nullable String requiredName, boolean allowsPlainText) {}
