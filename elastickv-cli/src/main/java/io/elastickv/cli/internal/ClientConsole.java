package io.elastickv.cli.internal;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.UserInterruptException;
import org.jline.reader.impl.completer.StringsCompleter;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.terminal.spi.SystemStream;
import org.jline.terminal.spi.TerminalProvider;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Reads and runs commands from standard input. On a terminal, the console offers a prompt, line editing and a history
 * of the current session. From a pipe or a file, the console reads plain lines.
 */
final class ClientConsole {

    private static final String PROMPT = "elastickv> ";

    private final ToolSession session;
    private final CommandLine commands;
    private int lastCode = ExitCode.OK;

    ClientConsole(ToolSession session) {
        this.session = session;
        this.commands = ClientCommands.commandLine(new Root(), session).setParameterExceptionHandler((e, arguments) -> {
            session.output().startCommand(JsonOption.isAmong(arguments));
            return session.output().error(ExitCode.USAGE, CommandLines.describe(e, arguments) + " (try help)");
        });
    }

    @Command(
            name = "",
            sortOptions = false,
            synopsisHeading = "",
            customSynopsis = "",
            commandListHeading = "",
            footer = "  help     Prints this list. COMMAND --help describes one command.%n  exit     Quits the"
                    + " client. The end of the input also quits.")
    private static final class Root {}

    /**
     * Runs commands until the input ends or the user enters {@code exit}. Returns the exit code of the last command.
     */
    @SuppressWarnings("ReferenceEquality")
    int run(InputStream in) {
        session.output().keepFormat();
        try (Terminal terminal = in == System.in && inputIsTerminal() ? terminal() : null) {
            if (terminal == null) {
                readPlainly(in);
            } else {
                readFrom(terminal);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read commands from standard input", e);
        }
        return lastCode;
    }

    /** JLine would also open a terminal that only receives the output, and discard the piped commands. */
    @SuppressWarnings("SystemConsoleNull") // Only Java 22 to 24 return a console without a terminal.
    private static boolean inputIsTerminal() {
        try {
            return TerminalProvider.load("ffm").isSystemStream(SystemStream.Input);
        } catch (IOException e) {
            return System.console() != null; // The JVM permits no native access.
        }
    }

    /** Returns the terminal that is connected to standard input, or null if JLine cannot use the terminal. */
    private static @Nullable Terminal terminal() throws IOException {
        try {
            return TerminalBuilder.builder()
                    .system(true)
                    .encoding(TerminalText.charset())
                    .dumb(false)
                    .build();
        } catch (IllegalStateException e) {
            return null; // The output is redirected.
        }
    }

    private void readFrom(Terminal terminal) {
        LineReader reader = LineReaderBuilder.builder()
                .terminal(terminal)
                .completer(new StringsCompleter(words()))
                .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                .build();
        boolean reading = true;
        while (reading) {
            try {
                reading = run(TerminalText.requireIntact(reader.readLine(PROMPT)));
            } catch (IllegalArgumentException e) {
                refuse(CommandLines.firstLine(e));
            } catch (UserInterruptException e) {
                // Ctrl-C discards the current line, as in a shell.
            } catch (EndOfFileException e) {
                reading = false;
            }
        }
    }

    private List<String> words() {
        List<String> words = new ArrayList<>(commands.getSubcommands().keySet());
        words.addAll(List.of("help", "exit"));
        return words;
    }

    private void readPlainly(InputStream in) throws IOException {
        InputLines lines = new InputLines(in, TerminalText.charset());
        boolean reading = true;
        while (reading) {
            try {
                session.output().atLine(lines.number() + 1);
                String line = lines.next();
                reading = line != null && run(line);
            } catch (IllegalArgumentException e) {
                session.output().startCommand(false);
                lastCode = session.output().unreadableLine(CommandLines.firstLine(e));
            }
        }
    }

    private void refuse(String message) {
        session.output().startCommand(false);
        lastCode = session.output().error(ExitCode.USAGE, message);
    }

    /**
     * Runs one line and returns whether the console should continue.
     *
     * @throws IllegalArgumentException if the line cannot be split into words
     */
    private boolean run(String line) {
        if (line.isBlank() || line.stripLeading().startsWith("#")) {
            return true;
        }
        Output output = session.output();
        output.startCommand(false);
        List<String> words = Words.of(line);
        switch (words.get(0)) {
            case "exit", "quit" -> {
                return false;
            }
            case "help" -> {
                if (output.isJson()) {
                    output.json(Json.of("help", commands.getUsageMessage(CommandLine.Help.Ansi.OFF)));
                } else {
                    output.raw().print(commands.getUsageMessage());
                }
                lastCode = ExitCode.OK;
            }
            default -> lastCode = commands.execute(words.toArray(new String[0]));
        }
        output.raw().flush();
        return true;
    }
}
