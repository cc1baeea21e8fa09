package io.elastickv.embedded.internal.command;

import static io.elastickv.embedded.internal.command.Samples.b;

import java.util.List;

/** Sample messages of the reads of transactions, which {@link Samples} includes in its lists. */
final class TransactionReadSamples {

    private TransactionReadSamples() {}

    static List<Encodable> all() {
        return List.of(
                new TransactionQuery.Observe(1, List.of(b("k")), true, false),
                new TransactionAnswer.Observed(9, List.of(new TransactionAnswer.Observed.Seen(null, 8))));
    }
}
