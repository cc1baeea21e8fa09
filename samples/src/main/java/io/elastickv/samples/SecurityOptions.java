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
            description = "Encrypts between nodes, and admits only those that have it. "
                    + "Default: the environment's ELASTICKV_SHARED_SECRET, or none")
    private @Nullable String secret;

    @Option(
            names = "--tls",
            paramLabel = "DIR",
            scope = ScopeType.INHERIT,
            description = "The same with certificates: a directory with the PEM files tls.crt, tls.key and ca.crt.")
    private @Nullable Path certificates;

    @Option(
            names = "--tls-name",
            paramLabel = "NAME",
            scope = ScopeType.INHERIT,
            description = "What the certificates of other nodes have to name, instead of their hosts.")
    private @Nullable String name;

    Elastickv applyTo(Elastickv builder) {
        if (secret != null && certificates != null) {
            throw new IllegalArgumentException("--secret and --tls: leave one of the two out");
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
