package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/** The results of transaction commands. */
public sealed interface TransactionResult extends CommandResult.OfService {

    /**
     * The result of looking up whether a transaction has committed or aborted. Both flags are false if the transaction
     * is undecided. {@code millis} is the time of the lookup. It comes from the timestamps in the Raft log of the shard
     * that stores the transaction's outcome.
     */
    record Decided(boolean committed, boolean aborted, long millis) implements TransactionResult {

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(41);
            out.putBoolean(committed).putBoolean(aborted).putVarint(millis);
        }
    }

    /**
     * The shard does not own all slots of the command, and nothing was changed. The result names the shard's slot range
     * that contains the command's first slot. The caller sends one new command for the slots inside that range, and
     * separate commands for the other slots.
     */
    record Regroup(int firstSlot, int lastSlot) implements TransactionResult {
        public boolean contains(int slot) {
            return firstSlot <= slot && slot <= lastSlot;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(48);
            out.putVarint(firstSlot).putVarint(lastSlot);
        }
    }
}
