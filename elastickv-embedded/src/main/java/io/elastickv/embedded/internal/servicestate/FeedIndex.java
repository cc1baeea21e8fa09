package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.command.KeySelector;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Finds the feeds that watch a key, either by the key itself or by one of its prefixes. */
final class FeedIndex {
    private final Map<ByteKey, Feed> byKey = new HashMap<>();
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
        Consumer<Feed> visit = feed -> {
            History history = feed.at(slot);
            if (history != null) {
                action.accept(history);
            }
        };
        Feed ofKey = byKey.isEmpty() ? null : byKey.get(new ByteKey(key));
        if (ofKey != null) {
            visit.accept(ofKey);
        }
        byPrefix.forEachOf(key, visit);
    }

    /** Removes the feeds that have no history. */
    void removeEmptyFeeds() {
        byKey.values().removeIf(feed -> feed.histories.isEmpty());
        byPrefix.values().removeIf(feed -> feed.histories.isEmpty());
    }
}
