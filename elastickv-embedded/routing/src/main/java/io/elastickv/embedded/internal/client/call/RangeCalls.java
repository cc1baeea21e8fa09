package io.elastickv.embedded.internal.client.call;

import io.elastickv.api.ReadConsistency;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.shared.ClusterFeature;

/** Sends the commands and queries on key ranges, once the cluster version allows them. */
public final class RangeCalls {

    private RangeCalls() {}

    public static <R extends QueryResult> Call<R> read(RangeQuery query, Class<R> type) {
        return ShardCalls.since(
                ClusterFeature.RANGES,
                ShardCalls.query(query.slot(), query, ReadConsistency.linearizable(), type, result -> result));
    }

    public static Call<Long> delete(int slot, KeyBounds keys) {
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
