package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.storage.engine.Bucket;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * A bucket together with the slots that store their entries in it. After a split, these slots can belong to different
 * stores. The bucket is closed when its last slot has left. Thread-safe.
 *
 * <p>Two {@link Slot} objects with the same number can exist at once, for example while a merge copies a slot to
 * another shard on the same node. Their keys would collide, so a bucket admits each slot number only once.
 */
final class SharedBucket {

    final Bucket bucket;

    /** The first of the consecutive slots that may use this bucket. */
    final int firstSlot;

    private final BitSet members = new BitSet();
    private int membersInUse = 1;

    /** The slots of closed stores whose entries are still in the bucket. */
    private List<Slot> orphans = List.of();

    /** Creates an instance whose only member is {@code slot}. */
    SharedBucket(Bucket bucket, int firstSlot, int slot) {
        this.bucket = bucket;
        this.firstSlot = firstSlot;
        members.set(slot - firstSlot);
    }

    /** Adds a slot, unless the bucket already has a slot with that number or is about to be closed. */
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

    /** Returns whether any slot is still in use. Otherwise the bucket will be closed, and need not be emptied first. */
    synchronized boolean isInUse() {
        return membersInUse > 0;
    }

    /** Leaves a slot of a closed store for another store to free. Returns false if no other store uses the bucket. */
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

    /** Removes a discarded slot, and closes the bucket after the last one. */
    synchronized void leave(int slot) {
        members.clear(slot - firstSlot);
        if (members.isEmpty()) {
            bucket.close();
        }
    }
}
