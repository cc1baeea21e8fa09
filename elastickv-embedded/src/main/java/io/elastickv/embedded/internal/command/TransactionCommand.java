package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import java.util.List;

/** The steps of a two-phase commit (ADR 0031). */
public sealed interface TransactionCommand extends Command.OnSlot {
    TransactionId id();

    /**
     * Prepares one slot's part of a transaction, which is given as a batch of conditions and steps. Checks the
     * conditions, locks the batch's keys, and stores the steps without applying them. The result is a
     * {@link CommandResult.BatchDone} that contains no results for the individual steps.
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
     * Commits a transaction in its primary slot, which is the slot that records whether the transaction has committed
     * or aborted. Runs {@code batch}, which is that slot's part of the transaction, and records the commit if the batch
     * is applied. Returns the batch's result. However, if the transaction has already been aborted or has passed its
     * deadline, returns {@link TransactionResult.Decided} instead.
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

    /**
     * Looks up the decision on a transaction. If {@code abort} is true, an undecided transaction is aborted. The result
     * is {@link TransactionResult.Decided}.
     */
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
     * Applies or discards the prepared steps, and unlocks the keys. The result is {@link CommandResult.Done}, even for
     * a repeated command.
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

    /**
     * Deletes the record that a transaction has committed. Sent after every prepared slot has applied its part of the
     * transaction. The result is {@link CommandResult.Done}.
     */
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

    /** Reads the fields of the command with the given type code. */
    static TransactionCommand read(int type, ByteReader in) {
        return switch (type) {
            case 40 -> Prepare.read(in);
            case 41 -> Commit.read(in);
            case 42 -> new Resolve(TransactionId.read(in), in.getBoolean());
            case 43 -> new Finish(TransactionId.read(in), Fields.slot(in), in.getBoolean());
            case 44 -> new Forget(TransactionId.read(in));
            default -> throw new MalformedMessageException("unknown command type " + type);
        };
    }
}
