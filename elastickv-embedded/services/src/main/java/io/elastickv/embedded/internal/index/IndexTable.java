package io.elastickv.embedded.internal.index;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.engine.Page;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import io.elastickv.embedded.internal.storage.memory.KeyTree;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;

/**
 * The contents of one replica's index, in prefix-compressed trees on the heap. Keys lack the map's prefix. One thread
 * at a time may write, and other threads must hold the read lock.
 */
final class IndexTable implements KeyTree.Pages {

    private static final int LEAF_KEYS = 32;

    /** A key's share of the objects above the pages. */
    private static final int OVERHEAD_BYTES = 6;

    private static final int EXPIRES = 1;
    private static final int FAILED = 2;
    private static final int OMITS_TERM = 4;

    /** What the index knows about an entry. */
    record Indexed(Terms terms, long expiresAtMillis) {
        static final Indexed ABSENT = new Indexed(Terms.NONE, 0);
    }

    final ReadWriteLock lock = new ReentrantReadWriteLock();

    /** See {@link Rows}. */
    final KeyTree rows = new KeyTree(this, LEAF_KEYS);

    /** The expiry time and the key of each entry that expires. */
    final KeyTree expiries = new KeyTree(this, LEAF_KEYS);

    /** The keys whose terms could not be computed. */
    final KeyTree failures = new KeyTree(this, LEAF_KEYS);

    /** For each entry: the slot, the terminated key, the flags, the expiry time if any, and the terms. */
    private final KeyTree entries = new KeyTree(this, LEAF_KEYS);

    /** The number of entries with a term that could not be encoded. Needs no lock. */
    final AtomicLong omissions = new AtomicLong();

    private final StoredBytes.Account memory = new StoredBytes.Account();
    private final byte[] prefix;

    /** Whether a write has failed halfway, for example for lack of memory. */
    boolean damaged;

    /** The number of entries whose terms have all been omitted. */
    private long withoutRows;

    IndexTable(byte[] prefix) {
        this.prefix = prefix;
    }

    /** Returns the first slot from {@code slot} on that has an entry, or {@link KeySlot#COUNT} if there is none. */
    int nextSlot(int slot) {
        List<byte[]> found = entries.keys(new KeyInterval(slotOf(slot), null), false, 1);
        return found.isEmpty() ? KeySlot.COUNT : ByteBuffer.wrap(found.get(0)).getShort();
    }

    boolean hasEntryWithSeveralTerms() {
        return rows.size() > entries.size() - failures.size() - withoutRows;
    }

    Indexed get(byte[] key) {
        return find(headOf(KeySlot.of(Rows.concat(prefix, key)), key));
    }

    private Indexed find(byte[] head) {
        List<byte[]> found = entries.keys(new KeyInterval(head, null), false, 1);
        if (found.isEmpty() || !ReservedKeys.startsWith(found.get(0), head)) {
            return Indexed.ABSENT;
        }
        ByteBuffer in = ByteBuffer.wrap(found.get(0)).position(head.length);
        int flags = in.get();
        long expiresAtMillis = (flags & EXPIRES) == 0 ? 0 : in.getLong();
        String omission = (flags & OMITS_TERM) == 0 ? null : "the term cannot be encoded";
        return new Indexed(
                new Terms(Rows.rest(found.get(0), in.position()), (flags & FAILED) != 0, omission), expiresAtMillis);
    }

    /** Sets the terms and the expiry of an entry. Without terms, the entry leaves the index. */
    void put(int slot, byte[] key, Terms terms, long expiresAtMillis) {
        byte[] head = headOf(slot, key);
        Indexed old = find(head);
        Indexed next = terms.isEmpty() ? Indexed.ABSENT : new Indexed(terms, expiresAtMillis);
        boolean termsChange = !old.terms.isSame(terms);
        boolean expiryChanges = old.expiresAtMillis != next.expiresAtMillis;
        if (!termsChange && !expiryChanges) {
            return;
        }
        lock.writeLock().lock();
        try {
            long before = keyCount();
            change(head, key, old, termsChange, expiryChanges, KeyTree::remove);
            change(head, key, next, termsChange, expiryChanges, KeyTree::add);
            countOmission(old.terms, -1);
            countOmission(terms, 1);
            memory.add(OVERHEAD_BYTES * (keyCount() - before));
        } catch (RuntimeException | Error e) {
            damaged = true;
            throw e;
        } finally {
            lock.writeLock().unlock();
        }
    }

    private void countOmission(Terms terms, int change) {
        if (terms.omitsTerm()) {
            omissions.addAndGet(change);
            withoutRows += terms.bytes().length == 0 ? change : 0;
        }
    }

    private void change(
            byte[] head,
            byte[] key,
            Indexed entry,
            boolean withTerms,
            boolean withExpiry,
            BiConsumer<KeyTree, byte[]> action) {
        Terms terms = entry.terms;
        if (terms.isEmpty()) {
            return;
        }
        boolean expires = entry.expiresAtMillis != 0;
        ByteBuffer out = ByteBuffer.allocate(head.length + 1 + (expires ? Long.BYTES : 0) + terms.bytes().length);
        out.put(head).put((byte)
                ((expires ? EXPIRES : 0) | (terms.failed() ? FAILED : 0) | (terms.omitsTerm() ? OMITS_TERM : 0)));
        action.accept(
                entries,
                (expires ? out.putLong(entry.expiresAtMillis) : out)
                        .put(terms.bytes())
                        .array());
        if (withExpiry && expires) {
            action.accept(expiries, Rows.concat(timeOf(entry.expiresAtMillis), key));
        }
        if (withTerms && terms.failed()) {
            action.accept(failures, key);
        } else if (withTerms) {
            terms.list().forEach(term -> action.accept(rows, Rows.concat(term, key)));
        }
    }

    /** Returns the first indexed keys of a slot. The interval and the result have the map's prefix. */
    List<byte[]> storeKeys(int slot, KeyInterval interval, int limit) {
        KeyInterval heads =
                KeyInterval.withPrefix(slotOf(slot)).atLeast(headOf(slot, Rows.rest(interval.from(), prefix.length)));
        List<byte[]> keys = entries.keys(heads, false, limit);
        keys.replaceAll(entry -> Rows.concat(prefix, Rows.unescape(entry, Short.BYTES)));
        keys.removeIf(key -> !interval.contains(key));
        return keys;
    }

    private long keyCount() {
        return rows.size() + expiries.size() + failures.size() + entries.size();
    }

    long bytes() {
        return memory.bytes();
    }

    static byte[] timeOf(long millis) {
        return ByteBuffer.allocate(Long.BYTES).putLong(millis).array();
    }

    private static byte[] slotOf(int slot) {
        return new byte[] {(byte) (slot >> 8), (byte) slot};
    }

    private static byte[] headOf(int slot, byte[] key) {
        return Rows.concat(slotOf(slot), Rows.terminate(key));
    }

    @Override
    public Page newPage() {
        return Page.onHeap(memory);
    }

    @Override
    public void resized(long bytes) {
        // The pages report to the account themselves.
    }
}
