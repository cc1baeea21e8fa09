package io.elastickv.cli.internal;

import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** A subcommand of the tool. {@link #call} returns an {@link ExitCode}. */
@Command(mixinStandardHelpOptions = true)
abstract class Subcommand implements Callable<Integer> {
    private @Nullable ToolSession session;

    /** Adds this command to {@code parent}, where the command runs in the given session. */
    final void addTo(CommandLine parent, ToolSession session) {
        this.session = session;
        parent.addSubcommand(this);
    }

    final ToolSession session() {
        return Objects.requireNonNull(session, "the command was not added to a command line");
    }

    final Output output() {
        return session().output();
    }

    /** Prints the command's result as {@link Output#result} does, and returns {@link ExitCode#OK}. */
    final int succeed(Object value, Object... text) {
        output().result(value, text);
        return ExitCode.OK;
    }
}
