package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;

/** The results of transaction commands. */
public sealed interface TransactionResult extends CommandResult.OfService {

    /**
     * The result of looking up whether a transaction has committed or aborted. Both flags are false if the transaction
     * is undecided. {@code millis} is the time of the lookup. It comes from the timestamps in the Raft log of the shard
     * that stores the transaction's outcome.
     */
    record Decided(boolean committed, boolean aborted, long millis) implements TransactionResult {

        @Override
        public int type() {
            return 41;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putBoolean(committed).putBoolean(aborted).putVarint(millis);
        }
    }

    /** Reads the fields of the result with the given type code. */
    static TransactionResult read(int type, ByteReader in) {
        return switch (type) {
            case 41 -> new Decided(in.getBoolean(), in.getBoolean(), in.getVarint());
            default -> throw new MalformedMessageException("unknown result type " + type);
        };
    }
}
