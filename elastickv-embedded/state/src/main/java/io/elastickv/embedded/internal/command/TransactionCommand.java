package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.TransactionId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a two-phase commit (ADR 0031).
 *
 * <p>{@link Prepare}, {@link Commit} and {@link Finish} address one slot each, and are needed while cluster version 2
 * is active. Version 3 adds {@link Heartbeat} and the commands that address several slots of a shard.
 */
public sealed interface TransactionCommand extends Command.OnSlot {
    /** Returns the transaction that the command belongs to, or null if the command is about several transactions. */
    @Nullable
    TransactionId id();

    @Override
    default @Nullable TransactionId transaction() {
        return id();
    }

    @Override
    TransactionPhase phase();

    /** Applies each kind of command. */
    interface Handler {
        CommandResult apply(Prepare command);

        CommandResult apply(Commit command);

        CommandResult apply(Resolve command);

        CommandResult apply(Finish command);

        CommandResult apply(Forget command);

        CommandResult apply(PrepareSlots command);

        CommandResult apply(CommitSlots command);

        CommandResult apply(FinishSlots command);

        CommandResult apply(Heartbeat command);
    }

    CommandResult applyTo(Handler handler);

    /** A command in the phase {@link TransactionPhase#FOLLOW_UP}. */
    sealed interface FollowUp extends TransactionCommand {
        @Override
        default TransactionPhase phase() {
            return TransactionPhase.FOLLOW_UP;
        }
    }

    /** The requirements and steps of a transaction in one slot. */
    record Part(int slot, Command.AtomicBatch batch) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            batch.writeBody(out.putVarint(slot));
        }

        static List<Part> readAll(ByteReader in) {
            return in.getList(in.getCount(3), () -> new Part(Fields.slot(in), Command.AtomicBatch.read(in)));
        }
    }

    /**
     * Prepares one slot's part of a transaction. The part is a batch of conditions and steps. The shard checks the
     * conditions, locks the batch's keys, and stores the steps without applying them. The result is a
     * {@link CommandResult.BatchDone} that contains no results for the individual steps.
     */
    record Prepare(TransactionId id, int slot, Command.AtomicBatch batch) implements TransactionCommand {

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofLegacyTransaction(id, batch);
        }

        @Override
        public TransactionPhase phase() {
            return TransactionPhase.PREPARE;
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(40);
            batch.writeBody(out.put(id).putVarint(slot));
        }
    }

    /**
     * Commits a transaction in its primary slot, which is the slot that records whether the transaction has committed
     * or aborted.
     *
     * <p>A {@code Commit} command carries, in {@code batch}, the transaction's conditions and writes for the slot that
     * records the outcome. The shard handles the command as follows:
     *
     * <ul>
     *   <li>If the transaction has already been aborted or has passed its deadline, the shard returns
     *       {@link TransactionResult.Decided}.
     *   <li>Otherwise the shard tries to apply the batch, and returns the batch's result.
     *   <li>Only if the batch is applied does the shard record the transaction as committed.
     * </ul>
     */
    record Commit(TransactionId id, List<Integer> preparedSlots, Command.AtomicBatch batch)
            implements TransactionCommand {
        @Override
        public int slot() {
            return id.primarySlot();
        }

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofLegacyTransaction(id, batch);
        }

        @Override
        public TransactionPhase phase() {
            return TransactionPhase.COMMIT;
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(41);
            batch.writeBody(putSlots(out.put(id), preparedSlots));
        }
    }

    /**
     * Looks up the decision on a transaction. If {@code abort} is true, an undecided transaction is aborted. The result
     * is {@link TransactionResult.Decided}.
     */
    record Resolve(TransactionId id, boolean abort) implements TransactionCommand, KeyUse.None {
        @Override
        public int slot() {
            return id.primarySlot();
        }

        @Override
        public TransactionPhase phase() {
            return TransactionPhase.RESOLVE;
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(42);
            out.put(id).putBoolean(abort);
        }
    }

    /**
     * Applies or discards the prepared steps, and unlocks the keys. The result is {@link CommandResult.Done}, even for
     * a repeated command.
     */
    record Finish(TransactionId id, int slot, boolean commit) implements FollowUp {

        @Override
        public KeyUse keyUse() {
            return commit ? KeyUse.ofLookups(lookups -> lookups.preparedWrites(id, List.of(slot))) : KeyUse.NONE;
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(43);
            out.put(id).putVarint(slot).putBoolean(commit);
        }
    }

    /**
     * Deletes the record that a transaction has committed. Sent after every prepared slot has applied its part of the
     * transaction. The result is {@link CommandResult.Done}.
     */
    record Forget(TransactionId id) implements FollowUp, KeyUse.None {
        @Override
        public int slot() {
            return id.primarySlot();
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(44);
            out.put(id);
        }
    }

    /**
     * Prepares a transaction in several slots of one shard, either in all of the slots or in none. For each slot, the
     * shard stores the conditions and pending writes (an intent).
     *
     * <p>If another transaction has locked one of the keys, the result is {@link CommandResult.Blocked}. Otherwise the
     * result is a {@link CommandResult.BatchDone} without results for the steps.
     */
    record PrepareSlots(TransactionId id, List<Part> parts) implements TransactionCommand {
        public PrepareSlots {
            checkNotEmpty(parts);
        }

        @Override
        public int slot() {
            return parts.get(0).slot();
        }

        @Override
        public List<Integer> slots() {
            return parts.stream().map(Part::slot).toList();
        }

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofTransaction(id, parts);
        }

        @Override
        public TransactionPhase phase() {
            return TransactionPhase.PREPARE;
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(54);
            out.put(id).putVarint(parts.size()).putEach(parts, out::put);
        }
    }

    /**
     * Commits a transaction in the shard that owns the primary slot, where the transaction's outcome is recorded. Each
     * of the {@code parts} holds the conditions and operations for one slot. The shard applies the parts only if all
     * their conditions are met. The result is:
     *
     * <ul>
     *   <li>{@link TransactionResult.Decided} if the transaction was aborted or has passed its deadline;
     *   <li>{@link CommandResult.Blocked} if another transaction has locked one of the keys;
     *   <li>the result of the first part in all other cases.
     * </ul>
     *
     * @param preparedSlots the slots in which the transaction has been prepared. If the list is empty, the shard stores
     *     no record of the commit.
     * @param parts the parts that were not prepared, beginning with the part of the primary slot
     */
    record CommitSlots(TransactionId id, List<Integer> preparedSlots, List<Part> parts) implements TransactionCommand {
        public CommitSlots {
            if (parts.isEmpty() || parts.get(0).slot() != id.primarySlot()) {
                throw new IllegalArgumentException("a commit must begin with the part of its primary slot");
            }
        }

        @Override
        public int slot() {
            return id.primarySlot();
        }

        @Override
        public List<Integer> slots() {
            return parts.stream().map(Part::slot).toList();
        }

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofTransaction(id, parts);
        }

        @Override
        public TransactionPhase phase() {
            return preparedSlots.isEmpty() ? TransactionPhase.ONE_PHASE_COMMIT : TransactionPhase.COMMIT;
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(55);
            putSlots(out.put(id), preparedSlots).putVarint(parts.size()).putEach(parts, out::put);
        }
    }

    /** Like {@link Finish}, but for several slots. */
    record FinishSlots(TransactionId id, List<Integer> slots, boolean commit) implements FollowUp {
        public FinishSlots {
            checkNotEmpty(slots);
        }

        @Override
        public int slot() {
            return slots.get(0);
        }

        @Override
        public KeyUse keyUse() {
            return commit ? KeyUse.ofLookups(lookups -> lookups.preparedWrites(id, slots)) : KeyUse.NONE;
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(56);
            putSlots(out.put(id), slots).putBoolean(commit);
        }
    }

    /**
     * Reports the progress of a node's transactions to the shard that owns {@code slot}. The shard ignores transactions
     * that it does not know. The result is {@link CommandResult.Done}.
     *
     * @param running the transactions whose coordinator is still working on the commit. Reporting a transaction keeps
     *     the shard from treating the transaction as abandoned.
     * @param finished the transactions that all slots have applied, whose commit records can be deleted
     */
    record Heartbeat(int slot, List<TransactionId> running, List<TransactionId> finished)
            implements FollowUp, KeyUse.None {
        @Override
        public @Nullable TransactionId id() {
            return null;
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(57);
            out.putVarint(slot);
            out.putVarint(running.size()).putEach(running, out::put);
            out.putVarint(finished.size()).putEach(finished, out::put);
        }
    }

    private static void checkNotEmpty(List<?> slots) {
        if (slots.isEmpty()) {
            throw new IllegalArgumentException("a transaction command must name at least one slot");
        }
    }

    private static ByteWriter putSlots(ByteWriter out, List<Integer> slots) {
        return out.putVarint(slots.size()).putEach(slots, slot -> out.putVarint(slot));
    }

    private static List<Integer> readSlots(ByteReader in) {
        return in.getList(in.getCount(1), () -> Fields.slot(in));
    }

    private static List<TransactionId> readIds(ByteReader in) {
        return in.getList(in.getCount(TransactionId.MIN_ENCODED_BYTES), () -> TransactionId.read(in));
    }

    /** Reads the fields of the command with the given type code. */
    static TransactionCommand read(int type, ByteReader in) {
        return switch (type) {
            case 40 -> new Prepare(TransactionId.read(in), Fields.slot(in), Command.AtomicBatch.read(in));
            case 41 -> new Commit(TransactionId.read(in), readSlots(in), Command.AtomicBatch.read(in));
            case 42 -> new Resolve(TransactionId.read(in), in.getBoolean());
            case 43 -> new Finish(TransactionId.read(in), Fields.slot(in), in.getBoolean());
            case 44 -> new Forget(TransactionId.read(in));
            case 54 -> new PrepareSlots(TransactionId.read(in), Part.readAll(in));
            case 55 -> new CommitSlots(TransactionId.read(in), readSlots(in), Part.readAll(in));
            case 56 -> new FinishSlots(TransactionId.read(in), readSlots(in), in.getBoolean());
            case 57 -> new Heartbeat(Fields.slot(in), readIds(in), readIds(in));
            default -> throw new MalformedMessageException("unknown command type " + type);
        };
    }
}
