package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.common.Futures;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Lets the transactions of this node that keep meeting on keys run one after the other, instead of spoiling each
 * other's attempts. Nothing but speed depends on it. Thread-safe.
 */
final class KeyTurns {
    /** The end of the last turn that was taken on each key. */
    private final Map<Bytes, CompletableFuture<Boolean>> last = new HashMap<>();

    /**
     * Takes a turn on all keys at once, so that there is no deadlock.
     *
     * @param end completed by the caller
     * @return completes when the turns before have ended
     */
    synchronized CompletableFuture<List<Boolean>> take(Set<Bytes> keys, CompletableFuture<Boolean> end) {
        CompletableFuture<List<Boolean>> before =
                Futures.all(keys.stream().flatMap(key -> Stream.ofNullable(last.put(key, end))));
        Futures.ignore(end.thenRun(() -> forget(keys, end)), "releasing a transaction's place in the key queues");
        return before;
    }

    private synchronized void forget(Set<Bytes> keys, CompletableFuture<Boolean> end) {
        keys.forEach(key -> last.remove(key, end));
    }
}
