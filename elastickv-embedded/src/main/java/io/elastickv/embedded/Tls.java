package io.elastickv.embedded;

import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import io.elastickv.embedded.internal.shared.Placeholders;
import io.elastickv.embedded.internal.tls.Contexts;
import io.elastickv.embedded.internal.tls.NamedPeerContext;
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
 * The key of a node and the certificates that the node trusts. Pass an instance to {@link Elastickv#tls} or to the
 * Redis adapter.
 *
 * <pre>{@code
 * Tls tls = Tls.pem(Path.of("tls.crt"), Path.of("tls.key"), Path.of("ca.crt")).requireName("*.app.example");
 * ElastickvNode node = Elastickv.builder().name("n1").dataDirectory(data).tls(tls).start();
 * }</pre>
 *
 * <p>A node accepts another node's certificate only if the certificate is trusted and within its validity period. By
 * default, the certificate must also meet one of the following conditions; {@link #requireName} replaces this rule:
 *
 * <ul>
 *   <li>The certificate names the other node's host.
 *   <li>The other node's certificate has the same subject, DNS names and IP addresses as this node's certificate. All
 *       nodes can therefore share one certificate.
 * </ul>
 *
 * <p>The factory methods read their files immediately. If the files change later, new connections use the new contents.
 * Instances are immutable and thread-safe.
 */
public final class Tls implements Supplier<SSLContext> {
    private static final int MIN_SECRET_LENGTH = 16;

    private final TlsPolicy policy;

    private Tls(TlsPolicy policy) {
        this.policy = policy;
    }

    /**
     * Returns settings that use the application's own contexts.
     *
     * @param contexts supplies a context with the node's key and the trusted certificates. The supplier is called for
     *     each connection, from several threads.
     * @return the settings, or {@code contexts} itself if it is a {@code Tls}
     */
    public static Tls of(Supplier<SSLContext> contexts) {
        return contexts instanceof Tls tls
                ? tls
                : new Tls(new TlsPolicy(Objects.requireNonNull(contexts, "tls"), null, false));
    }

    /**
     * Returns settings that are read from PEM files. The three paths may refer to the same file.
     *
     * @param certificate the node's certificate and any intermediate or root certificates, in any order
     * @param privateKey the node's unencrypted key, in PKCS#8, PKCS#1 or SEC1 format
     * @param authorities the trusted certificates
     * @return the settings
     * @throws IllegalArgumentException if a file is missing or invalid; the message names the file and the reason
     */
    public static Tls pem(Path certificate, Path privateKey, Path authorities) {
        List<Path> files = List.of(
                ConfiguredPaths.resolve("certificate", certificate),
                ConfiguredPaths.resolve("privateKey", privateKey),
                ConfiguredPaths.resolve("authorities", authorities));
        return of(new ReloadingContext(
                files, () -> PemFiles.context(files.get(0), files.get(1), files.get(2)), System::nanoTime));
    }

    /**
     * Returns settings that are read from one PKCS12 or JKS file, which contains both the key and the trusted
     * certificates.
     *
     * @param file the key store
     * @param password the password of the file and of the key
     * @return the settings
     * @throws IllegalArgumentException if the file is missing or invalid, or the password is wrong
     */
    public static Tls keyStore(Path file, String password) {
        return keyStore(file, password, file, password);
    }

    /**
     * Returns settings that are read from a key store and a trust store in PKCS12 or JKS format.
     *
     * @param file the key store with the node's key and certificate
     * @param password the password of the key store and of the key
     * @param trustStore the store with the trusted certificates
     * @param trustPassword the password of the trust store
     * @return the settings
     * @throws IllegalArgumentException if a file is missing or invalid, or a password is wrong; the message names the
     *     file and the reason
     */
    public static Tls keyStore(Path file, String password, Path trustStore, String trustPassword) {
        Path keys = ConfiguredPaths.resolve("keyStore", file);
        Path trusted = ConfiguredPaths.resolve("trustStore", trustStore);
        return of(new ReloadingContext(
                List.of(keys, trusted),
                () -> Contexts.ofStores(keys, password, trusted, trustPassword),
                System::nanoTime));
    }

    /**
     * Returns TLS settings whose key is derived from a secret that all nodes share. Leading and trailing white space in
     * the secret is ignored.
     *
     * <p>Use a random secret, such as the output of {@code openssl rand -base64 32}. Anyone who can reach a node's port
     * can obtain enough data to test guesses of the secret offline.
     *
     * @param secret the secret with which this node authenticates itself
     * @param alsoAccepted other secrets that peers may use while the cluster's secret is being changed
     * @return the settings
     * @throws IllegalArgumentException if a secret has fewer than 16 characters, or contains an unresolved placeholder
     *     such as <code>${CLUSTER_SECRET}</code>
     */
    public static Tls sharedSecret(String secret, String... alsoAccepted) {
        List<String> secrets = Stream.concat(Stream.of(secret), Stream.of(alsoAccepted))
                .map(one -> Objects.requireNonNull(one, "sharedSecret").strip())
                .map(one -> Placeholders.requireResolved("sharedSecret", one))
                .toList();
        if (secrets.stream().anyMatch(one -> one.length() < MIN_SECRET_LENGTH)) {
            throw new IllegalArgumentException("sharedSecret: needs at least " + MIN_SECRET_LENGTH
                    + " characters; generate a secret with: openssl rand -base64 32");
        }
        SSLContext context = SharedSecret.context(secrets);
        return of(() -> context);
    }

    /**
     * Returns a copy of these settings that accepts only peers whose certificate contains the DNS name {@code name}.
     * The certificate then need not name the peer's host. Use this method if the certificate authority also signs
     * certificates for other applications.
     *
     * <p>If a Redis adapter uses the returned settings and requires client certificates, each client's certificate must
     * contain {@code name} too.
     *
     * @param name the required DNS name; {@code *} as the first label matches any single label
     * @return the new settings
     * @throws IllegalArgumentException if {@code name} is blank or contains an unresolved placeholder
     */
    public Tls requireName(String name) {
        if (Placeholders.requireResolved("requireName", name).isBlank()) {
            throw new IllegalArgumentException("requireName: the name must not be empty");
        }
        return new Tls(new TlsPolicy(policy.contexts(), name.strip(), policy.allowsPlainText()));
    }

    /**
     * Returns a copy of these settings that also accepts nodes without TLS. <b>Anyone who can reach the node's port can
     * then join.</b> The Redis adapter ignores this setting.
     *
     * <p>Allow plain text only while you enable TLS in a running cluster. That change takes two rolling restarts: the
     * first with this setting, and the second without it.
     *
     * @return the new settings
     */
    public Tls allowPlainText() {
        return new Tls(new TlsPolicy(policy.contexts(), policy.requiredName(), true));
    }

    /**
     * Returns the context for a new connection.
     *
     * @return a context with the current key and trusted certificates
     */
    @Override
    public SSLContext get() {
        SSLContext context = policy.contexts().get();
        String requiredName = policy.requiredName();
        return requiredName == null ? context : new NamedPeerContext(context, requiredName);
    }

    TlsPolicy policy() {
        return policy;
    }
}
