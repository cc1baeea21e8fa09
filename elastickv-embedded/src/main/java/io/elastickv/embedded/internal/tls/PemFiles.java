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
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/** Reads keys and certificates as OpenSSL and cert-manager write them. Text around the blocks is ignored. */
public final class PemFiles {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

    private PemFiles() {}

    /** The three may be one file. */
    public static SSLContext context(Path certificate, Path privateKey, Path authorities)
            throws GeneralSecurityException, IOException {
        List<X509Certificate> chain = certificates(certificate);
        return Contexts.of(privateKey(privateKey, chain.get(0).getPublicKey()), chain, certificates(authorities));
    }

    private static Matcher blocks(Path file) throws IOException {
        // Without its zeros UTF-16, which PowerShell writes, is ASCII.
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
            throw new IOException(file + " has no whole block that begins with -----BEGIN CERTIFICATE-----");
        }
        return found;
    }

    private static PrivateKey privateKey(Path file, PublicKey certified) throws IOException {
        Matcher block = blocks(file);
        while (block.find()) {
            if (!block.group(1).endsWith("PRIVATE KEY")) {
                continue;
            }
            if (block.group().contains("ENCRYPTED")) {
                throw new IOException(file + " has an encrypted key: decrypt it with openssl pkey, or use a key store");
            }
            try {
                return matching(block.group(1), Base64.getMimeDecoder().decode(block.group(2)), certified);
            } catch (GeneralSecurityException | IllegalArgumentException e) {
                throw new IOException(file + " does not have the key of the certificate: " + e.getMessage(), e);
            }
        }
        throw new IOException(file + " has no whole block that begins with -----BEGIN PRIVATE KEY-----");
    }

    private static PrivateKey matching(String label, byte[] encoded, PublicKey certified)
            throws GeneralSecurityException {
        // The JDK reads only PKCS#8, which is an "RSA PRIVATE KEY" or "EC PRIVATE KEY" with its algorithm before it.
        byte[] pkcs8 = label.equals("PRIVATE KEY")
                ? encoded
                : Der.of(
                        Der.SEQUENCE,
                        Der.of(Der.INTEGER, new byte[1]),
                        Der.algorithmOf(certified),
                        Der.of(Der.OCTET_STRING, encoded));
        PrivateKey key =
                KeyFactory.getInstance(certified.getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        // During a rotation one file is new before the other.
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
