package io.elastickv.embedded.internal.engine.replica;

import io.elastickv.embedded.internal.engine.CommittedEntry;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.engine.ReplicatedState;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.embedded.internal.engine.replica.Proposals.Batch;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;

/** Passes the protocol's events and requests to the replica's event loop, in their original order. Thread-safe. */
record ProtocolEvents(
        String engineName,
        HostedReplica replica,
        Recovery recovery,
        Applier applier,
        Proposals proposals,
        ReplicaCheckpoints checkpoints)
        implements ReplicatedState {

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
    public boolean takeRoom(long bytes) {
        return replica.takeFollowerRoom(bytes);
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
        replica.onLoop(() -> replica.fail(engineName + " has stopped", cause));
    }

    /** Handles a request on the event loop, and fails {@code outcome} if the replica has stopped. */
    private void request(CompletableFuture<?> outcome, Runnable request) {
        try {
            replica.loop().execute(() -> {
                replica.handle(request);
                if (!replica.serves()) {
                    outcome.completeExceptionally(HostedReplica.stoppedException());
                }
            });
        } catch (RejectedExecutionException e) {
            outcome.completeExceptionally(HostedReplica.stoppedException());
        }
    }
}
