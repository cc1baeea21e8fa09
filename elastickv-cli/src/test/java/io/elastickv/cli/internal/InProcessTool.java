package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Runs commands of the tool in the test's JVM, and joins the cluster only once. */
final class InProcessTool implements AutoCloseable {

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final ToolSession session;
    private final CommandLine commands;

    InProcessTool(List<String> seeds, Duration timeout) {
        ToolSession.Settings settings = new ToolSession.Settings(
                seeds, timeout, "127.0.0.1", new SecurityOptions(), EngineOptions.Choice.of(Engine.BUILT_IN));
        session = new ToolSession(() -> settings, new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
        commands = ClientCommands.commandLine(new Client(), session);
    }

    /** Runs a command, checks its exit code, and returns its standard output. */
    String run(int expectedCode, Object... arguments) {
        out.reset();
        err.reset();
        String[] words = Stream.of(arguments).map(Object::toString).toArray(String[]::new);
        assertThat(commands.execute(words)).as("%s%s", out, err).isEqualTo(expectedCode);
        return output();
    }

    /** Returns what the last command has printed to standard output so far. */
    String output() {
        return out.toString(UTF_8);
    }

    /** Returns what the last command has printed to standard error so far. */
    String errors() {
        return err.toString(UTF_8);
    }

    @Override
    public void close() {
        session.close();
    }
}
