package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the shard version at which a key was last removed. A transaction that reads a key twice and finds it absent
 * both times needs this information, because the key may have been created and removed in between. The reported version
 * is an upper bound: the last removal may have happened earlier, but never later.
 *
 * <p>Only a limited number of keys can be tracked individually, so this class tracks just the keys that transactions
 * have asked about. If it tracked every removed key, a mass deletion of unrelated keys would evict the keys that
 * transactions need.
 */
final class AbsentKeys {
    private static final int MAX_FOLLOWED = 2_048;
    private static final int MAX_KEPT_KEY_BYTES = 128;
    private static final int BUCKETS = 512;
    private static final int MAX_RANGES = 64;

    private record RemovedRange(int slot, KeyInterval keys, long version) {}

    private static final class Followed {
        final int slot;

        /** The key, or null if the key is too long to keep or several keys have the same hash. */
        byte @Nullable [] key;

        long since;

        /** The version at which exactly this key was last removed, or 0 if no such removal is known. */
        long removedAt;

        Followed(int slot, byte[] key, long since) {
            this.slot = slot;
            this.key = key.length <= MAX_KEPT_KEY_BYTES ? key : null;
            this.since = since;
        }
    }

    /** The keys that were asked for, by slot and hash. The least recently used key comes first. */
    private final Map<Long, Followed> followed = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * The version of the latest single-key removal in each hash bucket of keys. For a key that has no entry in
     * {@link #followed}, the bucket's version serves as an estimate of the key's last removal. The estimate may be too
     * late, because many keys share a bucket. Range deletes are recorded separately, in {@link #ranges}.
     */
    private final long[] lastRemoval = new long[BUCKETS];

    /** The latest range deletes, the oldest first. */
    private final Deque<RemovedRange> ranges = new ArrayDeque<>();

    /** Any key may have been removed up to this version. */
    private long floor;

    AbsentKeys(long version) {
        this.floor = version;
    }

    private static long hash(int slot, byte[] key) {
        return ((Arrays.hashCode(key) * 0x9E3779B9L) << Short.SIZE) | slot;
    }

    private static int bucket(long hash) {
        return (int) (hash >>> 39) & (BUCKETS - 1);
    }

    void removed(int slot, byte[] key, long version) {
        long hash = hash(slot, key);
        lastRemoval[bucket(hash)] = version;
        Followed known = followed.isEmpty() ? null : followed.get(hash);
        if (known != null) {
            known.since = version;
            known.removedAt = Arrays.equals(known.key, key) ? version : known.removedAt;
        }
    }

    void removed(int slot, KeyInterval keys, long version) {
        ranges.add(new RemovedRange(slot, keys, version));
        if (ranges.size() > MAX_RANGES) {
            floor = ranges.remove().version;
        }
        for (Followed known : followed.values()) {
            if (known.slot == slot && (known.key == null || keys.contains(known.key))) {
                known.since = version;
            }
        }
    }

    /**
     * Returns a version after which a key has certainly not been removed. Also starts to track the removals of this
     * key.
     */
    long absentSince(int slot, byte[] key) {
        long hash = hash(slot, key);
        Followed known = followed.computeIfAbsent(hash, absent -> new Followed(slot, key, estimate(slot, key)));
        if (known.key != null && !Arrays.equals(known.key, key)) {
            known.key = null;
            known.since = Math.max(known.since, estimate(slot, key));
        }
        if (followed.size() > MAX_FOLLOWED) {
            followed.remove(followed.keySet().iterator().next());
        }
        return known.since;
    }

    /** Returns whether it is certain that a key was removed after a version. */
    boolean wasRemovedAfter(int slot, byte[] key, long version) {
        Followed known = followed.get(hash(slot, key));
        return known != null && known.removedAt > version && Arrays.equals(known.key, key);
    }

    private long estimate(int slot, byte[] key) {
        long since = Math.max(floor, lastRemoval[bucket(hash(slot, key))]);
        for (RemovedRange range : ranges) {
            if (range.slot == slot && range.keys.contains(key)) {
                since = Math.max(since, range.version);
            }
        }
        return since;
    }
}
