package io.elastickv.embedded.internal.command;

import static io.elastickv.embedded.internal.command.Samples.b;

import io.elastickv.embedded.internal.command.field.Encodable;
import io.elastickv.embedded.internal.command.field.SlotNumber;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.query.CoordinationAnswer;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import java.util.List;

/** Sample messages of the locks, which {@link Samples} includes in its lists. */
final class CoordinationSamples {
    private static final Ticket TICKET = new Ticket(3, 1, 2, 1_000, "n");
    private static final List<SlotNumber> RECORDS = List.of(new SlotNumber(1, 7), new SlotNumber(300, 8));
    private static final CoordinationAnswer.Holder HOLDER = new CoordinationAnswer.Holder(9, 1, "n", b("v"));

    private CoordinationSamples() {}

    static List<Encodable> all() {
        return List.of(
                new CoordinationCommand.Acquire(1, -2, TICKET, b("l"), true, b("v")),
                new CoordinationCommand.Release(1, -2, 3),
                new CoordinationCommand.Renew(1, -2, RECORDS),
                new CoordinationCommand.EndSession(1, -2, RECORDS),
                new CoordinationCommand.ForceRelease(1, b("l")),
                new CoordinationCommand.PutEphemeral(1, -2, TICKET, b("k"), b("v")),
                new CoordinationCommand.Settle(1),
                new CoordinationResult.Leased(-2),
                new CoordinationResult.Renewed(5, RECORDS),
                new CoordinationQuery.Turn(1, b("l"), -5),
                new CoordinationQuery.News(1, -2, 0, 5, 7),
                new CoordinationQuery.FirstHolder(1, b("l"), -1),
                new CoordinationQuery.Locks(1, b("l")),
                new CoordinationAnswer.Turn(-1, true, "n"),
                new CoordinationAnswer.News(0, 5, 7, true, List.of(new CoordinationAnswer.TicketState(1, 3, -1))),
                HOLDER,
                new CoordinationAnswer.Locks(
                        List.of(new CoordinationAnswer.Lock(b("l"), 2, List.of(HOLDER))), 1, b("l")));
    }
}
