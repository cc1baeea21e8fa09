package io.elastickv.api.internal;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/**
 * Implemented by an {@code SSLContext} that requires a name in the peer's certificate. A TLS handshake checks only that
 * the certificate is trusted, so a server that uses such a context must call {@link #checkName} afterwards.
 */
public interface PeerNameCheck {
    /**
     * Checks the peer's certificate.
     *
     * @throws CertificateException if the certificate does not contain the required name
     */
    void checkName(X509Certificate peer) throws CertificateException;
}
