package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.InputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * The command-line client. It joins a cluster as a storageless node and either runs one command or reads commands
 * interactively. Results are printed to standard output. An error is printed as one line to standard error, and the
 * exit code identifies the kind of error.
 */
@Command(
        name = "elastickv-cli",
        mixinStandardHelpOptions = true,
        versionProvider = Versions.class,
        sortOptions = false,
        usageHelpAutoWidth = true,
        synopsisSubcommandLabel = "[COMMAND]",
        description = "Joins a cluster as a storageless node and runs COMMAND. Without COMMAND, reads commands "
                + "from standard input.",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            " 0:success",
            " 1:the key does not exist (for get and delete), the lock has no holder (for force-unlock), or the"
                    + " cluster is not healthy (for status --check)",
            " 2:the command line or the request is invalid",
            " 3:not applied: no leader or majority was reached in time, the cluster is overloaded, or a"
                    + " file could not be"
                    + " written",
            " 4:the outcome is unknown: a write may or may not have been applied",
        })
public final class Client implements Callable<Integer> {

    @Option(
            names = "--seeds",
            paramLabel = "HOST:PORT",
            split = ",",
            scope = ScopeType.INHERIT,
            description = "The addresses of cluster members to connect to. Default: the addresses in --stack, or "
                    + ToolSession.DEFAULT_SEEDS)
    private List<String> seeds = List.of();

    @Option(
            names = "--meeting-place",
            paramLabel = "PLACE",
            scope = ScopeType.INHERIT,
            description = "The cluster's meeting place: a directory, a JDBC URL or s3://BUCKET/PREFIX. Provides the"
                    + " defaults of --seeds, --host and --secret.")
    private @Nullable String meetingPlace;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            scope = ScopeType.INHERIT,
            defaultValue = "5s",
            description = "The timeout of each operation, such as 500ms or 5s. Default: ${DEFAULT-VALUE}")
    private Duration timeout = Duration.ofSeconds(5);

    @Option(
            names = "--host",
            paramLabel = "HOST",
            scope = ScopeType.INHERIT,
            description = "The address of this machine at which members reach the client. Default: the address in"
                    + " --stack, or " + ToolSession.DEFAULT_HOST)
    private @Nullable String host;

    @Mixin
    private EngineOptions engine = new EngineOptions();

    @Mixin
    private SecurityOptions security = new SecurityOptions();

    private final PlaceOptions place = new PlaceOptions();
    private final InputStream in;
    private final ToolSession session;

    public Client() {
        this(System.in, System.out, System.err);
    }

    private Client(InputStream in, PrintStream out, PrintStream err) {
        this.in = in;
        session = new ToolSession(
                () -> new ToolSession.Settings(seeds, timeout, host, security, engine.choice(meetingPlace != null)),
                this::withMeetingPlace,
                out,
                err);
    }

    private ToolSession.Settings withMeetingPlace(ToolSession.Settings given) {
        if (meetingPlace != null) {
            return place.use(meetingPlace, given.engine().clusterName(), open -> PlaceContacts.complete(given, open));
        }
        if (place.isSet()) {
            throw new IllegalArgumentException("--driver and --user need --meeting-place");
        }
        return given;
    }

    /**
     * Runs the client on the standard streams and returns the exit code.
     *
     * @param name the name of the program in help texts and error messages
     */
    public static int run(String name, String[] args) {
        if (System.getProperty("logback.configurationFile") == null) {
            // The file is not named logback.xml, so that it cannot affect other programs on the same class path.
            System.setProperty("logback.configurationFile", "io/elastickv/cli/internal/logging.xml");
        }
        return run(name, args, encoded(System.out), encoded(System.err));
    }

    /** Returns a stream that prints non-ASCII text even if the locale has only ASCII. */
    private static PrintStream encoded(PrintStream standard) {
        return TerminalText.charset().equals(UTF_8) ? new PrintStream(standard, true, UTF_8) : standard;
    }

    static int run(String name, String[] args, PrintStream out, PrintStream err) {
        return run(name, args, System.in, out, err);
    }

    static int run(String name, String[] args, InputStream in, PrintStream out, PrintStream err) {
        Client client = new Client(in, out, err);
        try (ToolSession session = client.session) {
            CommandLine line =
                    ClientCommands.commandLine(client, session, client.place).setCommandName(name);
            String[] expanded;
            try {
                expanded = ProgramArguments.expand(line, args);
            } catch (IllegalArgumentException e) {
                session.output().startCommand(JsonOption.isAmong(args));
                return session.output().error(ExitCode.USAGE, CommandLines.firstLine(e));
            }
            return line.execute(expanded);
        }
    }

    @Override
    public Integer call() {
        return new ClientConsole(session).run(in);
    }
}
