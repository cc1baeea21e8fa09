package io.elastickv.embedded.internal.watch.state;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import java.util.UUID;

/**
 * The recent changes that a shard keeps for one watch in one range of slots. A {@link ChangeLog} holds the changes.
 * This class also holds the watch's registration for those slots, which is stored as an internal entry in the first
 * slot of the range.
 */
public final class History {
    /** A marker byte that is appended to a stored registration if {@link #usesBlocks} is true. */
    private static final byte USES_BLOCKS = 1;

    final UUID watch;
    public final KeySelector keys;
    final int firstSlot;
    int lastSlot;

    /** The history has every change that comes after this position. */
    ChangePosition floor;

    /** The log time at which the registration expires. */
    long expiresAtMillis;

    /**
     * Whether several changes may be stored together in one entry, which requires cluster version 3. If false, each
     * change is stored immediately as a separate entry, exactly as replicas of cluster version 2 do.
     */
    boolean usesBlocks;

    private SystemEntries entries;
    private ChangeLog changes;

    History(SystemEntries entries, KeySelector keys, CursorRange range, long expiresAtMillis) {
        this.entries = entries;
        this.watch = Feeds.idOf(keys);
        this.keys = keys;
        this.firstSlot = range.first();
        this.lastSlot = range.last();
        this.floor = range.position();
        this.expiresAtMillis = expiresAtMillis;
        this.changes = new ChangeLog(entries, watch);
    }

    /** Reads a stored registration. The caller adds the stored changes with {@link #index}. */
    static History load(SystemEntries entries, byte[] key) {
        return entries.get(key, in -> {
            History history = new History(entries, KeySelector.read(in), CursorRange.read(in), in.getLong());
            history.usesBlocks = in.skipIf(USES_BLOCKS);
            return history;
        });
    }

    /** Adds the changes that are stored under the given key. */
    void index(byte[] blockKey) {
        changes.add(ChangeBlock.ofKey(blockKey));
    }

    /**
     * Moves this history to the shard's new state after a split or a merge. The new store already contains the entries
     * of this history.
     */
    void moveTo(SystemEntries next) {
        entries = next;
        changes.moveTo(next);
    }

    /** Returns the amount that the changes count toward the size limit. */
    long bytes() {
        return changes.bytes();
    }

    /** Returns the approximate memory that the changes use in the store. */
    long storedBytes() {
        return changes.storedBytes();
    }

    /** Keeps the slots below {@code slot}, and returns a history for the other slots. Saves both histories. */
    History divideBefore(int slot) {
        History upper = new History(entries, keys, new CursorRange(slot, lastSlot, floor), expiresAtMillis);
        upper.usesBlocks = usesBlocks;
        // The recorded changes must be divided between the slots below the boundary and the slots from the boundary on.
        // Move the changes of the lower slots into a new container, and hand the existing container to the upper slots.
        // The lower part is usually much smaller, because a shard that is being merged away gives up its slots a few at
        // a time, lowest first.
        upper.changes = changes;
        changes = changes.removeSlotsBelow(slot);
        lastSlot = slot - 1;
        upper.save();
        save();
        return upper;
    }

    /**
     * Absorbs {@code next}, which holds the same watch's changes for the slots directly above this object's slots. The
     * result reaches back only as far as both parts do. For example, if one part has all changes after position 100 and
     * the other part all changes after 130, a subscriber can no longer resume from position 120.
     */
    void join(History next) {
        usesBlocks |= next.usesBlocks;
        if (usesBlocks) {
            changes = ChangeLog.merge(changes, next.changes);
        } else {
            changes.addSingleChanges(next.changes);
        }
        lastSlot = next.lastSlot;
        floor = floor.max(next.floor);
        expiresAtMillis = Math.max(expiresAtMillis, next.expiresAtMillis);
        entries.remove(next.key());
        save();
    }

    /** Stores the registration, and completes the preceding calls of {@link #dropOldest}. */
    void save() {
        changes.endDropping();
        entries.put(
                key(),
                out -> {
                    out.put(keys).put(new CursorRange(firstSlot, lastSlot, floor));
                    out.putLong(expiresAtMillis);
                    if (usesBlocks) {
                        out.putByte(USES_BLOCKS);
                    }
                },
                0);
    }

    /** Removes the registration and all changes from the store. */
    void delete() {
        dropAll();
        entries.remove(key());
    }

    private byte[] key() {
        byte[] name = ByteWriter.encode(
                out -> out.putLong(watch.getMostSignificantBits()).putLong(watch.getLeastSignificantBits()));
        return ReservedKeys.system(ReservedKeys.FEED, firstSlot, name);
    }

    /**
     * Records a change of the current command. If the change is too large to store, the history is cleared instead, and
     * the watch's subscribers are reset.
     */
    void append(KeyChange change) {
        RecordedChange recorded = new RecordedChange(change, entries.now());
        if (recorded.bytes() - RecordedChange.OVERHEAD_BYTES >= CommandLimits.MAX_VALUE_BYTES) {
            restartAt(change.position());
            return;
        }
        changes.add(recorded);
        if (!usesBlocks) {
            changes.flush();
        }
    }

    /** Returns whether some changes are only on the heap. */
    boolean hasBufferedChanges() {
        return changes.hasBufferedChanges();
    }

    /** Stores the changes that are only on the heap. */
    void flush() {
        changes.flush();
    }

    /** Returns the log time of the change that would be dropped next, or {@link Long#MAX_VALUE} if there is none. */
    long oldestMillis() {
        return changes.oldestMillis();
    }

    /**
     * Drops the oldest change and returns the number of freed bytes. The caller must call {@link #save} afterwards.
     *
     * @param excessBytes the number of bytes that the caller still has to free. Changes are stored in blocks, and if
     *     the oldest block is no larger than this number, the method drops the whole block instead of a single change.
     */
    long dropOldest(long excessBytes) {
        long before = changes.bytes();
        floor = floor.max(changes.dropOldest(excessBytes));
        return before - changes.bytes();
    }

    /** Drops the changes that were made at or before the given log time. */
    void dropUpTo(long millis) {
        if (oldestMillis() <= millis) {
            while (oldestMillis() <= millis) {
                dropOldest(0);
            }
            save();
        }
    }

    private void dropAll() {
        while (!changes.isEmpty()) {
            dropOldest(Long.MAX_VALUE);
        }
    }

    /** Drops all changes, so that every subscriber whose cursor is before {@code position} is reset. */
    void restartAt(ChangePosition position) {
        dropAll();
        floor = floor.max(position);
        save();
    }

    /**
     * Returns the current end of the recorded changes. All past changes are before this position, and all future
     * changes are after it.
     */
    ChangePosition head() {
        return changes.isEmpty() ? floor : floor.max(changes.newestPosition());
    }

    /** See {@link ChangeLog#read}. */
    SlotAnswer.Changes.Part read(CursorRange range, ChangePosition end, long maxBytes) {
        return changes.read(range, end, maxBytes);
    }
}
