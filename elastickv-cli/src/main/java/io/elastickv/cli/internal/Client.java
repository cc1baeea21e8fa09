package io.elastickv.cli.internal;

import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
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
            " 1:the key does not exist (for get and delete), or the lock has no holder (for force-unlock)",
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
            defaultValue = "127.0.0.1:7801,127.0.0.1:7802,127.0.0.1:7803",
            description = "The addresses of cluster members to connect to. Default: ${DEFAULT-VALUE}")
    private List<String> seeds = List.of();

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
            defaultValue = "127.0.0.1",
            description = "The address of this machine at which members reach the client. Default: ${DEFAULT-VALUE}")
    private String host = "127.0.0.1";

    @Option(
            names = "--engine",
            paramLabel = "built-in|jgroups-raft",
            scope = ScopeType.INHERIT,
            defaultValue = "built-in",
            description = "The replication engine of the cluster. Default: ${DEFAULT-VALUE}")
    private Engine engine = Engine.BUILT_IN;

    @Mixin
    private SecurityOptions security = new SecurityOptions();

    private final ClientSession session;

    Client() {
        this(System.out, System.err);
    }

    private Client(PrintStream out, PrintStream err) {
        session = new ClientSession(this::settings, out, err);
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
        return run(name, args, System.out, System.err);
    }

    static int run(String name, String[] args, PrintStream out, PrintStream err) {
        Client client = new Client(out, err);
        try (ClientSession session = client.session) {
            return ClientCommands.commandLine(client, session)
                    .setCommandName(name)
                    .execute(args);
        }
    }

    private ClientSession.Settings settings() {
        return new ClientSession.Settings(seeds, timeout, host, security, engine);
    }

    @Override
    public Integer call() {
        return new ClientConsole(session).run();
    }
}
