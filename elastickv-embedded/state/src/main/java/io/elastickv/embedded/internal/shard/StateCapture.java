package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.storage.StoreCapture;
import io.elastickv.embedded.internal.storage.checkpoint.CaptureFailedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSource;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A copy-on-write view of a shard's state at one log index, called a capture. The shard keeps applying commands while
 * the view is written to disk. Before a command modifies an entry that is not on disk yet, the entry's old version is
 * preserved for the view.
 *
 * <p>The view fails, and its memory is freed, if the preserved entries grow too large or if the shard's state is
 * replaced.
 */
public final class StateCapture implements CheckpointSource, AutoCloseable {

    private final long index;
    private final long epoch;
    private final List<SlotSpan> slots;
    private final StoreCapture store;
    private final long versionOffset;
    private final int sessionsVersion;
    private final @Nullable GivenSlots given;
    private final @Nullable StoreCapture givenStore;
    private final List<Part> parts = new ArrayList<>();

    /**
     * Creates a copy-on-write view.
     *
     * @param contents the client sessions, which this constructor captures, and the progress of a merge
     * @param givenStore the view of the slots in {@code given}, which were handed to another shard, or null if there
     *     are no such slots
     */
    StateCapture(
            long index,
            long epoch,
            SlotRanges owned,
            StoreCapture store,
            SessionsPart.Contents contents,
            long versionOffset,
            @Nullable GivenSlots given,
            @Nullable StoreCapture givenStore) {
        this.versionOffset = versionOffset;
        this.given = given;
        this.givenStore = givenStore;
        this.index = index;
        this.epoch = epoch;
        this.slots = owned.ranges().stream()
                .map(range -> new SlotSpan(range.first(), range.last()))
                .toList();
        this.store = store;
        SlotSpan span = owned.isEmpty() ? new SlotSpan(0, 0) : new SlotSpan(owned.first(), owned.last());
        SessionsPart remembered = new SessionsPart(this, span, index, contents);
        this.sessionsVersion = remembered.version();
        parts.add(remembered);
        if (givenStore != null) {
            parts.addAll(givenStore.parts());
        }
        parts.addAll(store.parts());
    }

    @Override
    public long index() {
        return index;
    }

    @Override
    public long epoch() {
        return epoch;
    }

    @Override
    public List<SlotSpan> slots() {
        return slots;
    }

    @Override
    public long logTimeMillis() {
        return store.logTimeMillis();
    }

    @Override
    public long keys() {
        return store.keys() + (givenStore == null ? 0 : givenStore.keys());
    }

    /**
     * Returns the parts of this view. Each part becomes one file of the checkpoint. The client sessions come first,
     * because that part is small and its memory can be released as soon as the file is written.
     */
    @Override
    public List<Part> parts() {
        return parts;
    }

    @Override
    public @Nullable String failure() {
        String failure = store.failure();
        return failure == null && givenStore != null ? givenStore.failure() : failure;
    }

    @Override
    public long versionOffset() {
        return versionOffset;
    }

    @Override
    public int sessionsVersion() {
        return sessionsVersion;
    }

    @Override
    public @Nullable GivenSlots given() {
        return given;
    }

    void checkAlive() throws CaptureFailedException {
        store.checkAlive();
        if (givenStore != null) {
            givenStore.checkAlive();
        }
    }

    /** Returns the size of the preserved versions of modified entries in bytes. May be called from any thread. */
    public long heldBytes() {
        return store.heldBytes() + (givenStore == null ? 0 : givenStore.heldBytes());
    }

    /**
     * Closes this copy-on-write view. Memory that this call does not free is freed later by the apply thread. May be
     * called from any thread. Idempotent.
     */
    @Override
    public void close() {
        store.close();
        if (givenStore != null) {
            givenStore.close();
        }
        parts.forEach(Part::release);
    }
}
