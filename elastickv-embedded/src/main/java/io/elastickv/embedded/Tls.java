package io.elastickv.embedded;

import io.elastickv.embedded.internal.tls.Contexts;
import io.elastickv.embedded.internal.tls.PemFiles;
import io.elastickv.embedded.internal.tls.ReloadingContext;
import io.elastickv.embedded.internal.tls.SharedSecret;
import io.elastickv.embedded.internal.tls.TlsPolicy;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/**
 * The keys of a node and whom it trusts, for {@link Elastickv#tls} and for the Redis adapter. Files are read at once,
 * and again for a new connection if they have changed. Immutable and thread-safe.
 *
 * <p>A peer's certificate has to be trusted and valid. It also has to name the peer's host, unless it has the same
 * subject and names as this node's own, which makes it a certificate of the whole cluster.
 */
public final class Tls implements Supplier<SSLContext> {
    private static final int MIN_SECRET_LENGTH = 16;

    private final TlsPolicy policy;

    private Tls(TlsPolicy policy) {
        this.policy = policy;
    }

    /**
     * Contexts with a key and with what is trusted. {@code contexts} is asked for each connection, by several threads.
     */
    public static Tls of(Supplier<SSLContext> contexts) {
        return contexts instanceof Tls tls
                ? tls
                : new Tls(new TlsPolicy(Objects.requireNonNull(contexts, "tls"), null, false));
    }

    /**
     * PEM files.
     *
     * @param certificate that of the node, followed by any intermediate ones
     * @param privateKey not encrypted: PKCS#8, PKCS#1 or SEC1
     * @param authorities the certificates that are trusted
     * @throws IllegalArgumentException if a file cannot be used; the message says which and why
     */
    public static Tls pem(Path certificate, Path privateKey, Path authorities) {
        List<Path> files = List.of(certificate, privateKey, authorities);
        return of(new ReloadingContext(
                files, () -> PemFiles.context(certificate, privateKey, authorities), System::nanoTime));
    }

    /** As {@link #keyStore(Path, String, Path, String)}, with the key and the trusted certificates in one file. */
    public static Tls keyStore(Path file, String password) {
        return keyStore(file, password, file, password);
    }

    /**
     * PKCS12 or JKS files.
     *
     * @throws IllegalArgumentException if a file cannot be used; the message says which and why
     */
    public static Tls keyStore(Path file, String password, Path trustStore, String trustPassword) {
        return of(new ReloadingContext(
                List.of(file, trustStore),
                () -> Contexts.ofStores(file, password, trustStore, trustPassword),
                System::nanoTime));
    }

    /**
     * TLS with a key that is derived from a secret. Whoever reaches a node's port can test guesses offline, so make it
     * random, as {@code openssl rand -base64 32} does. White space around it is ignored.
     *
     * @param alsoAccepted secrets that peers may have instead, while the secret is being changed
     * @throws IllegalArgumentException if one has fewer than 16 characters
     */
    public static Tls sharedSecret(String secret, String... alsoAccepted) {
        List<String> secrets = Stream.concat(Stream.of(secret), Stream.of(alsoAccepted))
                .map(one -> Objects.requireNonNull(one, "sharedSecret").strip())
                .toList();
        if (secrets.stream().anyMatch(one -> one.length() < MIN_SECRET_LENGTH)) {
            throw new IllegalArgumentException("sharedSecret: needs at least " + MIN_SECRET_LENGTH
                    + " characters; make one with: openssl rand -base64 32");
        }
        SSLContext context = SharedSecret.context(secrets);
        return of(() -> context);
    }

    /**
     * Accepts only peers whose certificate has this DNS name, wherever they are: for an authority that also signs for
     * others. A first label {@code *} stands for any.
     */
    public Tls requireName(String name) {
        if (name.isBlank()) {
            throw new IllegalArgumentException("requireName: the name must not be empty");
        }
        return new Tls(new TlsPolicy(policy.contexts(), name.strip(), policy.allowsPlainText()));
    }

    /**
     * Also accepts peers without TLS, <b>so anybody</b>. For the first of the two rolling restarts that bring TLS to a
     * running cluster.
     */
    public Tls allowPlainText() {
        return new Tls(new TlsPolicy(policy.contexts(), policy.requiredName(), true));
    }

    /** The context for a new connection. */
    @Override
    public SSLContext get() {
        return policy.contexts().get();
    }

    TlsPolicy policy() {
        return policy;
    }
}
