package io.elastickv.embedded.internal.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.security.auth.x500.X500Principal;

/**
 * Reads keys and certificates in the PEM format that OpenSSL and cert-manager write. Text outside the PEM blocks is
 * ignored.
 */
public final class PemFiles {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

    private record EncodedKey(String label, byte[] bytes) {}

    private PemFiles() {}

    /**
     * Creates a TLS context from PEM files. The three paths may refer to the same file. The certificates in the chain
     * may be in any order, because the node's own certificate is recognized as the one that matches the private key.
     */
    public static SSLContext context(Path certificate, Path privateKey, Path authorities)
            throws GeneralSecurityException, IOException {
        List<X509Certificate> candidates = certificates(certificate);
        EncodedKey encoded = privateKey(privateKey);
        for (X509Certificate own : candidates) {
            PrivateKey key;
            try {
                key = matching(encoded.label(), encoded.bytes(), own.getPublicKey());
            } catch (GeneralSecurityException | IllegalArgumentException e) {
                continue; // The key may belong to a later certificate.
            }
            return Contexts.of(key, chainOf(own, candidates), certificates(authorities));
        }
        throw new IOException(
                privateKey + " does not have the key of the certificate. The private key in the file is corrupt or"
                        + " matches no certificate in " + certificate);
    }

    /** Sorts the certificates as TLS requires: the node's own first, then each issuer in turn, then any others. */
    private static List<X509Certificate> chainOf(X509Certificate own, List<X509Certificate> certificates) {
        Set<X509Certificate> chain = new LinkedHashSet<>();
        Optional<X509Certificate> next = Optional.of(own);
        while (next.isPresent() && chain.add(next.get())) {
            X500Principal issuer = next.get().getIssuerX500Principal();
            next = certificates.stream()
                    .filter(other -> other.getSubjectX500Principal().equals(issuer))
                    .findFirst();
        }
        chain.addAll(certificates);
        return List.copyOf(chain);
    }

    private static Matcher blocks(Path file) throws IOException {
        // PowerShell writes UTF-16. Removing the zero bytes turns such a file into ASCII.
        return BLOCK.matcher(Files.readString(file, ISO_8859_1).replace("\0", ""));
    }

    private static List<X509Certificate> certificates(Path file) throws IOException {
        List<X509Certificate> found = new ArrayList<>();
        Matcher block = blocks(file);
        while (block.find()) {
            try {
                if (block.group(1).equals("CERTIFICATE")) {
                    found.add(Contexts.certificate(Base64.getMimeDecoder().decode(block.group(2))));
                }
            } catch (CertificateException | IllegalArgumentException e) {
                throw new IOException(file + " has a damaged certificate: " + e.getMessage(), e);
            }
        }
        if (found.isEmpty()) {
            throw new IOException(file + " contains no complete -----BEGIN CERTIFICATE----- block");
        }
        return found;
    }

    private static EncodedKey privateKey(Path file) throws IOException {
        Matcher block = blocks(file);
        while (block.find()) {
            if (!block.group(1).endsWith("PRIVATE KEY")) {
                continue;
            }
            if (block.group().contains("ENCRYPTED")) {
                throw new IOException(
                        file + " contains an encrypted key; decrypt the key with openssl pkey, or use a key store");
            }
            try {
                return new EncodedKey(block.group(1), Base64.getMimeDecoder().decode(block.group(2)));
            } catch (IllegalArgumentException e) {
                throw new IOException(file + " contains a corrupt key: " + e.getMessage(), e);
            }
        }
        throw new IOException(file + " contains no complete -----BEGIN PRIVATE KEY----- block");
    }

    private static PrivateKey matching(String label, byte[] encoded, PublicKey certified)
            throws GeneralSecurityException {
        // The JDK reads only PKCS#8, which wraps an "RSA PRIVATE KEY" or "EC PRIVATE KEY" together with its algorithm.
        byte[] pkcs8 = label.equals("PRIVATE KEY")
                ? encoded
                : Der.of(
                        Der.SEQUENCE,
                        Der.of(Der.INTEGER, new byte[1]),
                        Der.algorithmOf(certified),
                        Der.of(Der.OCTET_STRING, encoded));
        PrivateKey key =
                KeyFactory.getInstance(certified.getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        // Check that the private key matches the certificate. During a renewal, the two may not match for a moment,
        // because one file is replaced before the other file.
        Signature signature = Signature.getInstance(
                switch (key.getAlgorithm()) {
                    case "RSA", "RSASSA-PSS" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    default -> key.getAlgorithm();
                });
        signature.initSign(key);
        signature.update(certified.getEncoded());
        byte[] signed = signature.sign();
        signature.initVerify(certified);
        signature.update(certified.getEncoded());
        if (!signature.verify(signed)) {
            throw new GeneralSecurityException("they are not a pair");
        }
        return key;
    }
}
