package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/** The entries that a range deletion will subtract from the counters of a slot and of its key groups. */
record RangeTally(KeyInterval interval, Counts counts, Map<ByteKey, Long> groups) {
    /** Ranges of up to this many keys are deleted key by key, because range deletions slow down reads. */
    static final int SMALL_KEYS = 32;

    RangeTally(KeyInterval interval) {
        this(interval, new Counts(), new HashMap<>());
    }

    void add(byte[] key, EntryInfo entry) {
        counts.add(key, entry, 1);
        ByteKey group = KeyGroups.of(key);
        if (group != null) {
            groups.merge(group, 1L, Long::sum);
        }
    }

    /** Adds entries that all belong to the same key group, or all to none. */
    void add(Segments.Part part) {
        counts.add(part.counts(), 1);
        ByteKey group = KeyGroups.of(part.keys().from());
        if (group != null && part.counts().keys > 0) {
            groups.merge(group, part.counts().keys, Long::sum);
        }
    }

    /** Returns whether all keys of an interval start with a prefix. */
    static boolean isWithin(KeyInterval keys, byte[] prefix) {
        return areEqual(keys, keys.intersect(KeyInterval.withPrefix(prefix)));
    }

    static boolean areEqual(KeyInterval one, KeyInterval other) {
        return Arrays.equals(one.from(), other.from()) && Arrays.equals(one.to(), other.to());
    }
}
