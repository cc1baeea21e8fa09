package io.elastickv.embedded.internal.map;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.RangeSource;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and deletes key ranges of a map. The keys of such a range are spread over all shards.
 *
 * <p>Each request names a range of slots instead of a shard. The response says up to which slot the shard has answered,
 * and the remaining slots are requested next. An operation therefore misses no slot, even if shards split or merge
 * while the operation runs.
 */
final class MapRangeSource implements RangeSource {

    private static final int DELETE_KEYS = 1_000;
    private static final int DELETE_BYTES = 1 << 20;

    @Override
    public Reader open(KeyInterval keys, boolean reverse) {
        return new MergingReader(keys, reverse);
    }

    @Override
    public CompletableFuture<Long> count(Store store, KeyInterval keys) {
        return Futures.all(store.shards().byOwner(0, KeySlot.COUNT - 1).stream()
                        .map(slots -> count(store, keys, slots.first(), slots.last())))
                .thenApply(counts -> counts.stream().mapToLong(Long::longValue).sum());
    }

    private static CompletableFuture<Long> count(Store store, KeyInterval keys, int firstSlot, int lastSlot) {
        return store.readRange(
                        new RangeQuery.MapCount(firstSlot, lastSlot, KeyRanges.bounds(keys)), QueryResult.Counted.class)
                .thenCompose(counted -> counted.last() == lastSlot
                        ? CompletableFuture.completedFuture(counted.count())
                        : count(store, keys, counted.last() + 1, lastSlot).thenApply(rest -> counted.count() + rest));
    }

    @Override
    public CompletableFuture<Long> delete(Store store, KeyInterval keys) {
        Deletion deletion = new Deletion(store, keys);
        return deletion.from(new SlotRange(0, KeySlot.COUNT - 1), keys).exceptionallyCompose(deletion::failed);
    }

    /** Lists and deletes the keys page by page, in one shard after another. */
    private static final class Deletion {
        private final Store store;
        private final KeyInterval keys;
        private long deleted;
        private boolean begun;

        Deletion(Store store, KeyInterval keys) {
            this.store = store;
            this.keys = keys;
        }

        /**
         * Continues to delete a key range, shard by shard. In {@code slots}, the deletion may already have begun, so
         * this method deletes only the remaining keys, {@code rest}. In all higher slots, this method deletes the whole
         * key range.
         */
        CompletableFuture<Long> from(SlotRange slots, KeyInterval rest) {
            RangeQuery query = new RangeQuery.MapPage(
                    slots.first(), slots.last(), KeyRanges.bounds(rest), false, DELETE_KEYS, DELETE_BYTES, false);
            return store.readRange(query, RangePage.class)
                    .thenCompose(page -> deleteAll(page).thenCompose(count -> {
                        deleted += count;
                        byte[] resumeKey = page.resumeKey();
                        if (resumeKey != null) {
                            return from(new SlotRange(slots.first(), page.lastSlot()), rest.after(resumeKey));
                        }
                        return page.lastSlot() == KeySlot.COUNT - 1
                                ? CompletableFuture.completedFuture(deleted)
                                : from(new SlotRange(page.lastSlot() + 1, KeySlot.COUNT - 1), keys);
                    }));
        }

        private CompletableFuture<Long> deleteAll(RangePage page) {
            List<Bytes> found = page.items().stream()
                    .map(item -> UnsafeBytes.wrap(item.key()))
                    .toList();
            if (found.isEmpty()) {
                return CompletableFuture.completedFuture(0L);
            }
            begun = true;
            return store.async().deleteAll(found);
        }

        CompletableFuture<Long> failed(Throwable failure) {
            Throwable cause = Futures.cause(failure);
            return CompletableFuture.failedFuture(
                    begun
                            ? new OutcomeUnknownException(
                                    "Only some entries of the range may have been deleted. Repeat the operation to"
                                            + " delete the rest. Cause: " + cause.getMessage(),
                                    cause)
                            : cause);
        }
    }
}
