package io.elastickv.embedded.internal.shared;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/**
 * Implemented by an {@code SSLContext} that requires the peer's certificate to contain a certain name. The TLS
 * handshake does not check that name; the handshake checks only that the certificate is trusted. A server that uses
 * such a context must therefore call {@link #checkName} after the handshake.
 */
public interface PeerNameCheck {
    /**
     * Checks the peer's certificate.
     *
     * @throws CertificateException if the certificate does not contain the required name
     */
    void checkName(X509Certificate peer) throws CertificateException;
}
