package io.elastickv.embedded.internal.tls;

import io.elastickv.embedded.internal.shared.PeerNameCheck;
import java.io.IOException;
import java.security.KeyManagementException;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * An {@link SSLContext} that delegates to another context and also carries the name that a peer's certificate must
 * contain. The Redis adapter receives only a supplier of contexts, so the name has to be passed as part of the context.
 */
public final class NamedPeerContext extends SSLContext implements PeerNameCheck {
    private final String requiredName;

    public NamedPeerContext(SSLContext context, String requiredName) {
        super(new Forwarding(context), context.getProvider(), context.getProtocol());
        this.requiredName = requiredName;
    }

    @Override
    public void checkName(X509Certificate peer) throws CertificateException {
        try {
            String problem = PeerCertificates.missingName(peer, requiredName);
            if (problem != null) {
                throw new CertificateException(problem);
            }
        } catch (IOException e) {
            throw new CertificateException(e.getMessage(), e);
        }
    }

    private static final class Forwarding extends SSLContextSpi {
        private final SSLContext context;

        Forwarding(SSLContext context) {
            this.context = context;
        }

        @Override
        protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random)
                throws KeyManagementException {
            context.init(keys, trust, random);
        }

        @Override
        protected SSLSocketFactory engineGetSocketFactory() {
            return context.getSocketFactory();
        }

        @Override
        protected SSLServerSocketFactory engineGetServerSocketFactory() {
            return context.getServerSocketFactory();
        }

        @Override
        protected SSLEngine engineCreateSSLEngine() {
            return context.createSSLEngine();
        }

        @Override
        protected SSLEngine engineCreateSSLEngine(String host, int port) {
            return context.createSSLEngine(host, port);
        }

        @Override
        protected SSLSessionContext engineGetServerSessionContext() {
            return context.getServerSessionContext();
        }

        @Override
        protected SSLSessionContext engineGetClientSessionContext() {
            return context.getClientSessionContext();
        }

        @Override
        protected SSLParameters engineGetDefaultSSLParameters() {
            return context.getDefaultSSLParameters();
        }

        @Override
        protected SSLParameters engineGetSupportedSSLParameters() {
            return context.getSupportedSSLParameters();
        }
    }
}
