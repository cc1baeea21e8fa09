package io.elastickv.jcache.internal.hibernate;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Transaction;
import org.jspecify.annotations.Nullable;

/** The encoded entries of a cache, which {@code Cache.unwrap} returns. Implementations are thread-safe. */
public interface RegionStorage {
    /** Decides whether a put takes place. The condition may be evaluated several times. */
    interface PutCondition {
        boolean holds(Transaction transaction, @Nullable Bytes currentValue);
    }

    ElastickvNode node();

    DistributedMap<Bytes, Bytes> map();

    /** Lets nodes that are short of memory evict the entries, whatever the cache's settings say. */
    void alwaysGiveWay();

    Bytes encodeKey(Object key);

    Bytes encodeValue(Object value);

    Object decodeValue(Bytes value);

    /** Returns a value. The read counts for the statistics, the expiry and the eviction. */
    @Nullable
    Bytes read(Bytes key);

    /** Returns a value without counting the read. */
    @Nullable
    Bytes peek(Bytes key);

    /** Stores a value if the condition holds and the nodes have room. Returns whether the condition held. */
    boolean putIf(Bytes key, Bytes value, PutCondition condition);

    /** Stores a value that never expires. */
    void putPermanently(Transaction transaction, Bytes key, Bytes value);
}
