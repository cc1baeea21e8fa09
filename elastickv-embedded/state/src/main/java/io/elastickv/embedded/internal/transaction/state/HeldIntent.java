package io.elastickv.embedded.internal.transaction.state;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.servicestate.Footprint.Access;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The writes that a transaction has prepared in one slot (an intent), together with the locks that they hold. Any
 * thread may ask about the locks.
 */
final class HeldIntent {
    final Intent intent;

    /** The version of the command that prepared the intent, which becomes the version of the intent's system entry. */
    final long version;

    /** Whether the intent has been written to the store. Only the apply thread uses this field. */
    boolean stored;

    /**
     * The locked key if the intent consists of a single write, and otherwise null. Such intents are by far the most
     * common ones in a large transaction, so they do without a map of their locks.
     */
    private final byte @Nullable [] onlyKey;

    /** The locks of an intent that has no {@link #onlyKey}. */
    private final Footprint locks;

    /**
     * The key locks in key order. Only a request for a key range needs this map, so the first such request builds it.
     */
    private volatile @Nullable NavigableMap<byte[], Access> sortedKeys;

    HeldIntent(Intent intent, long version, boolean stored) {
        this.intent = intent;
        this.version = version;
        this.stored = stored;
        List<Command.Step> steps = intent.batch().steps();
        boolean singleWrite =
                intent.batch().requirements().isEmpty() && steps.size() == 1 && !(steps.get(0) instanceof Command.Get);
        this.onlyKey = singleWrite ? steps.get(0).key() : null;
        this.locks = singleWrite ? Footprint.NONE : intent.footprint();
    }

    /** Returns the intent's lock on an individual key, or null if there is none. Range locks are not considered. */
    @Nullable
    Access lockOn(ByteKey key) {
        if (onlyKey != null) {
            return Arrays.equals(onlyKey, key.bytes) ? Access.EXCLUSIVE : null;
        }
        return locks.keys().get(key);
    }

    /** Returns the individual keys on which the intent holds a lock. */
    Set<ByteKey> lockedKeys() {
        return onlyKey != null ? Set.of(new ByteKey(onlyKey)) : locks.keys().keySet();
    }

    boolean hasRangeLocks() {
        return !locks.ranges().isEmpty();
    }

    /** Passes each key on which the intent holds an exclusive lock to the action. */
    void forEachWriteLock(Consumer<byte[]> action) {
        if (onlyKey != null) {
            action.accept(onlyKey);
            return;
        }
        locks.keys().forEach((key, access) -> {
            if (access.exclusive()) {
                action.accept(key.bytes);
            }
        });
    }

    /**
     * Returns whether one of the intent's locks blocks a request for a key of the intent's slot.
     *
     * @param changes whether the request changes the key, in which case shared locks block the request too
     */
    boolean blocks(ByteKey key, boolean changes, long nowMillis) {
        Access lock = lockOn(key);
        if (lock != null && blocks(lock, changes, nowMillis)) {
            return true;
        }
        for (Footprint.Range range : locks.ranges()) {
            if (blocks(range.access(), changes, nowMillis) && range.keys().contains(key.bytes)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether one of the intent's locks blocks a request for a range of the intent's slot. */
    boolean blocks(Footprint.Range request, long nowMillis) {
        boolean changes = request.access().exclusive();
        return keyLocksIn(request.keys()).anyMatch(lock -> blocks(lock, changes, nowMillis))
                || locks.ranges().stream()
                        .anyMatch(range -> blocks(range.access(), changes, nowMillis) && range.overlaps(request));
    }

    private static boolean blocks(Access lock, boolean changes, long nowMillis) {
        return changes || lock.blocksReaders(nowMillis);
    }

    /** Returns the intent's locks on individual keys within a range. */
    private Stream<Access> keyLocksIn(KeyInterval range) {
        if (onlyKey != null) {
            return range.contains(onlyKey) ? Stream.of(Access.EXCLUSIVE) : Stream.empty();
        }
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
