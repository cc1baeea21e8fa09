package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Assigns calls to queues, so that all unanswered calls with a common key are in the same queue. Guarded by the lock of
 * the {@link CallExecutor}.
 */
final class CallQueues {

    /** The queue to which a key is assigned, and a reference count that keeps the assignment alive. */
    private static final class KeyUse {
        final CallQueue queue;
        int uses;

        KeyUse(CallQueue queue) {
            this.queue = queue;
        }
    }

    private final Map<Bytes, KeyUse> keysInUse = new ConcurrentHashMap<>();

    boolean isInUse(Bytes key) {
        return keysInUse.containsKey(key);
    }

    /** Merges the queues that serve any of the keys, and returns the result. Returns null if there is no such queue. */
    @Nullable
    CallQueue mergeQueuesOf(Collection<Bytes> keys) {
        CallQueue merged = null;
        for (Bytes key : keys) {
            KeyUse use = keysInUse.get(key);
            if (use != null) {
                merged = merged == null ? use.queue.current() : merged.mergeWith(use.queue.current());
            }
        }
        return merged;
    }

    /**
     * Assigns to the queue each of the keys that has no queue yet. All the given keys keep their queue until
     * {@link #release} is called.
     */
    void retain(Collection<Bytes> keys, CallQueue queue) {
        for (Bytes key : keys) {
            keysInUse.computeIfAbsent(key, any -> new KeyUse(queue)).uses++;
        }
    }

    void release(Collection<Bytes> keys) {
        for (Bytes key : keys) {
            keysInUse.computeIfPresent(key, (same, use) -> --use.uses == 0 ? null : use);
        }
    }
}
