package io.elastickv.embedded.internal.client;

import io.elastickv.embedded.internal.client.call.ShardCalls;
import io.elastickv.embedded.internal.command.query.KeyLockQuery;
import io.elastickv.embedded.internal.command.query.QueryResult;
import java.util.concurrent.CompletableFuture;

/** Sends requests about key locks to the leader of a shard. */
public final class KeyLockCalls {

    private KeyLockCalls() {}

    /** Sends a request. The caller must have checked that the third cluster version is active. */
    public static CompletableFuture<QueryResult.Locked> send(Store store, KeyLockQuery query) {
        return store.future(ShardCalls.query(query.slot(), query, QueryResult.Locked.class, result -> result));
    }
}
