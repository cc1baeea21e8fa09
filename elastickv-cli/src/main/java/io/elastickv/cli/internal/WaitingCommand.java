package io.elastickv.cli.internal;

import java.time.Duration;
import picocli.CommandLine.Option;

/** A subcommand that waits for a cluster operation to finish, and has the option {@code --wait}. */
abstract class WaitingCommand extends Subcommand {

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "60s",
            description = "The maximum time to wait. An operation that has started continues after the timeout. "
                    + "Default: ${DEFAULT-VALUE}")
    private Duration wait = Duration.ofSeconds(60);

    /** Returns the maximum time to wait. */
    final Duration maxWait() {
        return wait;
    }
}
