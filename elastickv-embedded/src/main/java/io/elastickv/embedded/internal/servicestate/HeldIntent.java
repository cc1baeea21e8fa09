package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.Footprint.Access;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The writes that a transaction has prepared in one slot (an intent), together with the locks that they hold. */
final class HeldIntent {
    final Intent intent;
    final Footprint locks;

    /** The version of the command that prepared the intent, which becomes the version of the intent's system entry. */
    final long version;

    /** Whether the intent has been written to the store. Only the apply thread uses this field. */
    boolean stored;

    /**
     * The key locks in key order. Only a request for a key range needs this map, so the first such request builds it.
     */
    private volatile @Nullable NavigableMap<byte[], Access> sortedKeys;

    HeldIntent(Intent intent, long version, boolean stored) {
        this.intent = intent;
        this.locks = intent.footprint();
        this.version = version;
        this.stored = stored;
    }

    /** Returns the intent's locks on individual keys within a range. May be called from any thread. */
    Stream<Access> keyLocksIn(KeyInterval range) {
        NavigableMap<byte[], Access> sorted = sortedKeys;
        if (sorted == null) {
            sorted = new TreeMap<>(KeyInterval.order(false));
            for (Map.Entry<ByteKey, Access> lock : locks.keys().entrySet()) {
                sorted.put(lock.getKey().bytes, lock.getValue());
            }
            sortedKeys = sorted;
        }
        return sorted.tailMap(range.from(), true).entrySet().stream()
                .takeWhile(lock -> range.contains(lock.getKey()))
                .map(Map.Entry::getValue);
    }
}
