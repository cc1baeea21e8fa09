package io.elastickv.embedded.internal.queue;

import io.elastickv.api.Bytes;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.queue.state.QueueKeys;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the messages that belong to receipts. A message never changes, so a copy on the local replica is valid even if
 * that replica is behind. Only the messages that the local replica lacks are requested from the leader.
 */
final class MessageReader {

    private MessageReader() {}

    /**
     * Returns the messages by ID, and omits the messages that have been deleted.
     *
     * @param leasedUntilNanos the earliest time at which the visibility timeout of these messages can end. After that
     *     time, another consumer may have received and acknowledged a message, so the local copies are ignored and the
     *     messages are read from the leader.
     */
    static CompletableFuture<Map<Long, Bytes>> read(
            Store store, QueueKeys keys, List<Long> ids, long leasedUntilNanos) {
        long deadlineNanos = store.deadlineNanos();
        return read(store, keys, ids, ReadConsistency.local())
                .exceptionally(failure -> new HashMap<>())
                .thenCompose(local -> {
                    if (store.nanoTime() - leasedUntilNanos >= 0) {
                        local.clear();
                    }
                    List<Long> missing =
                            ids.stream().filter(id -> !local.containsKey(id)).toList();
                    return read(store.until(deadlineNanos), keys, missing, ReadConsistency.linearizable())
                            .thenApply(remote -> {
                                local.putAll(remote);
                                return local;
                            });
                });
    }

    static CompletableFuture<Map<Long, Bytes>> read(
            Store store, QueueKeys keys, List<Long> ids, ReadConsistency consistency) {
        if (ids.isEmpty()) {
            return CompletableFuture.completedFuture(new HashMap<>());
        }
        List<byte[]> storeKeys =
                ids.stream().map(id -> UnsafeBytes.array(keys.message(id))).toList();
        return store.readKeys(keys.slot, storeKeys, consistency).thenApply(found -> {
            Map<Long, Bytes> messages = new HashMap<>();
            for (int i = 0; i < ids.size(); i++) {
                StoredValue value = found.values().get(i);
                if (value != null) {
                    messages.put(ids.get(i), UnsafeBytes.wrap(value.value()));
                }
            }
            return messages;
        });
    }
}
