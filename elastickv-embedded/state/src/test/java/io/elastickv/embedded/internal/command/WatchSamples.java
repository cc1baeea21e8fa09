package io.elastickv.embedded.internal.command;

import static io.elastickv.embedded.internal.command.Samples.b;

import io.elastickv.embedded.internal.command.field.Encodable;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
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
