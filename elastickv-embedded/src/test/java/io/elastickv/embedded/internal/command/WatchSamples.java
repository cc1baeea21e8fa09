package io.elastickv.embedded.internal.command;

import static io.elastickv.embedded.internal.command.Samples.b;

import java.util.List;

/** Sample messages of the watches, which {@link Samples} includes in its lists. */
final class WatchSamples {

    private WatchSamples() {}

    static List<Encodable> all() {
        return List.of(new SlotQuery.Changes(new KeySelector(b("k"), true), List.of(Samples.RANGE), true));
    }
}
