package io.elastickv.embedded.internal.routing;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads from this node's replicas on the calling thread, if their leases permit (ADR 0088). No method waits for a
 * message or a disk. After a null result, the caller must send an ordinary request. Thread-safe.
 */
public final class LeasedReads {
    private static final int MAX_SNAPSHOT_KEYS = 256;

    private record Read(ShardEndpoint replica, long index, Query.Get query) {}

    private final Router router;

    LeasedReads(Router router) {
        this.router = router;
    }

    /** Returns the linearizable value of a key, or null. */
    public QueryResult.@Nullable Value get(byte[] key) {
        return (QueryResult.Value) query(replicaOf(key), new Query.Get(key));
    }

    /** Returns a key's remaining time to live, or zero if the key has none or the read needs a request. */
    public Duration timeToLive(Bytes key) {
        byte[] array = UnsafeBytes.array(key);
        return query(replicaOf(array), new Query.Describe(array)) instanceof QueryResult.Described found
                ? Duration.ofMillis(found.timeToLiveMillis())
                : Duration.ZERO;
    }

    /**
     * Returns the values that keys of any shards had at one moment, or null. Gives up if the values exceed
     * {@code maxBytes}.
     */
    public @Nullable List<@Nullable StoredValue> snapshot(List<byte[]> keys, long maxBytes) {
        if (keys.size() > MAX_SNAPSHOT_KEYS) {
            return null;
        }
        List<Read> reads = new ArrayList<>();
        List<@Nullable StoredValue> values = new ArrayList<>();
        long bytes = 0;
        for (byte[] key : keys) {
            ShardEndpoint replica = replicaOf(key);
            if (replica == null) {
                return null;
            }
            Read read = new Read(replica, replica.stateMachine().appliedIndex(), new Query.Get(key));
            if (!(query(replica, read.query) instanceof QueryResult.Value found)) {
                return null;
            }
            StoredValue value = found.value();
            bytes += value == null ? 0 : value.value().length;
            if (bytes > maxBytes) {
                return null;
            }
            reads.add(read);
            values.add(value);
        }
        // Values that are still current were also current at the moment of the last read.
        for (int i = 0; i < reads.size() - 1; i++) {
            Read read = reads.get(i);
            if (!read.replica.isCurrent(read.query, values.get(i), read.index)) {
                return null;
            }
        }
        return values;
    }

    /**
     * Returns whether a read of the key would probably need no message. Repeated calls make the replica acquire a
     * lease.
     */
    public boolean covers(byte[] key) {
        ShardEndpoint replica = replicaOf(key);
        return replica != null && replica.offersLease(new Query.Get(key));
    }

    /** Returns the linearizable result of a query, or null. */
    @Nullable
    QueryResult query(ShardRoute owner, Query query) {
        return query(replicaOf(owner), query);
    }

    private @Nullable QueryResult query(@Nullable ShardEndpoint replica, Query query) {
        QueryResult result = replica == null ? null : replica.queryUnderLease(query);
        if (result != null) {
            router.admission().countLeaseRead();
        }
        return result;
    }

    private @Nullable ShardEndpoint replicaOf(byte[] key) {
        RouteTable table = router.table();
        return table == null || router.isHeld() ? null : replicaOf(table.ofSlot(KeySlot.of(key)));
    }

    private @Nullable ShardEndpoint replicaOf(ShardRoute owner) {
        ShardClient client = owner.client();
        // Only a call that waits notices an interrupt, so a loop of reads under a lease could not be canceled.
        return client == null || router.isShutDown() || Thread.currentThread().isInterrupted() ? null : client.local();
    }
}
