package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Execution;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.raft.LeaseKeeper;
import io.elastickv.embedded.internal.raft.ReadLease;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.shard.ChangedParts;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.CachedReads;
import org.jspecify.annotations.Nullable;

/** Reads the state of one replica on the calling thread, under the replica's lease (ADR 0088). Thread-safe. */
public final class LeaseReader {
    private final Replica group;
    private final ShardStateMachine stateMachine;
    private final ServiceGate gate;

    LeaseReader(Replica group, ShardStateMachine stateMachine, ServiceGate gate) {
        this.group = group;
        this.stateMachine = stateMachine;
        this.gate = gate;
    }

    /**
     * Answers a linearizable query on the calling thread, which may be any thread. Returns null if the query must go to
     * the event loop, because the replica has no lease or the query would have to wait.
     */
    @Nullable
    public QueryResult queryUnderLease(Query query) {
        LeaseKeeper leases = group.leases();
        if (leases == null || !ChangedParts.isLeasable(query) || query.execution() != Execution.QUICK) {
            return null;
        }
        long appliedIndex = stateMachine.appliedIndex();
        ReadLease lease = leaseIfUnchanged(query, appliedIndex);
        if (lease == null || !gate.isOpen()) {
            return null;
        }
        // The read of one value needs the clock only if that value can expire.
        long readMillis = query instanceof Query.Get ? 0 : lease.readMillis();
        QueryResult result = queryCached(query, readMillis);
        if (result == null
                || result instanceof QueryResult.Blocked
                || result instanceof QueryResult.NeedsTime
                || result instanceof QueryResult.WrongShard
                || (result instanceof QueryResult.Value found && mayHaveExpired(found.value(), lease))) {
            return null;
        }
        // A transaction may have locked a key after the query looked for locks, but before the query read the values.
        if (stateMachine.appliedIndex() != appliedIndex && leaseIfUnchanged(query, appliedIndex) == null) {
            return null;
        }
        leases.countRead();
        return result;
    }

    /** Runs a query on the applied state. Returns null if the query needs the disk or fails. */
    @Nullable
    public QueryResult queryCached(Query query, long readMillis) {
        try {
            return stateMachine.usesDisk()
                    ? CachedReads.call(() -> stateMachine.query(query, readMillis))
                    : stateMachine.query(query, readMillis);
        } catch (RuntimeException | OutOfMemoryError e) {
            return null; // An ordinary request reads from the disk or reports the failure.
        }
    }

    /** Returns whether a value that was read under a lease after the given index is still current. */
    public boolean isCurrent(Query.Get query, @Nullable StoredValue value, long index) {
        ReadLease lease = leaseIfUnchanged(query, index);
        return lease != null && !mayHaveExpired(value, lease);
    }

    /**
     * Returns whether the lease could answer the query without waiting. A missing lease counts as demand for a lease.
     */
    public boolean offersLease(Query query) {
        LeaseKeeper leases = group.leases();
        if (leases != null && leases.validLease() == null) {
            group.loop().executeUnlessEnded(() -> {
                leases.countMiss();
                group.wake();
            });
            return false;
        }
        return leaseIfUnchanged(query, stateMachine.appliedIndex()) != null;
    }

    /** Returns the lease if it is valid and no entry after the index concerns the query, or else null. */
    private @Nullable ReadLease leaseIfUnchanged(Query query, long index) {
        LeaseKeeper leases = group.leases();
        ReadLease lease = leases == null ? null : leases.validLease();
        return lease == null || (lease.indexForAll() > index && ChangedParts.indexFor(query, lease) > index)
                ? null
                : lease;
    }

    private static boolean mayHaveExpired(@Nullable StoredValue value, ReadLease lease) {
        return value != null && value.expiresAtMillis() != 0 && value.expiresAtMillis() <= lease.readMillis();
    }
}
