package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand.AbsorbPart;
import io.elastickv.embedded.internal.command.OwnershipCommand.AbsorbSlots;
import io.elastickv.embedded.internal.command.OwnershipCommand.CopyPart;
import io.elastickv.embedded.internal.command.field.CopyId;
import io.elastickv.embedded.internal.command.field.RemovedRange;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.ShardStore;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies the commands with which the target shard of a merge receives slots. From cluster version 3 on, the slots
 * arrive in {@link CopyPart} commands (ADR 0041). Earlier cluster versions use {@link AbsorbSlots} and
 * {@link AbsorbPart} (ADR 0041). Used only on the apply thread.
 */
final class ChunkReceiver {

    private static final CommandResult DONE = new CommandResult.Done();

    private final ShardStateMachine machine;
    private final Runnable ownerChanged;

    /** Creates a receiver that runs {@code ownerChanged} whenever the shard has taken over slots. */
    ChunkReceiver(ShardStateMachine machine, Runnable ownerChanged) {
        this.machine = machine;
        this.ownerChanged = ownerChanged;
    }

    CommandResult copy(AppliedState present, long index, long now, CopyPart part) {
        CopyId id = part.id();
        CommandResult skipped = resultIfSkipped(present, id.epoch(), id.first(), id.last());
        if (skipped != null) {
            return skipped;
        }
        PartialCopy copy = present.copy();
        if (!accepts(copy, part)) {
            return new CommandResult.WrongShard(present.epoch);
        }
        part.checkSlots(KeySlot::of);
        AppliedState wide = present;
        if (copy == null || !copy.id().equals(id)) {
            wide = widen(present, id.last());
            copy = new PartialCopy(id, 0, now, List.of());
        } else if (part.number() < copy.parts()) {
            return DONE;
        }
        remove(wide.store, part);
        put(wide.store, part.data().entries());
        copy = copy.after(part, now);
        if (part.isLast()) {
            wide.setCopy(null);
            takeOver(wide, index, now, id.epoch(), id.last(), part.data(), copy.sessions());
        } else {
            wide.setCopy(copy);
        }
        return DONE;
    }

    /** Returns whether a part continues the copy in progress, repeats one of its parts, or starts a later attempt. */
    static boolean accepts(@Nullable PartialCopy copy, CopyPart part) {
        CopyId id = part.id();
        if (copy != null && copy.id().equals(id)) {
            return part.number() <= copy.parts();
        }
        // The first part of an earlier attempt can arrive late. That part must not discard the current attempt's data.
        boolean isLate =
                copy != null && copy.id().from() == id.from() && copy.id().attempt() > id.attempt();
        return part.number() == 0 && !isLate;
    }

    /** Deletes the entries of an unfinished copy, if there is one. */
    void discardCopy(AppliedState present) {
        PartialCopy copy = present.copy();
        if (copy != null) {
            present.setCopy(null);
            machine.discard(present.store.discardFrom(copy.id().first()), "an unfinished copy of slots was deleted");
        }
    }

    CommandResult absorb(AppliedState present, long index, long now, AbsorbPart part) {
        AbsorbSlots slots = part.slots();
        CommandResult skipped = resultIfSkipped(present, slots.epoch(), slots.first(), slots.last());
        if (skipped != null) {
            return skipped;
        }
        ArrivingChunk arriving = present.arriving.with(part);
        if (arriving == null) {
            return new CommandResult.WrongShard(present.epoch);
        }
        if (part.isLast()) {
            return absorb(present, index, now, arriving.whole());
        }
        present.arriving = arriving;
        return DONE;
    }

    CommandResult absorb(AppliedState present, long index, long now, AbsorbSlots absorb) {
        CommandResult skipped = resultIfSkipped(present, absorb.epoch(), absorb.first(), absorb.last());
        if (skipped != null) {
            return skipped;
        }
        MergeChunk chunk = absorb.piece();
        for (MergeChunk.Entry entry : chunk.entries()) {
            int slot = KeySlot.of(entry.key());
            if (slot < absorb.first() || slot > absorb.last()) {
                throw new IllegalStateException("shard " + machine.shardId() + ": found an entry of slot " + slot
                        + " in the merge chunk for slots " + absorb.first() + " to " + absorb.last());
            }
        }
        AppliedState wide = widen(present, absorb.last());
        put(wide.store, chunk.entries());
        takeOver(wide, index, now, absorb.epoch(), absorb.last(), chunk, chunk.sessions());
        return DONE;
    }

    /**
     * Checks a command that carries slots of another shard. Returns null if the command should be applied, or the
     * result to return if the command is a duplicate or is invalid.
     */
    private static @Nullable CommandResult resultIfSkipped(AppliedState present, long epoch, int first, int last) {
        SlotRanges owned = present.owned;
        if (present.epoch >= epoch && owned.contains(first) && owned.contains(last)) {
            return DONE;
        }
        if (present.epoch >= epoch
                || present.given != null
                || owned.ranges().size() != 1
                || first != owned.last() + 1) {
            return new CommandResult.WrongShard(present.epoch);
        }
        return null;
    }

    /**
     * Extends the shard's store with empty slots up to {@code last}, and publishes the new state. The shard does not
     * own the added slots yet, so readers cannot see the entries that are copied into those slots.
     */
    private AppliedState widen(AppliedState present, int last) {
        discardCopy(present);
        AppliedState wide = present.successor(present.epoch, present.owned, present.store.widen(last), null);
        machine.replaceState(wide);
        return wide;
    }

    private static void remove(ShardStore store, CopyPart part) {
        for (RemovedRange range : part.removedRanges()) {
            store.write(range.slot(), () -> store.removeRange(range.slot(), new KeyInterval(range.from(), range.to())));
        }
        for (byte[] key : part.removedKeys()) {
            int slot = KeySlot.of(key);
            store.write(slot, () -> store.remove(slot, key));
        }
    }

    private static void put(ShardStore store, List<MergeChunk.Entry> entries) {
        for (MergeChunk.Entry entry : entries) {
            int slot = KeySlot.of(entry.key());
            StoredValue value = entry.value();
            store.write(
                    slot, () -> store.put(slot, entry.key(), value.value(), value.version(), value.expiresAtMillis()));
        }
    }

    /**
     * Starts to serve the slots up to {@code last}, whose entries are all stored.
     *
     * @param source provides the source shard's log time and version floor
     */
    private void takeOver(
            AppliedState wide,
            long index,
            long now,
            long epoch,
            int last,
            MergeChunk source,
            List<MergeChunk.Session> sessions) {
        long offset = Math.max(wide.versionOffset, source.versionFloor() - index);
        long time = Math.max(now, source.logTimeMillis());
        wide.store.advanceTime(time);
        wide.sessions.absorb(sessions, time);
        SlotRanges all = wide.owned.upTo(last);
        wide.meter.cover(all.first(), all.last());
        AppliedState next =
                new AppliedState(epoch, all, wide.store, wide.sessions, wide.meter, offset, null, wide.system);
        next.system.entries.begin(index + offset, time);
        next.system.feeds.joinHistories();
        machine.replaceState(next);
        ownerChanged.run();
    }
}
