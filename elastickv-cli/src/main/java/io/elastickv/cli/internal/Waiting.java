package io.elastickv.cli.internal;

import java.time.Duration;
import picocli.CommandLine.Option;

/** The {@code --wait} option of commands that wait for a cluster operation to finish. */
public final class Waiting {

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "60s",
            description = "The maximum time to wait. An operation that has started continues after the timeout. "
                    + "Default: ${DEFAULT-VALUE}")
    private Duration wait = Duration.ofSeconds(60);

    /** Returns the maximum time to wait. */
    public Duration atMost() {
        return wait;
    }
}
