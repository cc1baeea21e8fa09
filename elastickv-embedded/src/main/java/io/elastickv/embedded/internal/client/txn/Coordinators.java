package io.elastickv.embedded.internal.client.txn;

import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.TransactionId;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Begins the attempts of a node's transactions, and gives them their time. Thread-safe. */
public final class Coordinators {
    /** From the first prepare to the commit; others need not wait for that, they abort. */
    private static final long COMMIT_WINDOW_MILLIS = 60_000;

    private final LongSupplier wallMillis;

    /** How far a shard's time was seen to be ahead of this node's clock. */
    private final AtomicLong aheadMillis = new AtomicLong();

    public Coordinators(LongSupplier wallMillis) {
        this.wallMillis = wallMillis;
    }

    public long nowMillis() {
        return wallMillis.getAsLong();
    }

    /** @param beganMillis when the first attempt began: the older goes first */
    public Coordinator begin(Store store, long beganMillis, long deadlineNanos) {
        return new Coordinator(
                this, store, beganMillis, store.scheduler().randomId() << TransactionId.PART_BITS, deadlineNanos);
    }

    long commitDeadlineMillis() {
        return nowMillis() + aheadMillis.get() + COMMIT_WINDOW_MILLIS;
    }

    void sawShardTime(long millis) {
        aheadMillis.accumulateAndGet(millis - nowMillis(), Math::max);
    }
}
