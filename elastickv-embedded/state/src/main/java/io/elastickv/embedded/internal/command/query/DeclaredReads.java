package io.elastickv.embedded.internal.command.query;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The reads of a query. They determine which locks block the query, which data is loaded from disk in advance, and for
 * which commands a read under a lease waits. The defaults describe a query that names no keys, such as a scan.
 *
 * <p>The description consists of methods instead of a record, so that the read of one key allocates nothing.
 */
public interface DeclaredReads {

    /** Returns the key if this type of query reads exactly one key and nothing else, or else null. */
    default byte @Nullable [] onlyKey() {
        return null;
    }

    /** Returns the keys that the query reads by name. */
    default List<byte[]> keysRead() {
        byte[] key = onlyKey();
        return key == null ? List.of() : List.of(key);
    }

    /** Returns false if the query needs only the metadata of {@link #keysRead}. */
    default boolean needsValues() {
        return true;
    }

    /** Returns the range that the query reads within one slot, or null. */
    default RangeQuery.@Nullable InSlot rangeRead() {
        return null;
    }

    /** Returns the earlier reads that the query validates. */
    default List<TransactionQuery.Check> checks() {
        return List.of();
    }

    /** Returns whether the query tolerates the time of a lease, which may be ahead of the leader's clock. */
    default boolean allowsLease() {
        return false;
    }

    /** Returns whether a read under a lease must also wait for changes outside the declared keys, range and checks. */
    default boolean dependsOnWholeShard() {
        return !allowsLease();
    }
}
