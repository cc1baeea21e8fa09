package io.elastickv.embedded.internal.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.EdECPrivateKey;
import java.security.spec.NamedParameterSpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.SSLContext;
import javax.security.auth.x500.X500Principal;

/**
 * Provides TLS for nodes that share only a secret (ADR 0026). The JDK does not support pre-shared keys. Instead, every
 * node derives the same key pair and self-signed certificate from the secret, and trusts only that certificate. Every
 * constant in this class is part of the protocol and must not change.
 */
public final class SharedSecret {
    private static final X500Principal SUBJECT = new X500Principal("CN=Elastickv shared secret");

    private static final String ALGORITHM = "Ed25519";
    private static final int KEY_BITS = 256;
    private static final int ITERATIONS = 20_000;

    private SharedSecret() {}

    /** Creates a context that authenticates with the first secret, and accepts peers that have any of the secrets. */
    public static SSLContext context(List<String> secrets) {
        try {
            KeyPair own = keys(secrets.get(0));
            List<X509Certificate> accepted = new ArrayList<>(List.of(certificate(own)));
            for (String other : secrets.subList(1, secrets.size())) {
                accepted.add(certificate(keys(other)));
            }
            return Contexts.of(own.getPrivate(), accepted.subList(0, 1), accepted);
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("a shared secret needs the JDK's Ed25519: " + e.getMessage(), e);
        }
    }

    static KeyPair keys(String secret) throws GeneralSecurityException {
        byte[] seed = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                .generateSecret(
                        new PBEKeySpec(secret.toCharArray(), SUBJECT.getName().getBytes(UTF_8), ITERATIONS, KEY_BITS))
                .getEncoded();
        // The JDK cannot compute the public key for an existing private key. It can only generate a whole key pair from
        // random bytes. To get the same pair on every node, give the KeyPairGenerator a SecureRandom that always
        // returns the bytes derived from the secret.
        KeyPairGenerator generator = KeyPairGenerator.getInstance(ALGORITHM, "SunEC");
        generator.initialize(NamedParameterSpec.ED25519, new SecureRandom() {
            @Override
            public void nextBytes(byte[] bytes) {
                System.arraycopy(seed, 0, bytes, 0, bytes.length);
            }
        });
        KeyPair keys = generator.generateKeyPair();
        if (!(keys.getPrivate() instanceof EdECPrivateKey key)
                || !Arrays.equals(key.getBytes().orElse(null), seed)) {
            throw new GeneralSecurityException("the key pair generator did not use the supplied seed");
        }
        return keys;
    }

    /**
     * Creates the self-signed certificate. Ed25519 signatures are deterministic, so all nodes compute the same bytes.
     */
    private static X509Certificate certificate(KeyPair keys) throws GeneralSecurityException {
        byte[] algorithm = Der.algorithmOf(keys.getPublic());
        byte[] always = Der.of(
                Der.SEQUENCE,
                Der.of(Der.GENERALIZED_TIME, "19700101000000Z".getBytes(UTF_8)),
                Der.of(Der.GENERALIZED_TIME, "99991231235959Z".getBytes(UTF_8)));
        byte[] body = Der.of(
                Der.SEQUENCE,
                Der.of(Der.INTEGER, new byte[] {1}),
                algorithm,
                SUBJECT.getEncoded(),
                always,
                SUBJECT.getEncoded(),
                keys.getPublic().getEncoded());
        Signature signature = Signature.getInstance(ALGORITHM);
        signature.initSign(keys.getPrivate());
        signature.update(body);
        return Contexts.certificate(
                Der.of(Der.SEQUENCE, body, algorithm, Der.of(Der.BIT_STRING, new byte[1], signature.sign())));
    }
}
