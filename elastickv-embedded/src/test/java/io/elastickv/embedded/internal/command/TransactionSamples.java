package io.elastickv.embedded.internal.command;

import java.util.List;

/** Sample messages of the commit protocol, which {@link Samples} includes in its lists. */
final class TransactionSamples {

    private TransactionSamples() {}

    static List<Encodable> all() {
        return List.of(new TransactionResult.Decided(true, false, 9));
    }
}
