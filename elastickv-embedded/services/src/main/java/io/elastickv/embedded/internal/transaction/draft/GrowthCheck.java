package io.elastickv.embedded.internal.transaction.draft;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.collection.Head;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Growth;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Decides whether the writes of a draft may be committed although a node is full (ADR 0072).
 *
 * <p>The writes are accepted if they make the data of no full node grow. The writes may also move data to a full node
 * from other nodes, provided that the data as a whole does not grow and that the full node's reserve has room.
 */
public final class GrowthCheck {

    public enum Verdict {
        /** No full node stores a key that the draft puts, so the draft was not examined. */
        NOT_NEEDED,
        ACCEPTED,
        GROWS,
        /** Reading the sizes of the keys has revealed a conflict. */
        CONFLICT
    }

    private GrowthCheck() {}

    /** Examines a draft. If the verdict depends on the size of a key, the commit will validate that key. */
    public static CompletableFuture<Verdict> of(Draft draft, Store store) {
        if (draft.allowedOnFullNode) {
            return completedFuture(Verdict.ACCEPTED);
        }
        if (store.fullNodes().isEmpty()) {
            return completedFuture(Verdict.NOT_NEEDED);
        }
        List<Bytes> keys = draft.writtenKeys().stream()
                .filter(key -> Growth.counts(UnsafeBytes.array(key)))
                .toList();
        if (keys.stream().noneMatch(key -> writeOf(draft, key).value() != null && isOnFullNode(store, key))) {
            return completedFuture(Verdict.NOT_NEEDED);
        }
        List<Bytes> unknown =
                keys.stream().filter(key -> !draft.reads.contains(key, false)).toList();
        return (unknown.isEmpty() ? completedFuture(true) : draft.reads.read(store, unknown, 0))
                .thenCompose(consistent -> consistent ? decide(draft, store, keys) : completedFuture(Verdict.CONFLICT));
    }

    private static boolean isOnFullNode(Store store, Bytes key) {
        return !store.shards().fullReplicasOf(KeySlot.of(key)).isEmpty();
    }

    private static Draft.Write writeOf(Draft draft, Bytes key) {
        return Objects.requireNonNull(draft.latestWrite(key));
    }

    private static CompletableFuture<Verdict> decide(Draft draft, Store store, List<Bytes> keys) {
        Map<String, Long> byFullNode = new HashMap<>();
        List<Bytes> shrinking = new ArrayList<>();
        long total = 0;
        boolean anyGrows = false;
        boolean mayUseReserve = draft.mayUseReserve;
        for (Bytes key : keys) {
            long growth = growthOf(draft, key);
            store.shards().fullReplicasOf(KeySlot.of(key)).forEach(node -> byFullNode.merge(node, growth, Long::sum));
            if (growth < 0) {
                shrinking.add(key);
            }
            total += growth;
            anyGrows |= growth > 0;
            mayUseReserve |= dropsPages(draft, key);
        }
        byFullNode.values().removeIf(growth -> growth <= 0);
        if (total > 0 && !mayUseReserve && !byFullNode.isEmpty()) {
            return completedFuture(Verdict.GROWS);
        }
        if (anyGrows) {
            draft.readKeys.addAll(shrinking);
        }
        return Futures.all(byFullNode.entrySet().stream()
                        .map(node -> store.fullNodes().takeReserve(node.getKey(), node.getValue(), store.nanoTime())))
                .thenApply(taken -> taken.contains(false) ? Verdict.GROWS : Verdict.ACCEPTED);
    }

    private static long growthOf(Draft draft, Bytes key) {
        Draft.Write write = writeOf(draft, key);
        if (write.keepsStoredValue()) {
            return 0;
        }
        Bytes value = write.value();
        return Growth.of(
                key.length(),
                draft.reads.value(key) == null ? Growth.ABSENT : draft.reads.valueLength(key),
                value == null ? Growth.ABSENT : value.length());
    }

    /**
     * Returns whether the draft deletes a collection with pages. The size of the pages is unknown, and their memory is
     * released only later, so the reserve must cover the draft's other writes in the meantime.
     */
    private static boolean dropsPages(Draft draft, Bytes key) {
        Draft.Write write = writeOf(draft, key);
        StoredValue stored = draft.reads.fetchedEntry(key);
        long id = stored == null || write.keepsStoredValue() ? 0 : Head.idOf(key, UnsafeBytes.wrap(stored.value()));
        Bytes value = write.value();
        return id != 0 && (value == null || Head.idOf(key, value) != id);
    }
}
