package io.elastickv.embedded.internal.watch.state;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.SlotKeyIndex;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Finds the feeds that watch a key, a range or a space, without examining the other feeds. */
final class FeedIndex {
    private final Map<ByteKey, Feed> byKey = new ConcurrentHashMap<>();
    private final PrefixIndex<Feed> byPrefix = new PrefixIndex<>();

    /** Has the same contents as {@link #byKey}, which other threads can read as well. */
    private final SlotKeyIndex<Feed> bySortedKey = new SlotKeyIndex<>(KeyInterval.order(false));

    private final Map<Byte, Set<Feed>> bySpace = new HashMap<>();

    boolean isEmpty() {
        return byKey.isEmpty() && byPrefix.values().isEmpty();
    }

    void put(Feed feed) {
        byte[] bytes = feed.keys.bytes();
        if (feed.keys.exact()) {
            byKey.put(new ByteKey(bytes), feed);
            bySortedKey.put(KeySlot.of(bytes), bytes, feed);
        } else {
            byPrefix.put(bytes, feed);
        }
        inSpace(ReservedKeys.spaceOfPrefix(bytes)).add(feed);
    }

    void remove(Feed feed) {
        byte[] bytes = feed.keys.bytes();
        if (feed.keys.exact()) {
            byKey.remove(new ByteKey(bytes));
            bySortedKey.remove(KeySlot.of(bytes), bytes);
        } else {
            byPrefix.remove(bytes);
        }
        inSpace(ReservedKeys.spaceOfPrefix(bytes)).remove(feed);
    }

    /** Returns the feeds that watch keys of a space. */
    Set<Feed> inSpace(byte space) {
        return bySpace.computeIfAbsent(space, any -> new LinkedHashSet<>());
    }

    /** Passes each feed that selects a key in a range of one slot to {@code action}. */
    void forEachOverlapping(int slot, KeyInterval keys, Consumer<Feed> action) {
        bySortedKey.within(slot, keys).forEach(action);
        byPrefix.forEachOverlapping(keys, action);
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
}
