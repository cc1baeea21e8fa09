package io.elastickv.embedded.internal.tls;

import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * How a node secures its connections.
 *
 * @param contexts asked for each connection
 * @param requiredName what the certificates of all peers have to name; null if each has to name its own host
 * @param allowsPlainText whether peers without TLS are accepted
 */
public record TlsPolicy(
        Supplier<SSLContext> contexts, @Nullable String requiredName, boolean allowsPlainText) {}
