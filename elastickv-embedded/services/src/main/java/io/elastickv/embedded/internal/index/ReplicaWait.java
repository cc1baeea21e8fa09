package io.elastickv.embedded.internal.index;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.index.IndexProtocol.Shard;
import io.elastickv.embedded.internal.index.IndexProtocol.Status;
import io.elastickv.embedded.internal.raft.LeaseKeeper;
import io.elastickv.embedded.internal.raft.ReadLease;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ReadCallback;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.AppliedState;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Waits until the index of one local replica includes every acknowledged write. The replica must first be current, by
 * its lease or by a read index. Then the prepared transactions on the map must end, because a commit is acknowledged
 * before all shards have applied it. Finally, the worker must catch up.
 */
final class ReplicaWait implements ReadCallback {

    final CompletableFuture<Status> outcome = new CompletableFuture<>();
    final @Nullable ShardEndpoint replica;
    final SlotRange slots;

    // The outcome ANSWERED publishes the next five fields.
    @Nullable
    AppliedState state;

    @Nullable
    ReplicaIndex index;

    long logMillis;
    long readMillis;
    boolean underLease;

    private final NodeIndexes.Host host;
    private final @Nullable IndexWorker worker;
    private final byte[] prefix;
    private BooleanSupplier transactionsEnded = () -> true;
    private int polls;
    private volatile Status obstacle = Status.UNAVAILABLE;

    ReplicaWait(NodeIndexes.Host host, @Nullable IndexWorker worker, byte[] prefix, Shard shard) {
        this.host = host;
        this.worker = worker;
        this.prefix = prefix;
        this.slots = shard.slots();
        this.replica = host.router().gate().isOpen() ? host.router().endpoint(shard.id()) : null;
    }

    private ShardEndpoint replica() {
        return Objects.requireNonNull(replica);
    }

    /** Starts on the calling thread if the lease permits, and returns whether it has. */
    boolean startUnderLease() {
        LeaseKeeper leases = replica().group().leases();
        ReadLease lease = leases == null ? null : leases.validLease();
        if (leases == null
                || lease == null
                || lease.indexForAll() > replica().stateMachine().appliedIndex()) {
            return false;
        }
        leases.countRead();
        proceed(lease.readMillis(), true);
        return true;
    }

    /** Starts on the replica's event loop. */
    void startOnLoop(boolean mayUseLease) {
        Replica group = replica().group();
        LeaseKeeper leases = mayUseLease ? group.leases() : null;
        ReadLease lease = leases == null ? null : leases.validLease();
        if (leases != null && lease != null) {
            leases.countRead();
            long millis = lease.readMillis();
            leases.await(lease.indexForAll(), () -> proceed(millis, true), () -> group.read(this));
            return;
        }
        if (leases != null) {
            leases.countMiss();
        }
        group.read(this);
    }

    @Override
    public void ready(long leaderWallMillis) {
        proceed(leaderWallMillis, false);
    }

    @Override
    public void failed(ProposalCallback.Refusal reason, @Nullable String leaderHint) {
        outcome.complete(Status.UNAVAILABLE);
    }

    void giveUp() {
        outcome.complete(obstacle);
    }

    private void proceed(long millis, boolean leased) {
        readMillis = millis;
        underLease = leased;
        AppliedState present = replica().stateMachine().state();
        // The index will include all writes before this time, such as a postponed expiry.
        logMillis = replica().stateMachine().logTimeMillis();
        if (present != state) {
            state = present;
            transactionsEnded = present.system.intents.endOfWritesTo(prefix);
        }
        if (replica().stateMachine().isStateDiscarded()) {
            outcome.complete(Status.UNAVAILABLE);
        } else if (!present.owned.ranges().equals(List.of(slots))) {
            outcome.complete(Status.MOVED);
        } else if (transactionsEnded.getAsBoolean()) {
            awaitWorker();
        } else if (!outcome.isDone()) {
            obstacle = Status.BLOCKED;
            // Each poll asks again, because the follower of a quiet shard learns of a commit late.
            host.store()
                    .scheduler()
                    .after(
                            Backoff.MOVED.nanos(polls++),
                            () -> replica().group().loop().executeUnlessEnded(() -> startOnLoop(leased)));
        }
    }

    private void awaitWorker() {
        if (worker == null) {
            outcome.complete(Status.MISSING);
            return;
        }
        ReplicaIndex found = worker.indexOf(replica());
        index = found;
        obstacle = Status.BEHIND;
        if (found == null || !found.isBuilt()) {
            outcome.complete(worker.lacksRoom() ? Status.NO_ROOM : Status.BEHIND);
        } else {
            found.awaitChanges(outcome);
        }
        if (found != null && outcome.getNow(Status.BEHIND) != Status.ANSWERED) {
            worker.wake();
        }
    }
}
