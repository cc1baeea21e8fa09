package io.elastickv.embedded.internal.system;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Tells since which version a key has been absent, at the latest: so a transaction notices one that came and went
 * between two looks. Not replicated; it errs towards later versions, which costs a retry.
 */
public final class Removals {
    private static final int BUCKETS = 1024;

    private long @Nullable [] versions;

    public void removed(byte[] key, long version) {
        if (versions != null) {
            versions[bucketOf(key)] = version;
        }
    }

    /** Any key may have been removed. */
    public void forget() {
        versions = null;
    }

    public long absentSince(byte[] key, long presentVersion) {
        if (versions == null) {
            versions = new long[BUCKETS];
            Arrays.fill(versions, presentVersion);
        }
        return versions[bucketOf(key)];
    }

    private static int bucketOf(byte[] key) {
        return Math.floorMod(Arrays.hashCode(key), BUCKETS);
    }
}
