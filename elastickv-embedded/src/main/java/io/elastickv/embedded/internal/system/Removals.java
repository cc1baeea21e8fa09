package io.elastickv.embedded.internal.system;

import java.util.Arrays;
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
    private static final long NOT_KEPT = -1;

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
            floor = oldest.next();
            oldest.remove();
        }
    }

    /** Any key may have been removed. */
    void forget() {
        versions.clear();
        floor = NOT_KEPT;
    }

    public long absentSince(byte[] key, long presentVersion) {
        if (floor == NOT_KEPT) {
            floor = presentVersion;
        }
        return versions.getOrDefault(Arrays.hashCode(key), floor);
    }
}
