package io.elastickv.cli.internal;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterView;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyLocation;
import io.elastickv.api.Limits;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The client's commands, which are available both as program arguments and at the interactive prompt. */
public final class ClientCommands {

    private static final int PAGE = 1_000;

    private ClientCommands() {}

    /** Returns a command line that has {@code root} as its top-level command and all client commands as subcommands. */
    public static CommandLine commandLine(Object root, ToolSession session) {
        return commandLine(root, session, new PlaceOptions());
    }

    /** Returns such a command line, which stores the options for opening a meeting place in {@code place}. */
    static CommandLine commandLine(Object root, ToolSession session, PlaceOptions place) {
        List<Subcommand> commands = List.of(
                new Put(),
                new Get(),
                new Delete(),
                new Scan(),
                new Explain(),
                new StatusCommand(),
                new HeatCommand(),
                new HotCommand(),
                new InventoryCommands.Maps(),
                new InventoryCommands.Collections(),
                new InventoryCommands.Watches(),
                new InventoryCommands.Memory(),
                new LockCommands.Locks(),
                new LockCommands.ForceUnlock(),
                new ServeCommand(),
                new PlacementCommands.Plan(),
                new DrainCommand(),
                new PlacementCommands.Split(),
                new PlacementCommands.Merge(),
                new PlacementCommands.Move(),
                new PlacementCommands.Rebalance(),
                new PlacementCommands.Replication(),
                new BackupCommands.Export(),
                new BackupCommands.Import(),
                new JsonLinesCommands.Export(),
                new JsonLinesCommands.Import(),
                new SavedStateCommands.Listing(place),
                new SavedStateCommands.Verify(place),
                new SavedStateCommands.Export(place),
                new CopyRedisCommand(),
                new ReplicaCommands.Add(),
                new ReplicaCommands.Remove(),
                new ReadyCommand(),
                new UpgradeCommand(),
                new LossCommand(),
                new AcceptLossCommand());
        CommandLine line = new CommandLine(root);
        commands.forEach(command -> command.addTo(line, session));
        JsonOption json = new JsonOption();
        Output output = session.output();
        return CommandLines.prepare(line.addMixin("place", place).addMixin("json", json))
                .setExpandAtFiles(false)
                .setTrimQuotes(false)
                // Otherwise a value such as -hello would count as -h, and the tool would print its help and succeed.
                .setPosixClusteredShortOptionsAllowed(false)
                .registerConverter(Duration.class, ClientArguments::duration)
                .registerConverter(ReadConsistency.class, ClientArguments::consistency)
                .setExecutionStrategy(parsed -> {
                    output.startCommand(json.isSet());
                    return new CommandLine.RunLast().execute(parsed);
                })
                .setParameterExceptionHandler((e, arguments) -> {
                    output.startCommand(JsonOption.isAmong(arguments));
                    String message = CommandLines.describe(e, arguments);
                    String command = e.getCommandLine().getCommandSpec().qualifiedName();
                    return output.error(ExitCode.USAGE, message, List.of(command + ": " + message + " (try --help)"));
                })
                .setExecutionExceptionHandler((e, failed, parsed) -> report(e, failed, session));
    }

    private static int report(Exception e, CommandLine failed, ToolSession session) {
        Output output = session.output();
        String timeoutFlag = Stream.of("--within", "--wait")
                .filter(failed.getCommandSpec().optionsMap()::containsKey)
                .findFirst()
                .orElse("--timeout");
        String message = FlagNames.inError(CommandLines.firstLine(e), timeoutFlag);
        if (e instanceof InvalidRequestException || e instanceof IllegalArgumentException) {
            return output.error(ExitCode.USAGE, message);
        }
        if (e instanceof UnavailableException) {
            return output.error(ExitCode.NOT_APPLIED, session.withAdvice(message));
        }
        if (e instanceof NotAppliedException
                || e instanceof IllegalStateException
                || e instanceof UncheckedIOException) {
            return output.error(ExitCode.NOT_APPLIED, message);
        }
        if (e instanceof OutcomeUnknownException) {
            return output.error(ExitCode.UNKNOWN, message);
        }
        return output.error(ExitCode.INTERNAL, e.getClass().getName() + ": " + message);
    }

    private static int notFound(ToolSession session) {
        return session.output().error(ExitCode.NOT_FOUND, "the key does not exist", List.of("not found"));
    }

    @Command(name = "put", description = "Writes a key and prints its new version.")
    private static final class Put extends Subcommand {

        @Parameters(index = "0", paramLabel = "KEY")
        private String key = "";

        @Mixin
        private KeyFormat format = new KeyFormat();

        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "VALUE",
                description = "The value, which is stored as UTF-8. Put -- before a key or value that starts with -.")
        private @Nullable String value;

        @Option(names = "--value-file", paramLabel = "FILE", description = "A file whose exact bytes are the value.")
        private @Nullable Path file;

        @Option(names = "--ttl", paramLabel = "DURATION", description = "The key's time to live, such as 10s.")
        private @Nullable Duration ttl;

        @Override
        public Integer call() {
            Duration expiry = ttl;
            PutOptions options = PutOptions.defaults();
            Bytes bytes = bytes();
            long version = session()
                    .store()
                    .put(format.parse(key), bytes, expiry == null ? options : options.expireAfter(expiry))
                    .version();
            return succeed(Json.of("version", version), "version " + version);
        }

        private Bytes bytes() {
            if (value != null && file == null) {
                return Bytes.utf8(value);
            }
            if (value != null || file == null) {
                throw new IllegalArgumentException("put needs either VALUE or --value-file");
            }
            try (InputStream in = Files.newInputStream(ConfiguredPaths.resolve("--value-file", file))) {
                byte[] content = in.readNBytes(Limits.MAX_VALUE_BYTES);
                if (in.read() >= 0) {
                    throw new IllegalArgumentException(
                            "--value-file " + file + ": a value has at most " + Limits.MAX_VALUE_BYTES + " bytes");
                }
                return Bytes.copyOf(content);
            } catch (IOException e) {
                throw new UncheckedIOException("--value-file " + file + ": cannot be read: " + e, e);
            }
        }
    }

    @Command(
            name = "get",
            description = "Prints the value of a key. If no key is written exactly like KEY, prints the value of the"
                    + " key that scan shows as KEY.")
    private static final class Get extends Subcommand {

        @Parameters(index = "0", paramLabel = "KEY")
        private String key = "";

        @Mixin
        private KeyFormat format = new KeyFormat();

        @Option(
                names = "--consistency",
                paramLabel = "linearizable|local|stale=DURATION",
                defaultValue = "linearizable",
                description = "How fresh the value must be. linearizable returns the latest value, local returns the "
                        + "value of any replica, and stale=DURATION returns a value that is at most DURATION out of"
                        + " date. Default: ${DEFAULT-VALUE}")
        private ReadConsistency consistency = ReadConsistency.linearizable();

        @Option(names = "--no-newline", description = "Prints only the bytes of the value, without a line break.")
        private boolean noNewline;

        @Override
        public Integer call() {
            Optional<VersionedValue> found = find();
            if (found.isEmpty()) {
                return notFound(session());
            }
            Output output = output();
            if (output.isJson()) {
                output.json(found.get());
            } else {
                output.raw().writeBytes(found.get().value().toByteArray());
                output.raw().print(noNewline ? "" : System.lineSeparator());
                output.raw().flush();
            }
            return ExitCode.OK;
        }

        private Optional<VersionedValue> find() {
            Bytes named = format.parse(key);
            Optional<Bytes> printed = format.printedAs(key);
            // Escapes can make the text longer than any key.
            if (printed.isPresent() && named.length() > Limits.MAX_KEY_BYTES) {
                return read(printed.get());
            }
            return read(named).or(() -> printed.flatMap(this::read));
        }

        private Optional<VersionedValue> read(Bytes bytes) {
            return session().store().get(bytes, consistency);
        }
    }

    @Command(name = "delete", description = "Deletes a key.")
    private static final class Delete extends Subcommand {

        @Parameters(index = "0", paramLabel = "KEY")
        private String key = "";

        @Mixin
        private KeyFormat format = new KeyFormat();

        @Override
        public Integer call() {
            if (!session().store().delete(format.parse(key))) {
                // Trying the other key would make a repeated command delete two different keys.
                if (format.printedAs(key).isPresent()) {
                    output().notice("to delete a key that scan has printed, add --escaped");
                }
                return notFound(session());
            }
            return succeed(Json.of("deleted", true), "deleted");
        }
    }

    @Command(
            name = "scan",
            description = "Prints keys, one per line, in no particular order. Unprintable bytes are shown as \\xNN.")
    private static final class Scan extends Subcommand {

        @Option(
                names = "--limit",
                paramLabel = "N",
                description = "The maximum number of keys to print. Default: ${DEFAULT-VALUE}")
        private long limit = 1_000;

        @Option(
                names = "--prefix",
                paramLabel = "TEXT",
                description = "Prints only keys that start with TEXT. All keys are still scanned.")
        private String prefix = "";

        @Mixin
        private KeyFormat format = new KeyFormat();

        @Override
        public Integer call() {
            if (limit < 1) {
                throw new IllegalArgumentException("--limit " + limit + ": must be positive");
            }
            Output output = output();
            if (output.isJson()) {
                List<Bytes> keys = new ArrayList<>();
                boolean more = scan(keys::add);
                output.json(Json.of("keys", keys).and("more", more));
            } else if (scan(key -> output.text(ClientArguments.printable(key)))) {
                output.notice("more keys exist; output stopped at --limit " + limit);
            }
            return ExitCode.OK;
        }

        /** Passes the matching keys to {@code visitor}. Returns true if more keys match than the limit allows. */
        private boolean scan(Consumer<Bytes> visitor) {
            byte[] start = format.parse(prefix).toByteArray();
            long printed = 0;
            ScanCursor cursor = ScanCursor.START;
            do {
                ScanPage page = session().store().scan(cursor, PAGE);
                for (Bytes key : page.keys()) {
                    if (!ClientArguments.startsWith(key, start)) {
                        continue;
                    }
                    if (printed == limit) {
                        return true;
                    }
                    visitor.accept(key);
                    printed++;
                }
                cursor = page.next();
            } while (!cursor.isStart());
            return false;
        }
    }

    @Command(name = "explain", description = "Prints the slot, shard, leader and replicas of a key.")
    private static final class Explain extends Subcommand {

        @Parameters(index = "0", paramLabel = "KEY")
        private String key = "";

        @Mixin
        private KeyFormat format = new KeyFormat();

        @Override
        public Integer call() {
            ClusterView cluster = session().cluster();
            KeyLocation location = cluster.explain(format.parse(key));
            List<String> replicas = cluster.shardOfSlot(location.slot()).replicas();
            return succeed(
                    Json.of("slot", location.slot())
                            .and("shard", location.shard())
                            .and("leader", location.leader())
                            .and("epoch", location.epoch())
                            .and("replicas", replicas),
                    "slot " + location.slot() + ", shard " + location.shard() + ", leader "
                            + location.leader().orElse("unknown") + ", epoch " + location.epoch()
                            + ", replicas "
                            + String.join(" ", replicas));
        }
    }
}
