package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The keys on which several transactions of this node have recently had conflicts. A transaction that writes such a key
 * waits for a lock at once, because its optimistic attempts would probably be wasted. Only speed depends on this class.
 * Thread-safe.
 */
final class ContendedKeys {

    private static final long MEMORY_NANOS = 1_000_000_000L;
    private static final int MAX_KEYS = 4_096;

    /** @param series identifies the series of attempts that had the conflict */
    private record Conflict(long series, long untilNanos, boolean contended) {}

    /**
     * The latest conflict of each key, with the oldest conflict first. To save memory, the map stores a key's hash code
     * instead of the key.
     */
    private final Map<Integer, Conflict> conflicts = new LinkedHashMap<>();

    /**
     * Records that an attempt has failed with a conflict on the keys. {@code series} identifies the transaction or call
     * queue that made the attempt.
     *
     * <p>This method marks a key as contended only after two different transactions or call queues have had conflicts
     * on the key. Repeated conflicts of a single transaction are not enough.
     */
    synchronized void conflicted(Collection<Bytes> keys, long series, long nowNanos) {
        removeOld(nowNanos);
        for (Bytes key : keys) {
            Conflict before = conflicts.get(key.hashCode());
            put(key, series, before != null && (before.contended || before.series != series), nowNanos);
        }
    }

    /** Records that an attempt had to wait for its locks, which shows that the keys are still contended. */
    synchronized void waited(Collection<Bytes> keys, long series, long nowNanos) {
        keys.forEach(key -> put(key, series, true, nowNanos));
    }

    private void put(Bytes key, long series, boolean contended, long nowNanos) {
        conflicts.remove(key.hashCode());
        conflicts.put(key.hashCode(), new Conflict(series, nowNanos + MEMORY_NANOS, contended));
        removeOld(nowNanos);
    }

    synchronized boolean containsAny(Collection<Bytes> keys, long nowNanos) {
        removeOld(nowNanos);
        return !conflicts.isEmpty()
                && keys.stream()
                        .map(key -> conflicts.get(key.hashCode()))
                        .anyMatch(last -> last != null && last.contended);
    }

    private void removeOld(long nowNanos) {
        Iterator<Conflict> oldest = conflicts.values().iterator();
        while (oldest.hasNext() && (oldest.next().untilNanos - nowNanos <= 0 || conflicts.size() > MAX_KEYS)) {
            oldest.remove();
        }
    }
}
