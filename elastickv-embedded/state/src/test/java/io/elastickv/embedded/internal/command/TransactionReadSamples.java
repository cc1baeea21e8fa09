package io.elastickv.embedded.internal.command;

import static io.elastickv.embedded.internal.command.Samples.b;

import io.elastickv.embedded.internal.command.field.Encodable;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.command.query.TransactionAnswer;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import java.util.List;

/** Sample messages of the reads of transactions, which {@link Samples} includes in its lists. */
final class TransactionReadSamples {

    private TransactionReadSamples() {}

    static List<Encodable> all() {
        KeyBounds bounds = new KeyBounds(b("a"), b("b"));
        return List.of(
                new TransactionQuery.Observe(1, List.of(b("k")), true, false),
                new TransactionAnswer.Observed(9, List.of(new TransactionAnswer.Observed.Seen(null, 8))),
                new TransactionQuery.Read(
                        1, 2, List.of(b("k")), 100, null, List.of(), TransactionQuery.Read.NO_VERSION, 0),
                new TransactionQuery.Read(
                        1,
                        2,
                        List.of(),
                        0,
                        new RangeQuery.Page(1, bounds, true, 3),
                        List.of(
                                new TransactionQuery.Check(new Command.Requirement(b("k"), Precondition.ABSENT), 4),
                                new TransactionQuery.Check(
                                        new Command.Requirement(
                                                b("a"), new Precondition.RangeUnchanged(bounds, 2, 3, 4, 5)),
                                        4)),
                        6,
                        7),
                new TransactionAnswer.Found(
                        9, 10, List.of(new TransactionAnswer.KeyState(null, 0, 8)), null, List.of(), null),
                new TransactionAnswer.Found(
                        9,
                        10,
                        List.of(),
                        new RangePage(List.of(), b("a"), 1),
                        List.of(TransactionAnswer.Verdict.values()),
                        List.of(258)),
                new TransactionAnswer.Divided(5),
                new Precondition.RangeLocked(bounds),
                new Precondition.Unwatched(),
                new Precondition.RangeUnchanged(bounds, 2, 3, 4, -5),
                new Command.AtomicBatch(
                        List.of(new Command.Requirement(b("a"), new Precondition.RangeLocked(bounds))), List.of()));
    }
}
