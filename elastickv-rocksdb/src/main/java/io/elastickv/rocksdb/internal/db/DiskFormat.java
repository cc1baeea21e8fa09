package io.elastickv.rocksdb.internal.db;

import java.util.function.BooleanSupplier;

/**
 * Chooses the format of a node's databases. The node keeps the first format for as long as it may be downgraded to a
 * release that cannot read the second format. Thread-safe.
 */
public final class DiskFormat {
    public static final int FIRST = 1;

    /** Adds the segments of large slots, the order rows, and expiry times that only an entry's small row has. */
    public static final int SECOND = 2;

    private volatile BooleanSupplier secondAllowed = () -> true;

    /** Uses the second format once a condition holds. The condition must stay true from then on. */
    public void useSecondWhen(BooleanSupplier condition) {
        secondAllowed = condition;
    }

    public boolean isSecond() {
        return secondAllowed.getAsBoolean();
    }
}
