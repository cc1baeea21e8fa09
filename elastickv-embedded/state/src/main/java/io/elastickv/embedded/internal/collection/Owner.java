package io.elastickv.embedded.internal.collection;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Varints;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.List;

/**
 * Reads and writes owner records. Each collection that has pages has one owner record, a hidden entry whose key
 * contains the collection's id. The record holds the store key of the collection's head, so that a background task can
 * find the pages of collections that were deleted, were overwritten or have expired.
 *
 * <p>An owner record also lists the parts of a collection that are waiting to be deleted. Removing a long range of
 * elements can free more pages than one transaction should delete. The transaction then deletes some of the pages,
 * unlinks the remaining subtrees from the collection's tree, and lists these <em>detached</em> subtrees in the owner
 * record. {@link #reclaim} deletes their pages later.
 */
public final class Owner {
    private static final int FORMAT = 1;
    private static final int PAGES_PER_RECLAIM = 500;

    /** The root of a subtree of pages. The height of a leaf is 0. */
    record Subtree(long page, long height) {}

    private Owner() {}

    /** Returns the key of the owner record of a collection. */
    public static Bytes key(int slot, long id) {
        return HiddenKeys.of(HiddenKeys.OWNER, slot, idBytes(id));
    }

    /** Returns the common prefix of the keys of a collection's pages. */
    public static Bytes pagePrefix(int slot, long id) {
        return HiddenKeys.prefix(HiddenKeys.PAGE, slot, idBytes(id));
    }

    static Bytes pageKey(int slot, long id, long page) {
        byte[] name = Arrays.copyOf(idBytes(id), Long.BYTES + Varints.sizeOf(page));
        Varints.put(name, Long.BYTES, page);
        return HiddenKeys.of(HiddenKeys.PAGE, slot, name);
    }

    private static byte[] idBytes(long id) {
        return ByteBuffer.allocate(Long.BYTES).putLong(id).array();
    }

    /** Returns the collection id in the key of an owner record or a page. */
    public static long idOf(Bytes key) {
        byte[] name = HiddenKeys.nameOf(key);
        if (name.length < Long.BYTES) {
            throw Input.damaged("the key of an owner record is too short");
        }
        return ByteBuffer.wrap(name).getLong();
    }

    /** Returns the owner record of a collection that has no detached pages. */
    public static Bytes of(Bytes headKey) {
        return encode(headKey, List.of());
    }

    /** Returns the store key of the head that an owner record names. */
    public static Bytes headKey(Bytes record) {
        return UnsafeBytes.wrap(open(record).array());
    }

    /** Returns whether an owner record lists pages that {@link #reclaim} should delete. */
    public static boolean hasDetachedPages(Bytes record) {
        Input in = open(record);
        in.skip(in.number());
        return in.hasMore();
    }

    /**
     * Deletes a few hundred detached pages of a collection. The head is neither read nor changed.
     *
     * @return whether detached pages remain
     */
    public static boolean reclaim(Transaction tx, Bytes ownerKey) {
        Bytes record = tx.get(ownerKey).orElse(null);
        if (record == null || !hasDetachedPages(record)) {
            return false;
        }
        int slot = KeySlot.of(ownerKey);
        long id = idOf(ownerKey);
        Deque<Subtree> detached = detached(record);
        for (int i = 0; i < PAGES_PER_RECLAIM && !detached.isEmpty(); i++) {
            Subtree subtree = detached.removeLast();
            Bytes key = pageKey(slot, id, subtree.page());
            Bytes page = subtree.height() == 0 ? null : tx.get(key).orElse(null);
            if (page != null) {
                for (Node node = new Node(UnsafeBytes.array(page)); node.next(); ) {
                    detached.add(new Subtree(node.page, subtree.height() - 1));
                }
            }
            tx.delete(key);
        }
        tx.put(ownerKey, encode(headKey(record), detached));
        return !detached.isEmpty();
    }

    static Deque<Subtree> detached(Bytes record) {
        Input in = open(record);
        in.skip(in.number());
        Deque<Subtree> detached = new ArrayDeque<>();
        while (in.hasMore()) {
            detached.add(new Subtree(in.number(), in.number()));
        }
        return detached;
    }

    static Bytes encode(Bytes headKey, Collection<Subtree> detached) {
        return UnsafeBytes.wrap(ByteWriter.encode(out -> {
            out.putVarint(FORMAT).putBytes(UnsafeBytes.array(headKey));
            detached.forEach(subtree -> out.putVarint(subtree.page()).putVarint(subtree.height()));
        }));
    }

    private static Input open(Bytes record) {
        Input in = new Input(UnsafeBytes.array(record), 0);
        if (in.number() != FORMAT) {
            throw Input.damaged("an owner record has an unknown format");
        }
        return in;
    }
}
