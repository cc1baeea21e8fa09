package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The move of the entries of divided buckets into buckets of their own, some at a time (see {@link DividedBucket}). For
 * the apply thread.
 */
final class EntryMigration {

    /** A bucket whose entries are not all moved yet. */
    private record Dividing(BucketHolder holder, DividedBucket bucket) {}

    private final List<Dividing> dividing = new ArrayList<>(0);
    /** The divided buckets whose keys nobody has looked for yet; for any thread. */
    private volatile Queue<DividedKeys> unsearched = new ConcurrentLinkedQueue<>();

    /** Whether nothing is left to be done. */
    boolean isIdle() {
        return dividing.isEmpty();
    }

    /** A bucket was divided, of which {@code bucket} is one part. */
    void add(BucketHolder holder, DividedBucket bucket) {
        dividing.add(new Dividing(holder, bucket));
    }

    /** The keys of a bucket of which this store has a part have to be found. */
    void add(DividedKeys keys) {
        unsearched.add(keys);
    }

    /** Whether {@link #findEntries} has something to do; any thread. */
    boolean hasEntriesToFind() {
        return !unsearched.isEmpty();
    }

    /** Finds what is to be moved; any thread that may take its time. */
    void findEntries() {
        Queue<DividedKeys> searching = unsearched;
        for (DividedKeys next = searching.poll(); next != null; next = searching.poll()) {
            next.find();
        }
    }

    /** The entries of a bucket stay where they are. */
    void forget(BucketHolder holder) {
        dividing.removeIf(part -> part.holder() == holder);
    }

    /** All entries stay where they are. */
    void clear() {
        dividing.clear();
    }

    /** Buckets pass to another store, whose apply thread goes on with them. */
    void handOver(Set<BucketHolder> moved, EntryMigration to) {
        dividing.removeIf(part -> moved.contains(part.holder()) && to.dividing.add(part));
    }

    /** All buckets pass to another store. */
    void handOverAll(EntryMigration to) {
        to.dividing.addAll(dividing);
        dividing.clear();
        to.unsearched = unsearched; // shared: whoever finds entries may have come by way of the old store
    }

    /**
     * Moves entries.
     *
     * @param entries at most so many
     * @param own the slots of the store
     * @param stamps of these slots
     * @return whether there are more to be moved
     */
    boolean move(int entries, SlotSpan own, SlotStamps stamps) {
        boolean more = false;
        Iterator<Dividing> parts = dividing.iterator();
        while (parts.hasNext()) {
            Dividing part = parts.next();
            // One at a time; those that only wait for the end of a capture do not stand in its way.
            if (!more && part.bucket().move(entries) && !part.holder().isCaptured()) {
                parts.remove();
                finish(part, own, stamps);
            }
            more |= !part.bucket().isMoved();
        }
        return more;
    }

    private static void finish(Dividing part, SlotSpan own, SlotStamps stamps) {
        // Slots of the part that had no keys may have become another store's.
        int first = Math.max(part.bucket().slots().first(), own.first());
        int last = Math.min(part.bucket().slots().last(), own.last());
        for (int slot = first; slot <= last; slot++) {
            stamps.beginWrite(slot);
        }
        part.bucket().finish(part.holder());
        for (int slot = first; slot <= last; slot++) {
            stamps.endWrite(slot);
        }
    }
}
