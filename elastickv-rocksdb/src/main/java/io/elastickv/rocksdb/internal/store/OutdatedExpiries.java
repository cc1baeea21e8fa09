package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.command.field.StoredValue;

/**
 * Says which large values of a slot may be stored with an outdated expiry time. Reading such a value needs a second
 * row, which has the current time. Checkpoints store the ordinal.
 */
enum OutdatedExpiries {
    NONE,

    /** Only the values that were written with an expiry time. */
    OF_EXPIRING_VALUES,

    OF_ANY_VALUE;

    /** Returns the state after a large value's expiry time, which may be 0, has been replaced. */
    OutdatedExpiries afterChangeOf(long oldMillis) {
        return oldMillis == 0 || this == OF_ANY_VALUE ? OF_ANY_VALUE : OF_EXPIRING_VALUES;
    }

    boolean mayInclude(StoredValue stored) {
        return Rows.isLarge(stored.value().length)
                && (this == OF_ANY_VALUE || (this == OF_EXPIRING_VALUES && stored.expiresAtMillis() != 0));
    }
}
