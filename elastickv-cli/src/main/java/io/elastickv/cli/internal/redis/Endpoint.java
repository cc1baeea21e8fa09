package io.elastickv.cli.internal.redis;

import io.elastickv.embedded.Tls;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.ClientSetInfoConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;

/** The address and the credentials of a server that speaks the Redis protocol. */
public final class Endpoint {

    private static final int DEFAULT_PORT = 6379;

    private final String option;
    final HostAndPort address;
    final JedisClientConfig config;

    private Endpoint(String option, HostAndPort address, JedisClientConfig config) {
        this.option = option;
        this.address = address;
        this.config = config;
    }

    /**
     * Parses a URL of the form {@code redis[s]://[user[:password]@]host[:port]}.
     *
     * @param option the command-line option that supplied the URL, for error messages
     * @param password the password to use if the URL contains none
     * @param certificates a directory with {@code ca.crt}, and optionally with {@code tls.crt} and {@code tls.key}
     * @throws IllegalArgumentException if the URL or the certificates are invalid
     */
    @SuppressWarnings("deprecation") // The replacement, SslOptions, cannot take an SSLContext built from PEM files.
    public static Endpoint parse(
            String option, String url, @Nullable String password, @Nullable Path certificates, Duration timeout) {
        URI uri;
        try {
            uri = new URI(url.contains("://") ? url : "redis://" + url);
        } catch (URISyntaxException e) {
            throw malformed(option); // The cause is left out, because its message contains the password.
        }
        boolean tls = "rediss".equals(uri.getScheme());
        if (!(tls || "redis".equals(uri.getScheme())) || uri.getAuthority() == null || uri.getQuery() != null) {
            throw malformed(option);
        }
        if (uri.getPath().length() > 1) {
            throw new IllegalArgumentException(option + " must not name a database: select databases with --db");
        }
        if (certificates != null && !tls) {
            throw new IllegalArgumentException(option + "-tls needs a URL that starts with rediss://");
        }
        DefaultJedisClientConfig.Builder config = DefaultJedisClientConfig.builder()
                .serverDefaultProtocol() // The replies must be those of RESP2.
                .timeoutMillis((int) Math.min(timeout.toMillis(), Integer.MAX_VALUE))
                .clientSetInfoConfig(ClientSetInfoConfig.DISABLED);
        // URI.getHost() is null for a name with an underscore, which is common for containers.
        String authority = uri.getRawAuthority();
        int at = authority.lastIndexOf('@');
        String[] login = authority.substring(0, Math.max(at, 0)).split(":", 2);
        String chosenPassword = login.length == 2 ? decode(login[1]) : password;
        if (chosenPassword != null) {
            config.user(login[0].isEmpty() ? null : decode(login[0])).password(chosenPassword);
        } else if (!login[0].isEmpty()) {
            throw new IllegalArgumentException(option + " names a user, but no password was given");
        }
        if (tls) {
            SSLParameters checksHostName = new SSLParameters();
            checksHostName.setEndpointIdentificationAlgorithm("HTTPS");
            config.ssl(true)
                    .sslParameters(checksHostName)
                    .sslSocketFactory(context(option, certificates).getSocketFactory());
        }
        return new Endpoint(option, address(option, authority.substring(at + 1)), config.build());
    }

    private static HostAndPort address(String option, String text) {
        int colon = text.endsWith("]") ? -1 : text.lastIndexOf(':');
        String host = colon < 0 ? text : text.substring(0, colon);
        String port = colon < 0 ? Integer.toString(DEFAULT_PORT) : text.substring(colon + 1);
        if (host.isEmpty() || !port.matches("[1-9][0-9]{0,4}") || Integer.parseInt(port) > 65_535) {
            throw malformed(option);
        }
        return new HostAndPort(host, Integer.parseInt(port));
    }

    private static String decode(String text) {
        return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    private static IllegalArgumentException malformed(String option) {
        return new IllegalArgumentException(
                option + " must have the form redis://[USER[:PASSWORD]@]HOST[:PORT], with rediss:// for TLS");
    }

    private static SSLContext context(String option, @Nullable Path directory) {
        try {
            if (directory == null) {
                return SSLContext.getDefault();
            }
            Path authorities = directory.resolve("ca.crt");
            return Files.exists(directory.resolve("tls.key"))
                    ? Tls.pem(directory.resolve("tls.crt"), directory.resolve("tls.key"), authorities)
                            .get()
                    : trusting(authorities);
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalArgumentException(option + "-tls: cannot read the certificates: " + e, e);
        }
    }

    private static SSLContext trusting(Path authorities) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        try (InputStream in = Files.newInputStream(authorities)) {
            for (Certificate authority : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry("authority-" + store.size(), authority);
            }
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    /** Returns the option and the address, without the credentials. */
    @Override
    public String toString() {
        return option + " " + address;
    }
}
