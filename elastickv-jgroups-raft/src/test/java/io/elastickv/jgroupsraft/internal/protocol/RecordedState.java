package io.elastickv.jgroupsraft.internal.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.engine.CommittedEntry;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.engine.ReplicatedState;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A replicated list of commands for {@link SafeRaft}. A proposal is a future that completes with its outcome. */
final class RecordedState implements ReplicatedState {

    record Checkpoint(SnapshotPoint point, List<String> commands) {
        static final Checkpoint NONE = new Checkpoint(SnapshotPoint.NONE, List.of());
    }

    /** Connects the state to the test. */
    interface Surroundings {
        /** Runs a piece of background work, now or later. */
        void inBackground(Runnable work);

        /** Returns the newest checkpoint of another node, or {@link Checkpoint#NONE} if the transfer fails. */
        Checkpoint fetch(String source);

        /** Is called before an entry is applied, and may throw. */
        void beforeApply(CommittedEntry entry);

        default void statusChanged(RaftStatus status) {}
    }

    private record Read(long index, CompletableFuture<List<String>> result) {}

    final List<String> commands;

    private final SafeRaft raft;
    private final SafeDisk disk;
    private final Surroundings surroundings;
    private final List<Read> reads = new ArrayList<>();
    private SnapshotPoint position;

    RecordedState(SafeRaft raft, SafeDisk disk, Surroundings surroundings) {
        this.raft = raft;
        this.disk = disk;
        this.surroundings = surroundings;
        commands = new ArrayList<>(disk.checkpoint.commands());
        position = disk.checkpoint.point();
    }

    long appliedIndex() {
        return position.index();
    }

    /** Returns the commands as soon as the state has reached {@code index}. */
    CompletableFuture<List<String>> readAt(long index) {
        Read read = new Read(index, new CompletableFuture<>());
        reads.add(read);
        answerReads();
        return read.result();
    }

    @Override
    public SnapshotPoint startingPoint() {
        return position;
    }

    @Override
    public void committed(List<CommittedEntry> entries) {
        for (CommittedEntry entry : entries) {
            if (entry.index() != position.index() + 1) {
                throw new AssertionError("Entry " + entry.index() + " was delivered after " + position.index() + ".");
            }
            surroundings.beforeApply(entry);
            if (entry.command() != null) {
                commands.add(new String(entry.command(), UTF_8));
            }
            position = new SnapshotPoint(entry.index(), entry.term(), entry.members());
            if (entry.proposal() instanceof CompletableFuture<?> result) {
                result.complete(null);
            }
        }
        raft.applied(position.index());
        answerReads();
    }

    @Override
    public void notProposed(Object proposal) {
        ((CompletableFuture<?>) proposal).completeExceptionally(new NotLeaderException("not proposed"));
    }

    @Override
    public void outcomeUnknown(Object proposal) {
        ((CompletableFuture<?>) proposal).completeExceptionally(new OutcomeUnknownException("outcome unknown"));
    }

    @Override
    public void statusChanged(RaftStatus status) {
        surroundings.statusChanged(status);
    }

    @Override
    public CompletableFuture<Long> checkpoint() {
        Checkpoint taken = new Checkpoint(position, List.copyOf(commands));
        CompletableFuture<Long> done = new CompletableFuture<>();
        surroundings.inBackground(() -> {
            store(taken);
            done.complete(taken.point().index());
        });
        return done;
    }

    @Override
    public CompletableFuture<SnapshotPoint> installSnapshot(String source, long minIndex) {
        CompletableFuture<SnapshotPoint> done = new CompletableFuture<>();
        surroundings.inBackground(() -> {
            Checkpoint fetched = surroundings.fetch(source);
            if (fetched.point().index() < minIndex) {
                done.completeExceptionally(new IOException("The checkpoint could not be fetched."));
                return;
            }
            store(fetched);
            // The node may crash after the checkpoint is durable and before the protocol learns of the checkpoint.
            surroundings.inBackground(() -> {
                commands.clear();
                commands.addAll(fetched.commands());
                position = fetched.point();
                answerReads();
                done.complete(position);
            });
        });
        return done;
    }

    @Override
    public void failed(Throwable cause) {
        // The tests ask SafeRaft.failure().
    }

    private void store(Checkpoint checkpoint) {
        if (checkpoint.point().index() > disk.checkpoint.point().index()) {
            disk.checkpoint = checkpoint;
        }
    }

    private void answerReads() {
        reads.removeIf(read -> read.index() <= position.index() && read.result().complete(List.copyOf(commands)));
    }
}
