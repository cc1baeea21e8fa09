package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.storage.checkpoint.AbstractPart;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.EntrySink;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The part of a snapshot that covers the slots of one bucket and becomes one checkpoint file. The part yields each
 * entry once, ordered by slot and then by key.
 */
final class BucketCapture extends AbstractPart {

    /** One step keeps reading slots until it has output this many entries or bytes. */
    private static final int STEP_ENTRIES = 256;

    private static final int STEP_BYTES = 64 << 10;

    final MemoryCapture owner;

    private final AtomicLong heldBytes = new AtomicLong();

    /**
     * The snapshot of each slot that still has to be read. An element is null if the slot was empty, has already been
     * read, or has been released.
     */
    private final AtomicReferenceArray<@Nullable SlotCapture> unread;

    private volatile boolean released;

    /** The index in {@link #unread} at which the reader continues. */
    private int next;

    BucketCapture(MemoryCapture owner, List<Slot> contents, SlotSpan span, long lastChange) {
        super(
                CheckpointFile.Kind.BUCKET,
                span,
                lastChange,
                contents.stream().mapToLong(Slot::size).sum());
        this.owner = owner;
        this.unread = new AtomicReferenceArray<>(span.last() - span.first() + 1);
        for (Slot slot : contents) {
            if (slot.size() > 0) {
                unread.setPlain(slot.number - span.first(), new SlotCapture(this, slot));
            }
        }
    }

    /** See {@link MemoryCapture#unread}. */
    @Nullable
    SlotCapture unread(Slot slot) {
        int index = slot.number - slots().first();
        SlotCapture capture = index >= 0 && index < unread.length() ? unread.get(index) : null;
        return capture != null && capture.slot == slot ? capture : null;
    }

    /** Adds to the memory that this part holds. */
    void hold(long bytes) {
        heldBytes.addAndGet(bytes);
        owner.hold(bytes);
        if (released) {
            owner.hold(-heldBytes.getAndSet(0));
        }
    }

    @Override
    public boolean stepEntries(EntrySink sink) throws IOException {
        List<MergeChunk.Entry> entries = new ArrayList<>();
        long bytes = 0;
        while (next < unread.length() && entries.size() < STEP_ENTRIES && bytes < STEP_BYTES) {
            SlotCapture capture = unread.get(next);
            if (capture != null) {
                bytes += capture.read(STEP_BYTES, entries);
                if (!capture.isComplete()) {
                    break;
                }
                unread.set(next, null);
            }
            next++;
        }
        // Once the snapshot has failed, writers no longer save old versions, so the entries just read could be wrong.
        // Check that the snapshot has not failed.
        owner.checkAlive();
        for (MergeChunk.Entry entry : entries) {
            byte[] key = entry.key();
            StoredValue stored = entry.value();
            sink.putEntry(key, stored.value(), stored.version(), stored.expiresAtMillis());
        }
        return next < unread.length();
    }

    @Override
    public void release() {
        released = true;
        for (int i = 0; i < unread.length(); i++) {
            if (unread.get(i) != null) {
                unread.set(i, null);
            }
        }
        owner.hold(-heldBytes.getAndSet(0));
    }
}
