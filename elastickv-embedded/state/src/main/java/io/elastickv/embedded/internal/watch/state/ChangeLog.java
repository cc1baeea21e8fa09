package io.elastickv.embedded.internal.watch.state;

import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.query.SlotAnswer.Changes.Part;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The changes of a {@link History}, ordered by position.
 *
 * <p>New changes are collected in a buffer on the heap, and then stored together as one {@link ChangeBlock}. Storing
 * each change as a separate entry, and later removing that entry, would cost more than the write that caused the
 * change.
 *
 * <p>The buffer of new changes must be flushed before a snapshot of the store is taken, and before slots are handed to
 * another shard.
 *
 * <p>No result of this class may depend on how the changes are grouped into blocks (ADR 0030). The grouping differs
 * between replicas, because a checkpoint ends the current block and replicas take checkpoints at different times.
 */
final class ChangeLog {
    /** The largest {@link ChangeBlock#bytes} of a block that has more than one change. */
    private static final int BLOCK_BYTES = 32 << 10;

    private final UUID watch;
    private SystemEntries entries;

    /**
     * The remaining changes of the oldest block while changes are being dropped from that block one by one. Empty
     * between commands.
     */
    private final Deque<RecordedChange> unpacked = new ArrayDeque<>(0);

    /** The stored blocks by their first positions. The positions of two blocks never overlap. */
    private final TreeMap<ChangePosition, ChangeBlock> blocks = new TreeMap<>();

    /** The newest changes, which are not stored yet, or null if there are none. */
    private @Nullable BlockBuilder buffer;

    private long bytes;
    private long storedBytes;

    ChangeLog(SystemEntries entries, UUID watch) {
        this.entries = entries;
        this.watch = watch;
    }

    /** Moves this log to the shard's new state after a split or a merge. The new store already contains the blocks. */
    void moveTo(SystemEntries next) {
        entries = next;
    }

    /** Returns the sum of {@link RecordedChange#bytes} over all changes. */
    long bytes() {
        return bytes;
    }

    /** Returns the approximate memory that the blocks use in the store. */
    long storedBytes() {
        return storedBytes;
    }

    boolean isEmpty() {
        return bytes == 0;
    }

    boolean hasBufferedChanges() {
        return buffer != null;
    }

    /** Adds a change to the buffer. The change must come after the changes that are already in the buffer. */
    void add(RecordedChange change) {
        if (buffer != null && buffer.bytes() + change.bytes() > BLOCK_BYTES) {
            flush();
        }
        if (buffer == null) {
            buffer = new BlockBuilder(change);
        } else {
            buffer.add(change);
        }
        bytes += change.bytes();
        if (buffer.bytes() >= BLOCK_BYTES) {
            flush();
        }
    }

    /** Adds a block that is already stored. */
    void add(ChangeBlock block) {
        flush();
        blocks.put(block.first(), block);
        storedBytes += block.storedBytes();
        bytes += block.bytes();
    }

    /** Stores the changes in the buffer. */
    void flush() {
        if (buffer != null) {
            store(buffer);
            buffer = null;
        }
    }

    private void store(BlockBuilder changes) {
        ChangeBlock block = changes.store(entries, watch);
        blocks.put(block.first(), block);
        storedBytes += block.storedBytes();
    }

    /** Returns the position of the newest change. The log must not be empty. */
    ChangePosition newestPosition() {
        return buffer == null ? blocks.lastEntry().getValue().last() : buffer.lastPosition();
    }

    /** Returns the log time of the change with the lowest position, or {@link Long#MAX_VALUE} if there is none. */
    long oldestMillis() {
        if (!unpacked.isEmpty()) {
            return unpacked.element().millis();
        } else if (!blocks.isEmpty()) {
            return oldestBlock().firstMillis();
        }
        return buffer == null ? Long.MAX_VALUE : buffer.firstMillis();
    }

    private ChangeBlock oldestBlock() {
        return blocks.firstEntry().getValue();
    }

    /**
     * Drops the oldest change or the oldest block of changes, and returns the position of the last dropped change. The
     * log must not be empty, and {@link #endDropping} must be called before the command ends.
     *
     * @param excessBytes the total number of bytes that the caller still has to drop from this log. If the oldest block
     *     of changes has at most this many bytes, the method drops the whole block at once, without reading it.
     */
    ChangePosition dropOldest(long excessBytes) {
        if (unpacked.isEmpty() && !blocks.isEmpty()) {
            ChangeBlock block = oldestBlock();
            if (block.hasOneChange() || block.bytes() <= excessBytes) {
                detach(block);
                entries.remove(block.key());
                return block.last();
            }
        }
        return takeOldest().position();
    }

    /** Stores the remaining changes of a block that was dropped in part. */
    void endDropping() {
        if (!unpacked.isEmpty()) {
            BlockBuilder rest = new BlockBuilder(unpacked.remove());
            unpacked.forEach(rest::add);
            store(rest);
            unpacked.clear();
        }
    }

    private RecordedChange takeOldest() {
        if (unpacked.isEmpty() && blocks.isEmpty()) {
            unpacked.addAll(Objects.requireNonNull(buffer).changes());
            buffer = null;
        } else if (unpacked.isEmpty()) {
            ChangeBlock block = blocks.pollFirstEntry().getValue();
            storedBytes -= block.storedBytes();
            unpacked.addAll(block.read(entries));
            entries.remove(block.key());
        }
        bytes -= unpacked.element().bytes();
        return unpacked.remove();
    }

    /** Removes a block from this log, but not from the store. */
    private ChangeBlock detach(ChangeBlock block) {
        blocks.remove(block.first());
        storedBytes -= block.storedBytes();
        bytes -= block.bytes();
        return block;
    }

    /** Moves the changes in the slots below {@code slot} to a new log. Both logs are flushed afterwards. */
    ChangeLog removeSlotsBelow(int slot) {
        flush();
        ChangeLog lower = new ChangeLog(entries, watch);
        for (ChangeBlock block : List.copyOf(blocks.values())) {
            if (block.lowestSlot() >= slot) {
                flush();
            } else if (block.highestSlot() < slot) {
                lower.add(detach(block));
            } else {
                List<RecordedChange> changes = detach(block).read(entries);
                entries.remove(block.key());
                changes.forEach(change -> (change.position().slot() < slot ? lower : this).add(change));
            }
        }
        flush();
        lower.flush();
        return lower;
    }

    /** Takes over the changes of another log. Every block of both logs must hold exactly one change. */
    void addSingleChanges(ChangeLog other) {
        other.blocks.values().forEach(this::add);
    }

    /**
     * Moves the changes of two logs into one new log, in order, and flushes the new log to the store. As in a merge
     * sort, the method works through both logs from the oldest change on, and holds at most one stored block of changes
     * per log on the heap. A block is taken over as it is, unless its changes have to be interleaved with changes of
     * the other log.
     */
    static ChangeLog merge(ChangeLog one, ChangeLog other) {
        one.flush();
        other.flush();
        ChangeLog merged = new ChangeLog(one.entries, one.watch);
        while (!one.isEmpty() || !other.isEmpty()) {
            ChangeLog earlier = one.oldestPosition().compareTo(other.oldestPosition()) < 0 ? one : other;
            ChangePosition limit = (earlier == one ? other : one).oldestPosition();
            if (earlier.unpacked.isEmpty() && earlier.oldestBlock().last().compareTo(limit) < 0) {
                merged.add(earlier.detach(earlier.oldestBlock()));
            } else {
                merged.add(earlier.takeOldest());
            }
        }
        merged.flush();
        return merged;
    }

    /** Returns the lowest position of a flushed log, or a position after all changes if the log is empty. */
    private ChangePosition oldestPosition() {
        if (isEmpty()) {
            return ChangePosition.after(Long.MAX_VALUE);
        }
        return unpacked.isEmpty() ? blocks.firstKey() : unpacked.element().position();
    }

    /**
     * Reads the changes in the slots of {@code range} that come after the position of {@code range}.
     *
     * @param end the position that the result reports if no more changes remain
     * @param maxBytes the read ends with the change that reaches this size
     */
    Part read(CursorRange range, ChangePosition end, long maxBytes) {
        Reader reader = new Reader(range, maxBytes);
        ChangePosition start = Objects.requireNonNullElse(blocks.floorKey(range.position()), range.position());
        for (ChangeBlock block : blocks.tailMap(start, true).values()) {
            boolean isWanted = block.last().compareTo(range.position()) > 0
                    && block.highestSlot() >= range.first()
                    && block.lowestSlot() <= range.last();
            if (isWanted && (reader.isFull() || !reader.addAll(block.read(entries)))) {
                return reader.partUpTo(reader.reached);
            }
        }
        boolean complete = buffer == null
                || buffer.lastPosition().compareTo(reader.reached) <= 0
                || reader.addAll(buffer.changes());
        return reader.partUpTo(complete ? end.max(reader.reached) : reader.reached);
    }

    /** Collects the changes for one part of a response. */
    private static final class Reader {
        private final CursorRange range;
        private final List<KeyChange> found = new ArrayList<>();
        private long bytesLeft;
        private ChangePosition reached;

        Reader(CursorRange range, long maxBytes) {
            this.range = range;
            this.bytesLeft = maxBytes;
            this.reached = range.position();
        }

        boolean isFull() {
            return bytesLeft <= 0;
        }

        /** Adds the wanted changes. Returns false if the part has no room for all of them. */
        boolean addAll(List<RecordedChange> changes) {
            for (RecordedChange change : changes) {
                ChangePosition position = change.position();
                if (position.compareTo(reached) > 0
                        && position.slot() >= range.first()
                        && position.slot() <= range.last()) {
                    if (isFull()) {
                        return false;
                    }
                    found.add(change.change());
                    bytesLeft -= change.bytes();
                    reached = position;
                }
            }
            return true;
        }

        Part partUpTo(ChangePosition position) {
            return new Part(found, new CursorRange(range.first(), range.last(), position));
        }
    }
}
