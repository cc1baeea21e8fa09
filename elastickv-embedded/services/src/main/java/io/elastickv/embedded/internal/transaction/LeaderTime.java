package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import io.elastickv.api.Transaction;

/** Gives the built-in services the time of a shard's leader inside a transaction. */
public final class LeaderTime {

    private LeaderTime() {}

    /**
     * Returns the wall-clock time of the leader of a key's shard. The method reads the key, because the leader reports
     * its time in the answers to reads.
     *
     * @param transaction a transaction that a node has passed to a body or a function
     */
    public static long millis(Transaction transaction, Bytes key) {
        transaction.metadata(key);
        return ((DraftTransaction) transaction).leaderMillis(key);
    }
}
