package io.elastickv.embedded.internal.routing;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Execution;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ChangedParts;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transport.Rpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Reads on the calling thread, under the lease of a local replica (ADR 0088) or under a key lease (ADR 0097). No method
 * waits for a message or a disk. After a null result, the caller must send an ordinary request. Thread-safe.
 */
public final class LeasedReads {
    private static final int MAX_SNAPSHOT_KEYS = 256;

    private record Read(ShardEndpoint replica, long index, Query.Get query) {}

    /** The memory limit for the key leases that a node holds. Its grants have a separate limit of the same size. */
    public record Limit(long bytes) {
        public static final Limit DEFAULT = new Limit(MemoryLimits.HERE.keyLeaseBytes());
    }

    private final Router router;
    private final Map<Integer, ShardEndpoint> learners = new ConcurrentHashMap<>();
    private final LongAdder misses = new LongAdder();
    private volatile @Nullable KeyLeases keyLeases;
    private volatile @Nullable KeyLeaseServer server;

    LeasedReads(Router router) {
        this.router = router;
    }

    /** Lets this node hold and grant key leases. */
    public void useKeyLeases(Rpc rpc, NodeLeases nodeLeases, Limit limit) {
        KeyLeases held = new KeyLeases(rpc, nodeLeases, router.scheduler(), limit.bytes);
        KeyLeaseServer granting = new KeyLeaseServer(router, rpc, limit.bytes);
        rpc.register(
                RpcMethods.KEY_INVALIDATION, (from, payload, responder) -> held.onInvalidation(payload, responder));
        rpc.register(RpcMethods.KEY_LEASE, granting::handle);
        keyLeases = held;
        server = granting;
    }

    /** Sets or removes the shard's local learner, which answers reads only under its lease. */
    public void setLearner(int shard, @Nullable ShardEndpoint learner) {
        learners.compute(shard, (_, old) -> learner);
    }

    /** Returns the heap size of the key leases that this node holds and grants. */
    public long keyLeaseBytes() {
        KeyLeases held = keyLeases;
        KeyLeaseServer granting = server;
        return held == null || granting == null ? 0 : held.bytes() + granting.bytes();
    }

    /** Returns the number of reads that were eligible for a lease, but could not be answered on the calling thread. */
    public long misses() {
        return misses.sum();
    }

    /** Returns the linearizable value of a key, or null. */
    public QueryResult.@Nullable Value get(byte[] key) {
        return (QueryResult.Value) answer(clientOf(key), new Query.Get(key));
    }

    /** Returns a key's remaining time to live, or zero if the key has none or the read needs a request. */
    public Duration timeToLive(Bytes key) {
        byte[] array = UnsafeBytes.array(key);
        return answer(clientOf(array), new Query.Describe(array)) instanceof QueryResult.Described found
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
            if (!(counted(replica.leaseReader().queryUnderLease(read.query)) instanceof QueryResult.Value found)) {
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
            if (!read.replica.leaseReader().isCurrent(read.query, values.get(i), read.index)) {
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
        return replica != null && replica.leaseReader().offersLease(new Query.Get(key));
    }

    /** Returns the linearizable result of a query. A result of null counts as demand for a lease. */
    @Nullable
    QueryResult query(ShardRoute owner, Query query) {
        ShardClient client = clientOf(owner);
        QueryResult result = answer(client, query);
        if (result == null
                && client != null
                && ChangedParts.isLeasable(query)
                && query.execution() != Execution.ON_LOOP) {
            misses.increment();
            KeyLeases held = keyLeases;
            if (held != null && client.local() == null && router.isActive(ClusterFeature.KEY_LEASES)) {
                ShardEndpoint learner = learners.get(owner.id());
                if (learner == null || !learner.leaseReader().offersLease(query)) {
                    held.countMiss(client, query);
                }
            }
        }
        return result;
    }

    /** Notes a write of this node, because a key that is written often should get no lease. */
    void countWrite(ShardRoute owner, Command command) {
        KeyLeases held = keyLeases;
        ShardClient client = owner.client();
        if (held != null && client != null && client.local() == null && command instanceof Command.Step step) {
            held.demand.countWrite(step.key());
        }
    }

    private @Nullable QueryResult answer(@Nullable ShardClient client, Query query) {
        ShardEndpoint voter = client == null ? null : client.local();
        if (voter != null) {
            return counted(voter.leaseReader().queryUnderLease(query));
        }
        KeyLeases held = keyLeases;
        if (client == null || held == null) {
            return null;
        }
        ShardEndpoint learner = learners.get(client.route().id());
        QueryResult result = learner == null ? null : learner.leaseReader().queryUnderLease(query);
        return counted(result != null ? result : held.query(client.route().id(), query));
    }

    private @Nullable QueryResult counted(@Nullable QueryResult result) {
        if (result != null) {
            router.admission().countLeaseRead();
        }
        return result;
    }

    private @Nullable ShardEndpoint replicaOf(byte[] key) {
        ShardClient client = clientOf(key);
        return client == null ? null : client.local();
    }

    private @Nullable ShardClient clientOf(byte[] key) {
        RouteTable table = router.table();
        return table == null || router.isHeld() ? null : clientOf(table.ofSlot(KeySlot.of(key)));
    }

    private @Nullable ShardClient clientOf(ShardRoute owner) {
        // Only a call that waits notices an interrupt, so a loop of reads under a lease could not be canceled.
        return router.isShutDown() || Thread.currentThread().isInterrupted() ? null : owner.client();
    }
}
