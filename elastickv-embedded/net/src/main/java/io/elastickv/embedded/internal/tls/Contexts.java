package io.elastickv.embedded.internal.tls;

import io.elastickv.embedded.internal.shared.Placeholders;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates TLS contexts from keys and certificates. */
public final class Contexts {
    private static final Logger LOG = LoggerFactory.getLogger(Contexts.class);

    /** The password of the key store that exists only in memory. */
    private static final String PASSWORD = "unused";

    private Contexts() {}

    static SSLContext of(PrivateKey key, List<X509Certificate> chain, List<X509Certificate> trusted)
            throws GeneralSecurityException, IOException {
        KeyStore keys = emptyStore();
        keys.setKeyEntry("node", key, PASSWORD.toCharArray(), chain.toArray(X509Certificate[]::new));
        KeyStore authorities = emptyStore();
        for (X509Certificate authority : trusted) {
            authorities.setCertificateEntry("authority-" + authorities.size(), authority);
        }
        return of(keys, PASSWORD, authorities);
    }

    private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
        // Use JKS for this in-memory store, because PKCS12 would waste time on key stretching.
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        return store;
    }

    /** Creates a context from a key store and a trust store in PKCS12 or JKS format. */
    public static SSLContext ofStores(Path keyStore, String password, Path trustStore, String trustPassword)
            throws GeneralSecurityException, IOException {
        KeyStore authorities = load(trustStore, trustPassword);
        if (authorities.size() == 0) {
            throw new IOException(trustStore + " contains no trusted certificate; add one with keytool -importcert");
        }
        return of(load(keyStore, password), password, authorities);
    }

    private static KeyStore load(Path file, String password) throws IOException {
        try {
            return KeyStore.getInstance(file.toFile(), password.toCharArray());
        } catch (IOException | GeneralSecurityException e) {
            // If the password looks like a configuration placeholder that was not replaced, report that as the likely
            // cause. This is checked only after the file has failed to open, because a real password may look like a
            // placeholder.
            Placeholders.requireResolved("the password of " + file, password);
            throw new IOException(
                    file + " cannot be opened as a PKCS12 or JKS file with the given password: " + e.getMessage(), e);
        }
    }

    private static SSLContext of(KeyStore keys, String password, KeyStore authorities) throws GeneralSecurityException {
        String invalid = PeerCertificates.outOfDate(ownCertificate(keys));
        if (invalid != null) {
            LOG.warn("Other nodes will reject this node: {}", invalid);
        }
        KeyManagerFactory own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        own.init(keys, password.toCharArray());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(authorities);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(own.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    private static X509Certificate ownCertificate(KeyStore keys) throws GeneralSecurityException {
        for (String alias : Collections.list(keys.aliases())) {
            if (keys.isKeyEntry(alias) && keys.getCertificate(alias) instanceof X509Certificate certificate) {
                return certificate;
            }
        }
        throw new GeneralSecurityException("the key store has no private key with a certificate");
    }

    static X509Certificate certificate(byte[] encoded) throws CertificateException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded));
    }
}
