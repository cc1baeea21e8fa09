package io.elastickv.embedded.internal.command;

import static io.elastickv.embedded.internal.command.Samples.b;

import java.util.List;

/** Sample messages of the locks, which {@link Samples} includes in its lists. */
final class CoordinationSamples {

    private CoordinationSamples() {}

    static List<Encodable> all() {
        return List.of(
                new CoordinationResult.Leased(-2),
                new CoordinationQuery.Turn(1, b("l"), -5),
                new CoordinationAnswer.Turn(-1, true, "n"));
    }
}
