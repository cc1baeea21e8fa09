package io.elastickv.embedded.internal.servicestate;

import io.elastickv.api.internal.HiddenKeys;
import io.elastickv.embedded.internal.command.KeySelector;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Finds the feeds that watch a key, either by the key itself or by one of its prefixes. */
final class FeedIndex {
    private final Map<ByteKey, Feed> byKey = new ConcurrentHashMap<>();
    private final PrefixIndex<Feed> byPrefix = new PrefixIndex<>();

    boolean isEmpty() {
        return byKey.isEmpty() && byPrefix.values().isEmpty();
    }

    void put(KeySelector keys, Feed feed) {
        if (keys.exact()) {
            byKey.put(new ByteKey(keys.bytes()), feed);
        } else {
            byPrefix.put(keys.bytes(), feed);
        }
    }

    @Nullable
    Feed get(KeySelector keys) {
        return keys.exact() ? byKey.get(new ByteKey(keys.bytes())) : byPrefix.get(keys.bytes());
    }

    /** Passes each history that records the changes of a key to {@code action}, in a deterministic order. */
    void forEachHistoryOf(int slot, byte[] key, Consumer<History> action) {
        forEachFeedOf(key, feed -> {
            History history = feed.at(slot);
            if (history != null) {
                action.accept(history);
            }
        });
    }

    /** Returns whether a feed watches a key. Unlike the other methods, this method may be called from any thread. */
    boolean selects(byte[] key) {
        List<Feed> found = new ArrayList<>(0);
        forEachFeedOf(key, found::add);
        return !found.isEmpty();
    }

    private void forEachFeedOf(byte[] key, Consumer<Feed> action) {
        Feed ofKey = byKey.isEmpty() ? null : byKey.get(new ByteKey(key));
        if (ofKey != null) {
            action.accept(ofKey);
        }
        // A hidden key is reported only to the watches whose prefix includes the key's space.
        byPrefix.forEachOf(key, HiddenKeys.isHidden(key) ? ReservedKeys.SYSTEM_PREFIX_BYTES : 0, action);
    }

    /** Removes the feeds that have no history. */
    void removeEmptyFeeds() {
        byKey.values().removeIf(feed -> feed.histories.isEmpty());
        byPrefix.values().removeIf(feed -> feed.histories.isEmpty());
    }
}
