package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.ChunkParts;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand.CopyPart;
import io.elastickv.embedded.internal.command.field.CopyId;
import io.elastickv.embedded.internal.command.field.RemovedRange;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Produces the parts in which a merge copies a range of slots to another shard (ADR 0041).
 *
 * <p>Copying can start while the source shard still serves the slots. This class reads the slots once in key order, and
 * reads a key again whenever the key has changed.
 *
 * <p>Once the source shard has given the slots away, the keys no longer change. The last parts of the copy then carry
 * the remaining changes and the source shard's client sessions.
 *
 * <p>One thread at a time may use an instance. Only {@link #close} may be called concurrently.
 */
public final class ChunkCopy implements AutoCloseable {

    /**
     * The size limits of a copy.
     *
     * @param partBytes a part ends with the entry that reaches this size
     * @param sessionBytes the approximate maximum size of the client sessions in one part
     * @param changesBytes the maximum heap usage of the changed keys that wait to be copied again
     */
    public record Limits(int partBytes, int sessionBytes, long changesBytes) {}

    /** Each entry counts with this many extra bytes, which bounds the number of entries in a part. */
    private static final int ENTRY_OVERHEAD_BYTES = 32;

    /**
     * The number of unread entries that a part takes from slots without writes. The target shard sends no heartbeats
     * while it applies a part. On a busy machine, parts with thousands of small entries would cause elections, and each
     * new leader could restart the copy.
     */
    private static final int UNREAD_ENTRIES_PER_PART = 512;

    private final ShardStateMachine machine;
    private final CopyId id;
    private final Limits limits;
    private final TrackedStore store;
    private final ChunkReader reader;
    private final ChangedKeys changes;

    /**
     * Supplies the final data that a merge sends after the key-value entries. The data consists of the source shard's
     * client sessions, the latest timestamp in its log, and an upper bound for the versions of the copied keys. This
     * field is null until {@link #finish} is called, after the source shard has stopped serving the slots.
     */
    private @Nullable Supplier<MergeChunk> handover;
    /**
     * The unsent client sessions, divided into parts. The sessions are sent last, so this field is null until all
     * entries have been read.
     */
    private @Nullable Queue<MergeChunk> lastParts;

    private int parts;

    /**
     * Starts copying a range of slots. The shard must still store the slots, although it may already have stopped
     * serving them. Must be called on the apply thread.
     *
     * <p>Creating a {@code ChunkCopy} invalidates any earlier one for the same slots. Each instance must be notified of
     * the keys that change while it is copying, and the shard's store notifies only the newest instance.
     */
    public ChunkCopy(ShardStateMachine machine, CopyId id, Limits limits) {
        this.machine = machine;
        this.id = id;
        this.limits = limits;
        this.store = machine.state().storeOf(id.first());
        this.reader = new ChunkReader(store, id.first(), id.last());
        this.changes = new ChangedKeys(id.first(), id.last(), limits.changesBytes());
        store.track(changes);
    }

    public CopyId id() {
        return id;
    }

    /**
     * Returns whether this copy can still be completed. A copy becomes invalid if too many keys have changed, or if the
     * replica's state was replaced. Must be called on the apply thread.
     */
    public boolean isValid() {
        return changes.isComplete() && machine.state().storeOf(id.first()) == store;
    }

    /** Returns whether every slot has been read once. */
    public boolean hasReadAllSlots() {
        return reader.isAtEnd();
    }

    /** Returns the approximate size in bytes of the changes that wait to be copied. */
    public long backlogBytes() {
        return changes.backlogBytes();
    }

    /**
     * Lets the following parts complete the copy. Must be called on the apply thread, after the shard has given the
     * slots away. Idempotent.
     *
     * @throws IllegalStateException if the copy is invalid or the shard has not given the slots away
     */
    public void finish() {
        if (handover != null) {
            return;
        }
        GivenChunk given = machine.state().given;
        if (given == null || given.slots().epoch() != id.epoch() || !isValid()) {
            throw new IllegalStateException("the copy " + id + " cannot be completed");
        }
        Supplier<List<MergeChunk.Session>> sessions = machine.sessions();
        long logTimeMillis = machine.logTimeMillis();
        long versionFloor = given.slots().versionFloor();
        handover = () -> new MergeChunk(logTimeMillis, versionFloor, List.of(), sessions.get());
    }

    /**
     * Reads the next part. Takes milliseconds, and must not be called on an event loop or after the last part.
     *
     * @throws RuntimeException if the slots have left the store or the store is closed
     */
    public CopyPart next() {
        Part part = new Part();
        part.addRemovedRanges();
        // Two kinds of data compete for the space in a part: entries that have never been sent, and keys that must be
        // sent again because they have changed. Let the two kinds take turns at going first, so that neither starves
        // the other.
        if (parts % 2 == 0) {
            part.addUnreadEntries();
        }
        part.addChangedKeys();
        part.addUnreadEntries();
        // A backlog of 0 bytes normally means that all changed keys have been sent. But a concurrent close() also
        // empties the backlog, by discarding the unsent changes. In that case, isComplete() returns false.
        boolean hasAllEntries = reader.isAtEnd() && changes.backlogBytes() == 0 && changes.isComplete();
        if (handover == null || !hasAllEntries || part.isFull()) {
            return part.build(false, new MergeChunk(0, 0, List.of(), List.of()));
        }
        if (lastParts == null) {
            lastParts = new ArrayDeque<>(ChunkParts.of(handover.get(), limits.sessionBytes()));
        }
        MergeChunk sessions = lastParts.remove();
        return part.build(lastParts.isEmpty(), sessions);
    }

    /** Stops tracking changes, which makes the copy invalid. May be called from any thread. Idempotent. */
    @Override
    public void close() {
        store.untrack(changes);
    }

    /** Collects the contents of one part. */
    private final class Part {

        private final List<RemovedRange> ranges = new ArrayList<>();
        /** The latest state that was read of each key. Null means that the key does not exist. */
        private final Map<ByteKey, @Nullable StoredValue> values = new LinkedHashMap<>();

        private long bytes;

        /**
         * The number of unread entries that this part may still take. The number grows with the backlog, so that the
         * copy keeps up with writers. Once the slots are unavailable, only the size limits a part.
         */
        private int unreadAllowance =
                handover == null ? UNREAD_ENTRIES_PER_PART + changes.keyCount() : Integer.MAX_VALUE;

        boolean isFull() {
            return bytes >= limits.partBytes();
        }

        /**
         * Adds the range deletes that the target shard has yet to repeat. Must be called before any key is added to
         * this part.
         *
         * <p>The target shard applies a part's range deletes first and its keys second. Suppose that key K were added
         * to a part first, and that a later range delete of K were added to the same part. The target shard would then
         * store K after the delete, and the deleted key would reappear.
         */
        void addRemovedRanges() {
            RemovedRange range;
            while (!isFull() && (range = changes.pollRange()) != null) {
                ranges.add(range);
                bytes += ENTRY_OVERHEAD_BYTES + ByteWriter.sizeOf(range);
            }
        }

        void addChangedKeys() {
            byte[] key;
            while (!isFull() && (key = changes.pollKey()) != null) {
                add(key, store.get(KeySlot.of(key), key));
            }
        }

        void addUnreadEntries() {
            MergeChunk.Entry entry;
            while (!isFull() && unreadAllowance > 0 && (entry = reader.next()) != null) {
                unreadAllowance--;
                add(entry.key(), entry.value());
            }
        }

        private void add(byte[] key, @Nullable StoredValue value) {
            values.put(new ByteKey(key), value);
            bytes += ENTRY_OVERHEAD_BYTES + key.length + (value == null ? 0 : value.value().length);
        }

        CopyPart build(boolean isLast, MergeChunk rest) {
            List<byte[]> removed = new ArrayList<>();
            List<MergeChunk.Entry> entries = new ArrayList<>();
            values.forEach((key, value) -> {
                if (value == null) {
                    removed.add(key.bytes);
                } else {
                    entries.add(new MergeChunk.Entry(key.bytes, value));
                }
            });
            MergeChunk data = new MergeChunk(rest.logTimeMillis(), rest.versionFloor(), entries, rest.sessions());
            return new CopyPart(id, parts++, isLast, ranges, removed, data);
        }
    }
}
