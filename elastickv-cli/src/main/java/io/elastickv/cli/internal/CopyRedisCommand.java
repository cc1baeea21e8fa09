package io.elastickv.cli.internal;

import io.elastickv.cli.internal.redis.CopyReport;
import io.elastickv.cli.internal.redis.Endpoint;
import io.elastickv.cli.internal.redis.RedisCopy;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Copies keys from or to a Redis server. The command uses a Redis port, and does not join the cluster. */
@Command(
        name = "copy-redis",
        sortOptions = false,
        description = "Copies keys from a Redis server to the Redis port of a node, or in the other direction.")
final class CopyRedisCommand extends Subcommand {

    private static final int MAX_THREADS = 256;
    private static final int SHOWN_EXISTING_KEYS = 10;
    private static final int SHOWN_NAME_BYTES = 200;

    @Option(
            names = "--from",
            paramLabel = "URL",
            required = true,
            description = "The source, as redis://[USER[:PASSWORD]@]HOST[:PORT], or rediss://... for TLS. The"
                    + " default password is the environment variable ELASTICKV_FROM_PASSWORD.")
    private String from = "";

    @Option(
            names = "--to",
            paramLabel = "URL",
            required = true,
            description = "The target, in the same form. The default password is the environment"
                    + " variable ELASTICKV_TO_PASSWORD.")
    private String to = "";

    @Option(
            names = "--from-tls",
            paramLabel = "DIR",
            description = "A directory with the ca.crt that signed the source's certificate, and with tls.crt and"
                    + " tls.key if the server requires a client certificate. Default: the JVM's trust store")
    private @Nullable Path fromCertificates;

    @Option(names = "--to-tls", paramLabel = "DIR", description = "A directory like --from-tls, for the target.")
    private @Nullable Path toCertificates;

    @Option(names = "--db", paramLabel = "N", split = ",", description = "The databases to copy. Default: all")
    private List<Integer> databases = List.of();

    @Option(
            names = "--match",
            paramLabel = "PATTERN",
            description = "Copies only the keys that match a pattern such as 'session:*'.")
    private String pattern = "*";

    @Option(
            names = "--over-existing",
            description = "Replaces the keys that the target already has. By default, such keys stay unchanged.")
    private boolean overExisting;

    @Option(
            names = "--threads",
            paramLabel = "N",
            description = "The number of keys that are copied at the same time. Default: ${DEFAULT-VALUE}")
    private int threads = 16;

    @Override
    public Integer call() {
        if (threads < 1 || threads > MAX_THREADS) {
            throw new IllegalArgumentException("--threads " + threads + ": must be within 1-" + MAX_THREADS);
        }
        RedisCopy.Options options = new RedisCopy.Options(
                endpoint("--from", from, "ELASTICKV_FROM_PASSWORD", fromCertificates),
                endpoint("--to", to, "ELASTICKV_TO_PASSWORD", toCertificates),
                databases,
                pattern,
                overExisting,
                threads);
        Output output = output();
        CopyReport.Totals totals;
        try {
            totals = new RedisCopy(options, new Printer(output, session().progress())).run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return output.error(ExitCode.NOT_APPLIED, "the copy was interrupted; repeat the command to continue");
        }
        totals.existingKeys().stream()
                .limit(SHOWN_EXISTING_KEYS)
                .forEach(key -> output.notice("kept " + describe(key)));
        if (totals.existing() > 0) {
            output.warning(totals.existing() + " keys already existed and were kept; --over-existing replaces them");
        }
        output.result(totals, totals.describe());
        return totals.skipped() == 0 ? ExitCode.OK : ExitCode.NOT_APPLIED;
    }

    private Endpoint endpoint(String option, String url, String passwordVariable, @Nullable Path certificates) {
        return Endpoint.parse(
                option,
                url,
                System.getenv(passwordVariable),
                certificates == null ? null : ConfiguredPaths.resolve(option + "-tls", certificates),
                session().timeout());
    }

    private static String describe(CopyReport.Key key) {
        byte[] name = key.key().toByteArray();
        return "\"" + new String(name, 0, Math.min(name.length, SHOWN_NAME_BYTES), StandardCharsets.UTF_8)
                + (name.length > SHOWN_NAME_BYTES ? "..." : "") + "\" in database " + key.database() + ": "
                + key.reason();
    }

    private record Printer(Output output, ProgressLines lines) implements RedisCopy.Listener {
        @Override
        public void progress(int database, CopyReport.Totals totals) {
            lines.report("database " + database, "so far " + totals.describe());
        }

        @Override
        public void skipped(CopyReport.Key key) {
            output.notice("skipped " + describe(key));
        }

        @Override
        public void warning(String message) {
            output.warning(message);
        }
    }
}
