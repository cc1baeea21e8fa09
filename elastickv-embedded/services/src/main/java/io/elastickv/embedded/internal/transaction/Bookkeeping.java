package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyRange;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.CallbackBatcher;
import io.elastickv.embedded.internal.client.StoreRange;

/**
 * Lets the built-in services maintain their own entries inside a transaction that a node has passed to a body or a
 * function.
 */
public final class Bookkeeping {

    private Bookkeeping() {}

    /**
     * Runs reads and writes that do not count toward the limits of the transaction. A service can thus add a few small
     * entries to an operation without breaking the transactions that came close to the limits before.
     */
    public static void uncounted(Transaction transaction, Runnable accesses) {
        ((DraftTransaction) transaction).uncounted(accesses);
    }

    /**
     * Counts the keys of a range within one partition, including the effect of the uncommitted writes. The commit does
     * not validate the count. The caller must therefore have read a key that every insertion into the range changes.
     * The count is then an upper bound at the time of the commit.
     */
    public static long count(Transaction transaction, KeyRange<?, ?> range) {
        long growth = ((DraftTransaction) transaction)
                .uncommittedGrowth(StoreRange.inOnePartition(range).keys());
        CallbackBatcher.beforeBlocking();
        return range.count() + growth;
    }

    /** Applies the policies of maps also where the transaction names an entry by its key in the store. */
    public static void applyPolicies(Transaction transaction, TransactionalMap.Finder maps) {
        ((DraftTransaction) transaction).maps.findWith(maps);
    }

    /** Writes a key with exactly the given expiry, even after {@link #applyPolicies}. */
    public static void putRaw(Transaction transaction, Bytes key, Bytes value, Expiry expiry) {
        ((DraftTransaction) transaction).putRaw(key, value, expiry);
    }

    /** Returns the time by which the transaction must have ended, for requests that bypass the transaction. */
    public static long deadlineNanos(Transaction transaction) {
        return ((DraftTransaction) transaction).deadlineNanos();
    }

    /**
     * Returns the wall-clock time of the leader of a key's shard. The method reads the key, because the leader reports
     * its time in the answers to reads.
     */
    public static long leaderMillis(Transaction transaction, Bytes key) {
        transaction.metadata(key);
        return ((DraftTransaction) transaction).leaderMillis(key);
    }
}
