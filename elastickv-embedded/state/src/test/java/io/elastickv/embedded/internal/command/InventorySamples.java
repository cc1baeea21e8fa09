package io.elastickv.embedded.internal.command;

import static io.elastickv.embedded.internal.command.Samples.b;

import io.elastickv.embedded.internal.command.field.Encodable;
import io.elastickv.embedded.internal.command.query.InventoryAnswer;
import io.elastickv.embedded.internal.command.query.InventoryQuery;
import java.util.List;

/** Sample messages that list maps and watches, which {@link Samples} includes in its lists. */
final class InventorySamples {
    private InventorySamples() {}

    static List<Encodable> all() {
        return List.of(
                new InventoryQuery(InventoryQuery.Subject.WATCHES, 300, b("k")),
                new InventoryAnswer(301, List.of(new InventoryAnswer.Item(b("m"), 2, 200, true)), false));
    }
}
