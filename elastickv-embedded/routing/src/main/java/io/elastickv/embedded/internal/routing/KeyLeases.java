package io.elastickv.embedded.internal.routing;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import io.elastickv.embedded.internal.shard.ChangedParts;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.Rpc;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Answers the reads of a node without a replica from the node's key leases (ADR 0097). Thread-safe. */
final class KeyLeases {
    final Rpc rpc;
    final NodeLeases nodeLeases;
    final KeyDemand demand;
    final int maxValueBytes;

    private final HeapAccount bytes;
    private final AtomicLong shortages = new AtomicLong();
    private final Map<Integer, KeyLease> byShard = new ConcurrentHashMap<>();

    /** Lease numbers begin at a random value, so that they differ from those of an earlier process. */
    private final long firstNumber;

    private final AtomicLong begun = new AtomicLong();

    KeyLeases(Rpc rpc, NodeLeases nodeLeases, Scheduler scheduler, long maxBytes) {
        this.rpc = rpc;
        this.nodeLeases = nodeLeases;
        this.demand = new KeyDemand(scheduler::nanoTime);
        this.bytes = HeapAccount.open(HeapUse.CACHES, maxBytes);
        this.maxValueBytes = maxValueBytes(maxBytes);
        this.firstNumber = scheduler.random().nextLong();
    }

    /** Returns the size of the largest value that gets a lease, given the limit for all leases. */
    static int maxValueBytes(long maxBytes) {
        return (int) (maxBytes / 64);
    }

    /** Returns the linearizable result of a query, or null. */
    @Nullable
    QueryResult query(int shard, Query query) {
        KeyLease lease = byShard.get(shard);
        if (lease == null) {
            return null;
        } else if (query instanceof Query.Get get) {
            QueryResult.Value found = lease.read(get.key(), true);
            return found == null ? null : new QueryResult.Value(copy(found.value()));
        } else if (query instanceof Query.Describe describe) {
            long nowMillis = lease.readMillis();
            QueryResult.Value found = lease.read(describe.key(), true);
            return found == null ? null : describe(found.value(), nowMillis);
        }
        return query instanceof Query.GetMany many && !keysOf(many).isEmpty() ? getMany(lease, many) : null;
    }

    /** Copies a value, because the receiver of a result may modify its arrays. */
    private static @Nullable StoredValue copy(@Nullable StoredValue value) {
        return value == null ? null : new StoredValue(value.value().clone(), value.version(), value.expiresAtMillis());
    }

    private static QueryResult describe(@Nullable StoredValue value, long nowMillis) {
        if (value == null) {
            return new QueryResult.Described(false, 0, 0, 0, 0);
        }
        long expiresMillis = value.expiresAtMillis();
        long leftMillis = expiresMillis == 0 ? 0 : Math.max(1, expiresMillis - nowMillis);
        return new QueryResult.Described(true, value.version(), value.value().length, expiresMillis, leftMillis);
    }

    @SuppressWarnings("ReferenceEquality") // An equal value may belong to a key that has changed twice.
    private @Nullable QueryResult getMany(KeyLease lease, Query.GetMany query) {
        List<byte[]> keys = query.keys();
        List<QueryResult.@Nullable Value> first = new ArrayList<>();
        keys.forEach(key -> first.add(lease.read(key, false)));
        if (first.contains(null)) {
            return null;
        }
        // Values that are still current in a second pass were all current at the end of the first pass.
        List<@Nullable StoredValue> values = new ArrayList<>();
        long leftBytes = Math.min(maxValueBytes, query.maxHeapBytes());
        for (int i = 0; i < keys.size(); i++) {
            QueryResult.Value found = first.get(i);
            leftBytes -=
                    found == null || found.value() == null ? 0 : found.value().value().length;
            if (found == null || leftBytes < 0 || lease.read(keys.get(i), true) != found) {
                return null;
            }
            values.add(copy(found.value()));
        }
        int slot = KeySlot.of(keys.get(0));
        return new QueryResult.Values(values, keys.stream().allMatch(key -> KeySlot.of(key) == slot));
    }

    private static List<byte[]> keysOf(Query query) {
        List<byte[]> keys = query.keysRead();
        return keys.size() <= KeyLease.MAX_KEYS ? keys : List.of();
    }

    /** Counts a query that needs a message, and asks for a lease on the keys that are read often. */
    void countMiss(ShardClient client, Query query) {
        KeyLease lease = byShard.get(client.route().id());
        for (byte[] key : keysOf(query)) {
            if (lease != null && lease.read(key, false) != null) {
                continue;
            }
            if ((lease != null && lease.hasLostHotKey(key))
                    || (ChangedParts.hasOwnParts(key) && demand.countRead(key))) {
                Bytes own = UnsafeBytes.wrap(key.clone());
                client.loop().executeUnlessEnded(() -> leaseOf(client).want(own));
            }
        }
    }

    private KeyLease leaseOf(ShardClient client) {
        return byShard.computeIfAbsent(
                client.route().id(),
                _ -> new KeyLease(this, client.route(), client.loop(), firstNumber + begun.getAndIncrement()));
    }

    void remove(int shard, KeyLease ended) {
        byShard.remove(shard, ended);
    }

    void onInvalidation(ByteBuffer payload, Responder responder) {
        KeyLeaseProtocol.Invalidation notice = KeyLeaseProtocol.Invalidation.decode(payload);
        KeyLease lease = byShard.get(notice.shard());
        if (lease != null && lease.number == notice.number()) {
            lease.loop.executeUnlessEnded(() -> {
                lease.invalidate(notice.parts());
                responder.reply(KeyLeaseProtocol.ACCEPTED);
            });
        } else {
            // An earlier process with this node's name may only be paused, so this process cannot answer for it.
            boolean isOwn = Long.compareUnsigned(notice.number() - firstNumber, begun.get()) < 0;
            responder.reply(isOwn ? KeyLeaseProtocol.ACCEPTED : KeyLeaseProtocol.REFUSED);
        }
    }

    boolean reserve(int size) {
        boolean fits = bytes.tryAdd(size);
        if (!fits) {
            countShortage();
        }
        return fits;
    }

    void release(int size) {
        bytes.add(-size);
    }

    long bytes() {
        return bytes.bytes();
    }

    /** Notes that this node or a leader had no room for a key, so that all leases evict their least used keys. */
    void countShortage() {
        shortages.incrementAndGet();
    }

    long shortages() {
        return shortages.get();
    }
}
