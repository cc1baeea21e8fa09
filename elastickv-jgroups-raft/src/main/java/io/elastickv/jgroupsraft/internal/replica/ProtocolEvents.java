package io.elastickv.jgroupsraft.internal.replica;

import io.elastickv.jgroupsraft.internal.protocol.CommittedEntry;
import io.elastickv.jgroupsraft.internal.protocol.RaftStatus;
import io.elastickv.jgroupsraft.internal.protocol.ReplicatedState;
import io.elastickv.jgroupsraft.internal.protocol.SnapshotPoint;
import io.elastickv.jgroupsraft.internal.replica.Proposals.Batch;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;

/** Passes the protocol's events and requests to the replica's event loop, in their original order. Thread-safe. */
final class ProtocolEvents implements ReplicatedState {

    private final JGroupsReplica replica;
    private final Recovery recovery;
    private final Applier applier;
    private final Proposals proposals;
    private final ReplicaCheckpoints checkpoints;

    ProtocolEvents(
            JGroupsReplica replica,
            Recovery recovery,
            Applier applier,
            Proposals proposals,
            ReplicaCheckpoints checkpoints) {
        this.replica = replica;
        this.recovery = recovery;
        this.applier = applier;
        this.proposals = proposals;
        this.checkpoints = checkpoints;
    }

    @Override
    public SnapshotPoint startingPoint() {
        return recovery.start();
    }

    @Override
    public String recoveryProblems() {
        return recovery.problems();
    }

    @Override
    public long leaderClockMillis() {
        return replica.recentClockMillis();
    }

    @Override
    public void committed(List<CommittedEntry> entries) {
        replica.onLoop(() -> applier.add(entries));
    }

    @Override
    public void notProposed(Object proposal) {
        replica.onLoop(() -> replica.notProposed((Batch) proposal));
    }

    @Override
    public void outcomeUnknown(Object proposal) {
        replica.onLoop(() -> proposals.ended((Batch) proposal));
    }

    @Override
    public void statusChanged(RaftStatus status) {
        replica.onLoop(() -> replica.statusChanged(status));
    }

    @Override
    public CompletableFuture<Long> checkpoint() {
        CompletableFuture<Long> written = new CompletableFuture<>();
        request(written, () -> checkpoints.request(written));
        return written;
    }

    @Override
    public CompletableFuture<SnapshotPoint> installSnapshot(String source, long minIndex) {
        recovery.abandonReplay();
        CompletableFuture<SnapshotPoint> installed = new CompletableFuture<>();
        request(installed, () -> checkpoints.fetch(source, minIndex, installed));
        return installed;
    }

    @Override
    public void failed(Throwable cause) {
        replica.onLoop(() -> replica.fail("jgroups-raft has stopped", cause));
    }

    /** Handles a request on the event loop, and fails {@code outcome} if the replica has stopped. */
    private void request(CompletableFuture<?> outcome, Runnable request) {
        try {
            replica.loop().execute(() -> {
                replica.handle(request);
                if (!replica.serves()) {
                    outcome.completeExceptionally(JGroupsReplica.stoppedException());
                }
            });
        } catch (RejectedExecutionException e) {
            outcome.completeExceptionally(JGroupsReplica.stoppedException());
        }
    }
}
