package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Tells since which version a key has been absent, at the latest: so a transaction notices one that came and went
 * between two looks. Kept from the first question on, and not replicated; it errs towards later versions, which costs a
 * retry.
 */
public final class Removals {
    private static final int REMEMBERED = 2_048;
    private static final int REMEMBERED_RANGES = 64;
    private static final long NOT_KEPT = -1;

    private record RemovedRange(KeyInterval keys, long version) {}

    /** The latest range deletes, the oldest first. */
    private final Deque<RemovedRange> ranges = new ArrayDeque<>();

    /** By the hash of the key, the oldest first. */
    private final Map<Integer, Long> versions = new LinkedHashMap<>();

    /** Nothing is known of the removals up to this version. */
    private long floor = NOT_KEPT;

    void removed(byte[] key, long version) {
        if (floor == NOT_KEPT) {
            return;
        }
        int hash = Arrays.hashCode(key);
        versions.remove(hash);
        versions.put(hash, version);
        if (versions.size() > REMEMBERED) {
            Iterator<Long> oldest = versions.values().iterator();
            floor = Math.max(floor, oldest.next());
            oldest.remove();
        }
    }

    /** Records that any key of a range may have been removed. */
    void removedRange(KeyInterval keys, long version) {
        if (floor == NOT_KEPT) {
            return;
        }
        ranges.add(new RemovedRange(keys, version));
        if (ranges.size() > REMEMBERED_RANGES) {
            floor = Math.max(floor, ranges.remove().version);
        }
    }

    /** Any key may have been removed. */
    void forget() {
        versions.clear();
        ranges.clear();
        floor = NOT_KEPT;
    }

    public long absentSince(byte[] key, long presentVersion) {
        if (floor == NOT_KEPT) {
            floor = presentVersion;
        }
        long since = Math.max(floor, versions.getOrDefault(Arrays.hashCode(key), floor));
        for (RemovedRange range : ranges) {
            if (range.keys.contains(key)) {
                since = Math.max(since, range.version);
            }
        }
        return since;
    }
}
