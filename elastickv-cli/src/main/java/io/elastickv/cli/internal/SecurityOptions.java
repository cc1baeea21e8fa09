package io.elastickv.cli.internal;

import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.Tls;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options with which the demo and the client authenticate themselves to other nodes. */
public final class SecurityOptions {
    @Option(
            names = "--secret",
            paramLabel = "SECRET",
            scope = ScopeType.INHERIT,
            description = "A shared secret that encrypts traffic between nodes. Only nodes with the same secret can"
                    + " connect. Default: the environment variable ELASTICKV_SHARED_SECRET or"
                    + " ELASTICKV_SHAREDSECRET, or no secret")
    private @Nullable String secret;

    @Option(
            names = "--tls",
            paramLabel = "DIR",
            scope = ScopeType.INHERIT,
            description = "Encrypts and authenticates traffic between nodes with certificates. DIR contains the PEM"
                    + " files tls.crt, tls.key and ca.crt.")
    private @Nullable Path certificates;

    @Option(
            names = "--tls-name",
            paramLabel = "NAME",
            scope = ScopeType.INHERIT,
            description = "The name that the certificates of other nodes must contain, instead of their host names.")
    private @Nullable String name;

    public Elastickv applyTo(Elastickv builder) {
        if (secret != null && certificates != null) {
            throw new IllegalArgumentException("--secret and --tls cannot be combined: remove one of them");
        }
        if (certificates != null) {
            Tls tls = tls(certificates);
            return builder.tls(name == null ? tls : tls.requireName(name));
        }
        if (name != null) {
            throw new IllegalArgumentException("--tls-name needs --tls");
        }
        String chosen = secret(System.getenv());
        return chosen == null ? builder : builder.sharedSecret(chosen);
    }

    /** Returns these options if the user has set any, and otherwise options with the given secret. */
    SecurityOptions orSecret(String generated) {
        if (isSet() || name != null) {
            return this;
        }
        SecurityOptions options = new SecurityOptions();
        options.secret = generated;
        return options;
    }

    /** Returns whether the command line or the environment asks for encryption. */
    boolean isSet() {
        return certificates != null || secret(System.getenv()) != null;
    }

    /**
     * Returns the shared secret from the command line or the environment. The variable ELASTICKV_SHAREDSECRET is
     * accepted because Spring Boot prefers that spelling. The variable is read here instead of through a picocli
     * default value, because picocli would expand {@code $} in the secret.
     */
    @Nullable
    String secret(Map<String, String> environment) {
        return secret != null
                ? secret
                : environment.getOrDefault("ELASTICKV_SHARED_SECRET", environment.get("ELASTICKV_SHAREDSECRET"));
    }

    public static Tls tls(Path directory) {
        return Tls.pem(directory.resolve("tls.crt"), directory.resolve("tls.key"), directory.resolve("ca.crt"));
    }
}
