package io.elastickv.embedded.internal.client;

import io.elastickv.api.ReadConsistency;
import io.elastickv.api.internal.ClusterFeature;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.KeyBounds;
import io.elastickv.embedded.internal.command.QueryResult;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.RangeQuery;

/** Sends the commands and queries on key ranges, once the cluster version allows them. */
final class RangeCalls {

    private RangeCalls() {}

    static <R extends QueryResult> Call<R> read(RangeQuery query, Class<R> type) {
        return ShardCalls.since(
                ClusterFeature.RANGES,
                ShardCalls.query(query.slot(), query, ReadConsistency.linearizable(), type, result -> result));
    }

    static Call<Long> delete(int slot, KeyBounds keys) {
        return ShardCalls.since(
                ClusterFeature.RANGES,
                ShardCalls.command(
                        slot,
                        new RangeCommand.Delete(slot, keys),
                        keys.from().length,
                        CommandResult.Count.class,
                        CommandResult.Count::count));
    }
}
