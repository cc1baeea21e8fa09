package io.elastickv.samples;

import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.Tls;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options with which the demo and the client authenticate themselves to other nodes. */
final class SecurityOptions {
    @Option(
            names = "--secret",
            paramLabel = "SECRET",
            scope = ScopeType.INHERIT,
            defaultValue = "${env:ELASTICKV_SHARED_SECRET}",
            description = "A shared secret that encrypts traffic between nodes. Only nodes with the same secret can"
                    + " connect. Default: the environment variable ELASTICKV_SHARED_SECRET, or no secret")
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

    Elastickv applyTo(Elastickv builder) {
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
        return secret == null ? builder : builder.sharedSecret(secret);
    }

    static Tls tls(Path directory) {
        return Tls.pem(directory.resolve("tls.crt"), directory.resolve("tls.key"), directory.resolve("ca.crt"));
    }
}
