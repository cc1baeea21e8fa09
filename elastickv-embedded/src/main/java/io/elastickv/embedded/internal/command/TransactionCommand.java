package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.List;

/** The steps of a two-phase commit (ADR 0031). */
public sealed interface TransactionCommand extends Command.OnSlot {
    TransactionId id();

    /**
     * Checks the requirements of a batch, locks its keys, and keeps its steps. Answered by
     * {@link CommandResult.BatchDone} without results.
     */
    record Prepare(TransactionId id, int slot, Command.AtomicBatch batch) implements TransactionCommand {

        @Override
        public int type() {
            return 40;
        }

        @Override
        public void writeBody(ByteWriter out) {
            batch.writeBody(out.put(id).putVarint(slot));
        }

        static Prepare read(ByteReader in) {
            return new Prepare(TransactionId.read(in), Fields.slot(in), Command.AtomicBatch.read(in));
        }
    }

    /**
     * Runs the batch of the primary slot, and if it applies records the commit. Answered as the batch is, or by
     * {@link CommandResult.Decided} if it is too late.
     */
    record Commit(TransactionId id, List<Integer> preparedSlots, Command.AtomicBatch batch)
            implements TransactionCommand {
        @Override
        public int slot() {
            return id.primarySlot();
        }

        @Override
        public int type() {
            return 41;
        }

        @Override
        public void writeBody(ByteWriter out) {
            batch.writeBody(
                    out.put(id).putVarint(preparedSlots.size()).putEach(preparedSlots, slot -> out.putVarint(slot)));
        }

        static Commit read(ByteReader in) {
            return new Commit(
                    TransactionId.read(in),
                    in.getList(in.getCount(1), () -> Fields.slot(in)),
                    Command.AtomicBatch.read(in));
        }
    }

    /** Asks for the decision, and may abort if there is none. Answered by {@link CommandResult.Decided}. */
    record Resolve(TransactionId id, boolean abort) implements TransactionCommand {
        @Override
        public int slot() {
            return id.primarySlot();
        }

        @Override
        public int type() {
            return 42;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.put(id).putBoolean(abort);
        }
    }

    /**
     * Runs or drops what was prepared, and unlocks. Answered by {@link CommandResult.Done}, also if that was done
     * before.
     */
    record Finish(TransactionId id, int slot, boolean commit) implements TransactionCommand {

        @Override
        public int type() {
            return 43;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.put(id).putVarint(slot).putBoolean(commit);
        }
    }

    /** Deletes the record of a commit, once all slots have finished. Answered by {@link CommandResult.Done}. */
    record Forget(TransactionId id) implements TransactionCommand {
        @Override
        public int slot() {
            return id.primarySlot();
        }

        @Override
        public int type() {
            return 44;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.put(id);
        }
    }
}
