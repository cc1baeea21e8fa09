package io.elastickv.embedded.internal.client;

import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.client.call.Call;
import io.elastickv.embedded.internal.client.call.ShardCalls;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Reads and deletes ranges in one slot. Each operation and each chunk is one linearizable request. */
public record PartitionSource(int slot) implements RangeSource {

    @Override
    public Reader open(KeyInterval keys, boolean reverse) {
        return new Reader() {
            private KeyInterval rest = keys;

            @Override
            public CompletableFuture<Chunk> next(Store store, int wanted) {
                int limit = Math.min(wanted, RangeQuery.Page.MAX_ENTRIES);
                return store.readRange(
                                new RangeQuery.Page(slot, KeyRanges.bounds(rest), reverse, limit), RangePage.class)
                        .thenApply(page -> {
                            byte[] resumeKey = page.resumeKey();
                            if (resumeKey != null) {
                                rest = rest.beyond(resumeKey, reverse);
                            }
                            return chunkOf(page);
                        });
            }
        };
    }

    private static Chunk chunkOf(RangePage page) {
        return new Chunk(
                page.items().stream()
                        .map(item -> Map.entry(
                                UnsafeBytes.wrap(item.key()),
                                ApiMapping.toApiValue(Objects.requireNonNull(item.value()))))
                        .toList(),
                page.resumeKey());
    }

    @Override
    public CompletableFuture<Long> count(Store store, KeyInterval keys) {
        return store.readRange(new RangeQuery.Count(slot, KeyRanges.bounds(keys)), QueryResult.Count.class)
                .thenApply(QueryResult.Count::count);
    }

    @Override
    public CompletableFuture<Long> delete(Store store, KeyInterval keys) {
        RangeCommand.Delete command = new RangeCommand.Delete(slot, KeyRanges.bounds(keys));
        Call<Long> call = ShardCalls.command(
                slot, command, command.keys().from().length, CommandResult.Count.class, CommandResult.Count::count);
        return store.future(ShardCalls.since(ClusterFeature.RANGES, call));
    }
}
