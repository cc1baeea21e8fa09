package io.elastickv.embedded.internal.command;

import static io.elastickv.embedded.internal.command.Samples.b;

import io.elastickv.embedded.internal.command.field.Encodable;
import io.elastickv.embedded.internal.command.query.KeyWaitAnswer;
import io.elastickv.embedded.internal.command.query.KeyWaitQuery;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.SpaceQuery;
import java.util.List;

/** Sample messages about hidden entries and waiting for changes, which {@link Samples} includes in its lists. */
final class HiddenSamples {
    private HiddenSamples() {}

    static List<Encodable> all() {
        return List.of(
                new HiddenCommand.ClearSpace(300, (byte) 3),
                new HiddenCommand.DropPages(300, 7, 5),
                new SpaceQuery((byte) 3, new Query.CountSlots(1, 300)),
                new SpaceQuery((byte) 3, new Query.Scan(0, 10)),
                new SpaceQuery((byte) 3, new Query.RandomKey(9)),
                new KeyWaitQuery(300, 7, 2, List.of(new KeyWaitQuery.Item(4, b("k"), 5)), List.of(3L)),
                new KeyWaitAnswer(true, 301, List.of(4L)));
    }
}
