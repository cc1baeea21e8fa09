package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.storage.engine.Bucket;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * A bucket (a hash table of entries), together with the set of slots that use the bucket. After a shard split, these
 * slots can belong to different stores. The bucket is closed when the last slot stops using the bucket. This class is
 * thread-safe.
 *
 * <p>A bucket refuses a second {@link Slot} object with the same slot number. A node can have two such objects, for
 * example while a merge copies a slot between two shards on that node. Both objects contain the same keys, so in a
 * shared hash table they would overwrite each other's entries.
 */
final class SharedBucket {

    final Bucket bucket;

    /** The first of the consecutive slots that may use this bucket. */
    final int firstSlot;

    private final BitSet members = new BitSet();
    private int membersInUse = 1;

    /** The slots whose store has closed, but whose entries have not been removed from this bucket yet. */
    private List<Slot> orphans = List.of();

    /** Creates an instance whose only member is {@code slot}. */
    SharedBucket(Bucket bucket, int firstSlot, int slot) {
        this.bucket = bucket;
        this.firstSlot = firstSlot;
        members.set(slot - firstSlot);
    }

    /**
     * Adds a slot to this bucket. Returns false instead if the bucket already has a slot with that number or is about
     * to be closed.
     */
    synchronized boolean tryJoin(int slot) {
        if (membersInUse == 0 || members.get(slot - firstSlot)) {
            return false;
        }
        members.set(slot - firstSlot);
        membersInUse++;
        return true;
    }

    /** Records that one slot has been discarded. That slot must call {@link #leave} later. */
    synchronized void retireMember() {
        membersInUse--;
    }

    /**
     * Returns whether any slot of this bucket is still in use. If no slot is in use, the whole bucket will be closed,
     * so there is no need to remove its entries one by one.
     */
    synchronized boolean isInUse() {
        return membersInUse > 0;
    }

    /**
     * Leaves the cleanup of {@code slot} to the other stores that share this hash table. A store calls this method when
     * it closes while the slot's entries are still in the table. One of the other stores removes those entries later.
     * Returns false, and does nothing, if no other store uses the table.
     */
    synchronized boolean tryAddOrphan(Slot slot) {
        if (membersInUse == 0) {
            return false;
        }
        if (orphans.isEmpty()) {
            orphans = new ArrayList<>();
        }
        orphans.add(slot);
        return true;
    }

    /** Returns the slots that closed stores have left behind. The caller must free them. */
    synchronized List<Slot> takeOrphans() {
        List<Slot> taken = orphans;
        orphans = List.of();
        return taken;
    }

    /** Removes a discarded slot from this bucket. Closes the bucket if no other slot remains. */
    synchronized void leave(int slot) {
        members.clear(slot - firstSlot);
        if (members.isEmpty()) {
            bucket.close();
        }
    }
}
