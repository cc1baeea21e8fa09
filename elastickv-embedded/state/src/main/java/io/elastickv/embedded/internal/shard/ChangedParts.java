package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.HiddenCommand;
import io.elastickv.embedded.internal.command.KeyUse;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.StateChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.SlotNumber;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.raft.ReadLease;
import io.elastickv.embedded.internal.raft.contract.StateMachine;
import io.elastickv.embedded.internal.shared.Hashes;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.List;
import java.util.function.IntToLongFunction;

/**
 * Names the parts of a shard that a command may change and that a query reads, so that a read under a lease waits only
 * for the commands that concern it (ADR 0088). A change of one key marks the key and its slot's ranges. A change of
 * unknown keys marks all keys of the slot and the slot's ranges.
 */
public final class ChangedParts implements KeyUse.Lookups {
    private static final byte[] QUEUES = ReservedKeys.systemPrefix(HiddenKeys.QUEUE);

    private final StateMachine.Changes changes;

    private ChangedParts(StateMachine.Changes changes) {
        this.changes = changes;
    }

    /**
     * Returns whether a lease can answer the query. A lease's time may be ahead of the leader's clock. The ranges of
     * whole maps would then omit live keys, and the timers of queues would end early.
     */
    public static boolean isLeasable(Query query) {
        return query.allowsLease() && !(query instanceof TransactionQuery.Read read && readsQueue(read));
    }

    private static boolean readsQueue(TransactionQuery.Read read) {
        RangeQuery.Page page = read.page();
        return read.keys().stream().anyMatch(ChangedParts::isOfQueue)
                || (page != null && isOfQueue(page.keys().from()));
    }

    private static boolean isOfQueue(byte[] key) {
        return ReservedKeys.startsWith(key, QUEUES);
    }

    /** Returns the index that the replica must have applied before it answers the query. */
    public static long indexFor(Query query, ReadLease lease) {
        return indexFor(query, lease::indexFor, lease.indexForAll());
    }

    /** Returns the highest mark of the parts that the query reads, or {@code all} if the query may read any part. */
    static long indexFor(Query query, IntToLongFunction marks, long all) {
        byte[] onlyKey = query.onlyKey();
        if (onlyKey != null) {
            return indexFor(onlyKey, marks, all);
        } else if (query.dependsOnWholeShard()) {
            return all;
        }
        RangeQuery.InSlot range = query.rangeRead();
        long index = range == null ? 0 : marks.applyAsLong(rangesOf(range.slot()));
        for (byte[] key : query.keysRead()) {
            index = Math.max(index, indexFor(key, marks, all));
        }
        for (TransactionQuery.Check check : query.checks()) {
            byte[] key = check.read().key();
            boolean ofRange = check.read().condition() instanceof Precondition.OnRange;
            index = Math.max(index, ofRange ? marks.applyAsLong(rangesOf(KeySlot.of(key))) : indexFor(key, marks, all));
        }
        return index;
    }

    private static long indexFor(byte[] key, IntToLongFunction marks, long all) {
        if (!hasOwnParts(key)) {
            return all;
        }
        return Math.max(marks.applyAsLong(partOf(key)), marks.applyAsLong(allKeysOf(KeySlot.of(key))));
    }

    /** Returns false for eviction marks and the services' own entries, which commands change without naming them. */
    public static boolean hasOwnParts(byte[] key) {
        return !ReservedKeys.isSystem(key) || (HiddenKeys.isHidden(key) && HiddenKeys.spaceOf(key) != HiddenKeys.MARK);
    }

    /** Returns the part that a command marks if the command names the key. All releases must agree on parts. */
    public static int partOf(byte[] key) {
        // Arrays.hashCode gives about ten numeric keys the same value.
        return Hashes.crc32c(key);
    }

    private static int rangesOf(int slot) {
        return -1 - slot;
    }

    /** Returns the part that a command marks if the command changes unnamed keys of the slot. */
    public static int allKeysOf(int slot) {
        return -1 - KeySlot.COUNT - slot;
    }

    static void describe(Envelope envelope, StateMachine.Changes changes) {
        Command command = envelope.command();
        changes.time(envelope.timeMillis());
        if (command instanceof Command.AdvanceTime advance) {
            changes.time(advance.millis());
        } else if (command instanceof Command.Step step) {
            new ChangedParts(changes).step(step);
        } else if (command instanceof StateChange && !(command instanceof OwnershipCommand.CopyPart)) {
            changes.everything();
        } else if (command instanceof CoordinationCommand.Settle settle) {
            new ChangedParts(changes).slot(settle.slot());
        } else if (command instanceof CoordinationCommand.Renew) {
            // A renewal reads the session's ephemeral entries, but does not change them.
        } else {
            new ChangedParts(changes).describe(command.keyUse());
        }
    }

    private void describe(KeyUse use) {
        RangeCommand.Delete range = use.range();
        HiddenCommand.DropPages pages = use.pages();
        if (use.wholeShard()) {
            changes.everything();
        }
        if (range != null) {
            slot(range.slot());
        }
        if (pages != null) {
            slot(pages.slot());
        }
        use.batches().forEach(batch -> batch.steps().forEach(this::step));
        use.lookups().accept(this);
    }

    private void step(Command.Step step) {
        if (step instanceof Command.Get) {
            return;
        }
        changes.part(partOf(step.key()));
        changes.part(rangesOf(KeySlot.of(step.key())));
    }

    private void slot(int slot) {
        changes.part(allKeysOf(slot));
        changes.part(rangesOf(slot));
    }

    @Override
    public void expiredKeys(List<byte[]> keys) {
        // A read of such a key notices the expiry by the command's time. A count may include expired keys.
        keys.forEach(key -> changes.part(rangesOf(KeySlot.of(key))));
    }

    @Override
    public void preparedWrites(TransactionId id, List<Integer> slots) {
        slots.forEach(this::slot);
    }

    @Override
    public void entryOfTicket(long session, int slot, long ticket) {
        slot(slot);
    }

    @Override
    public void entriesOfSession(long session, List<SlotNumber> slots) {
        slots.forEach(one -> slot(one.slot()));
    }

    @Override
    public void orphanedEntries() {
        changes.everything();
    }

    @Override
    public void functionResults() {
        changes.everything();
    }

    @Override
    public void clearedSpace(HiddenCommand.ClearSpace clear) {
        changes.everything();
    }

    @Override
    public void copiedEntries(OwnershipCommand.CopyPart part) {
        // The shard owns the copied slots only after the last part.
        if (part.isLast()) {
            changes.everything();
        }
    }
}
