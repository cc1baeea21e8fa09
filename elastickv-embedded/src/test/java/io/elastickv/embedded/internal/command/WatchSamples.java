package io.elastickv.embedded.internal.command;

import static io.elastickv.embedded.internal.command.Samples.b;

import java.util.List;

/** Sample messages of the watches, which {@link Samples} includes in its lists. */
final class WatchSamples {

    private WatchSamples() {}

    static List<Encodable> all() {
        KeyChange withPrevious = new KeyChange(Samples.RANGE.position(), KeyChange.Kind.PUT, b("k"), b("v"), b("w"));
        return List.of(
                new SlotQuery.Changes(new KeySelector(b("k"), true), List.of(Samples.RANGE), true),
                new BlockWatchCommand(5, new KeySelector(b("p"), false, true)),
                new SlotAnswer.Changes(
                        SlotAnswer.Changes.Status.NEWS,
                        List.of(new SlotAnswer.Changes.Part(List.of(withPrevious), Samples.RANGE))));
    }
}
