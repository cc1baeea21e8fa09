package io.elastickv.embedded.internal.routing;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.shard.ChangedParts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys and values of one {@link KeyLease}. Any thread may call {@link #get} and read the entries. All other methods
 * run on the lease's event loop.
 */
final class LeasedKeys {
    /** The heap size of an entry with its two parts, without the bytes of the key and the value. */
    private static final int ENTRY_BYTES = 320;

    /** The number of reads that a lease must serve to be worth its messages. */
    private static final int WORTHWHILE_READS = 8;

    /** Counting stops here, so that the readers of a hot key do not keep writing to shared memory. */
    private static final int MAX_COUNTED_READS = 255;

    private static final int IDLE_SWEEPS = 30;

    /** A sweep evicts one in this many entries if memory is short. */
    private static final int EVICTED_SHARE = 16;

    /** A part of the shard whose next change the leader announces. */
    private static final class Part {
        final int hash;
        int entries;
        volatile boolean changed;

        Part(int hash) {
            this.hash = hash;
        }
    }

    /** A key. The entry exists before its request is sent, because an invalidation can overtake the answer. */
    static final class Entry {
        private final Bytes key;
        private final Part ofKey;
        private final Part ofSlot;
        private volatile QueryResult.@Nullable Value value;
        private int bytes;
        private volatile int earlierReads;
        private int idleSweeps;

        /** The reads since the last sweep. A lost update does no harm. */
        private int reads;

        private Entry(Bytes key, Part ofKey, Part ofSlot) {
            this.key = key;
            this.ofKey = ofKey;
            this.ofSlot = ofSlot;
        }

        byte[] key() {
            return UnsafeBytes.array(key);
        }

        /** Returns the value, which is current only until {@link #hasChanged}, or null if it has not arrived. */
        QueryResult.@Nullable Value value() {
            return value;
        }

        void countRead() {
            if (reads < MAX_COUNTED_READS) {
                reads++;
            }
        }

        boolean hasChanged() {
            return ofKey.changed || ofSlot.changed;
        }

        boolean wasWorthwhile() {
            return earlierReads + reads >= WORTHWHILE_READS;
        }

        private boolean isUseless(long horizonMillis) {
            QueryResult.Value known = value;
            return known != null && (hasChanged() || expiresBy(known.value(), horizonMillis));
        }
    }

    private final KeyLeases node;
    private final Map<Bytes, Entry> entries = new ConcurrentHashMap<>();
    private final Map<Integer, Part> parts = new HashMap<>();
    private List<Integer> dropped = new ArrayList<>();

    private long firstExpiryMillis = Long.MAX_VALUE;

    LeasedKeys(KeyLeases node) {
        this.node = node;
    }

    static boolean expiresBy(@Nullable StoredValue value, long millis) {
        return value != null && value.expiresAtMillis() != 0 && value.expiresAtMillis() <= millis;
    }

    @Nullable
    Entry get(byte[] key) {
        return entries.get(UnsafeBytes.wrap(key));
    }

    /** Returns a new entry to ask the leader for, or null if the key has an entry, is written often or does not fit. */
    @Nullable
    Entry add(Bytes key, long horizonMillis) {
        Entry old = entries.get(key);
        if (old != null && (!old.isUseless(horizonMillis) || !retire(old))) {
            return null;
        }
        byte[] array = UnsafeBytes.array(key);
        if (!node.reserve(ENTRY_BYTES + array.length)) {
            node.demand.countWaste(array);
            return null;
        }
        Entry entry = new Entry(key, use(ChangedParts.partOf(array)), use(ChangedParts.allKeysOf(KeySlot.of(array))));
        entry.bytes = ENTRY_BYTES + array.length;
        entries.put(key, entry);
        return entry;
    }

    private Part use(int hash) {
        Part part = parts.computeIfAbsent(hash, Part::new);
        part.entries++;
        return part;
    }

    /** Stores the leader's answer, which is null if the key gets no lease. */
    void fill(Entry entry, QueryResult.@Nullable Value value) {
        int bytes = value == null || value.value() == null
                ? 0
                : (int) HeapLimits.ofArray(value.value().value().length);
        if (value != null && node.reserve(bytes)) {
            entry.bytes += bytes;
            entry.value = value;
            noteExpiry(entry);
        } else {
            retire(entry);
        }
    }

    private void noteExpiry(Entry entry) {
        QueryResult.Value known = entry.value;
        if (known != null && known.value() != null && expiresBy(known.value(), firstExpiryMillis)) {
            firstExpiryMillis = known.value().expiresAtMillis();
        }
    }

    /** Returns a time before which no value expires. */
    long firstExpiryMillis() {
        return firstExpiryMillis;
    }

    void invalidate(int hash) {
        Part part = parts.remove(hash);
        if (part != null) {
            part.changed = true;
            dropped.add(hash); // A request in flight may add the part to the grant again.
        }
    }

    /** Returns the parts that the leader may forget. The leader must remove them before it adds the next keys. */
    List<Integer> takeDropped() {
        List<Integer> taken = dropped;
        dropped = new ArrayList<>();
        return taken;
    }

    /** Removes the outdated and the idle entries, and returns whether any entry was read since the last sweep. */
    boolean sweep(long horizonMillis, boolean memoryIsShort) {
        long reads = entries.values().stream().mapToLong(entry -> entry.reads).sum();
        long fewReads = Math.min(MAX_COUNTED_READS - 1, reads / Math.max(1, entries.size()));
        int evictions = memoryIsShort ? entries.size() / EVICTED_SHARE + 1 : 0;
        firstExpiryMillis = Long.MAX_VALUE;
        for (Entry entry : entries.values()) {
            noteExpiry(entry);
            entry.idleSweeps = entry.reads > 0 ? 0 : entry.idleSweeps + 1;
            if (entry.isUseless(horizonMillis)) {
                retire(entry);
            } else if (entry.value != null
                    && (entry.idleSweeps >= IDLE_SWEEPS || (entry.reads <= fewReads && evictions-- > 0))) {
                remove(entry);
            }
            entry.earlierReads = Math.min(MAX_COUNTED_READS, entry.earlierReads + entry.reads);
            entry.reads = 0;
        }
        return reads > 0;
    }

    /** Removes an entry, and returns whether its lease was worthwhile. */
    private boolean retire(Entry entry) {
        boolean worthwhile = entry.wasWorthwhile();
        if (!worthwhile) {
            node.demand.countWaste(entry.key());
        } else {
            node.demand.forgive(entry.key());
        }
        remove(entry);
        return worthwhile;
    }

    void remove(Entry entry) {
        entries.remove(entry.key);
        node.release(entry.bytes);
        release(entry.ofKey);
        release(entry.ofSlot);
    }

    private void release(Part part) {
        if (--part.entries == 0 && !part.changed) {
            invalidate(part.hash);
        }
    }

    void clear() {
        entries.values().forEach(this::remove);
    }
}
