package io.elastickv.jgroupsraft.internal.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.engine.CommittedEntry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.protocols.raft.Log;

/** Runs SafeElection, SafeRaft and SyncedLog on a clock that stands still until the test advances it. */
class SafeNode extends SteppedNode implements RecordedState.Surroundings {
    SafeDisk disk;
    RecordedState state;
    long nanos;

    private final Function<String, RecordedState.Checkpoint> checkpoints;
    private final Random random;

    /** @param checkpoints returns the newest checkpoint of the node with the given name */
    SafeNode(
            String name,
            List<String> founders,
            Consumer<Message> network,
            Function<String, RecordedState.Checkpoint> checkpoints,
            Random random) {
        super(name, founders, network);
        this.checkpoints = checkpoints;
        this.random = random;
        replaceDisk();
    }

    final void replaceDisk() {
        disk = new SafeDisk(random.nextLong() | 1);
    }

    SafeRaft safeRaft() {
        return (SafeRaft) raft;
    }

    @Override
    TestDisk disk() {
        return disk;
    }

    @Override
    void createProtocols(Log openLog) {
        SafeRaft created = new SafeRaft().manual(true).clock(() -> nanos, random);
        state = new RecordedState(created, disk, this);
        raft = created.attach(openLog, disk.storageId, state);
        election = new SafeElection();
    }

    @Override
    void step() {
        for (int i = 0; i == 0 || (i < 10 && raft.processingQueueSize() > 0); i++) {
            safeRaft().step();
        }
    }

    @Override
    void passTime(Duration time) {
        nanos += time.toNanos();
        step();
    }

    /**
     * Installs a JGroups view in which this node comes last. The first node of a view starts elections immediately,
     * whereas the test wants elections to start only when it advances the node's clock.
     */
    @Override
    void see(List<Address> view) {
        List<Address> ordered = new ArrayList<>(view);
        ordered.remove(address);
        ordered.add(address);
        raft.handleView(View.create(ordered.get(0), 1, ordered));
        step();
    }

    @Override
    void campaign(Runnable whileWaiting) {
        election.startVotingThread();
        step();
        whileWaiting.run();
    }

    @Override
    CompletableFuture<?> write(String command) {
        CompletableFuture<?> outcome = new CompletableFuture<>();
        safeRaft().propose(safeRaft().status().term(), command.getBytes(UTF_8), outcome);
        step();
        return outcome;
    }

    @Override
    CompletableFuture<List<String>> read() {
        CompletableFuture<List<String>> result = enqueueRead();
        step();
        return result;
    }

    @Override
    CompletableFuture<List<String>> readAlongWithWrite(String command) {
        CompletableFuture<List<String>> result = enqueueRead();
        submit(command);
        return result;
    }

    private CompletableFuture<List<String>> enqueueRead() {
        RecordedState current = state;
        return safeRaft().readIndex().thenCompose(confirmed -> current.readAt(confirmed.index()));
    }

    @Override
    List<String> applied() {
        return List.copyOf(state.commands);
    }

    @Override
    void compact() {
        safeRaft().compact(state.checkpoint().join(), true);
        step();
    }

    @Override
    void crashWhileCompacting() throws Exception {
        assertThat(state.checkpoint()).isCompleted();
        cutPower();
    }

    @Override
    boolean hasFailed() {
        return safeRaft().failure() != null;
    }

    @Override
    public void inBackground(Runnable work) {
        work.run();
    }

    @Override
    public RecordedState.Checkpoint fetch(String source) {
        return failsToInstall ? RecordedState.Checkpoint.NONE : checkpoints.apply(source);
    }

    @Override
    public void beforeApply(CommittedEntry entry) {
        if (entry.command() != null && new String(entry.command(), UTF_8).equals(failingCommand)) {
            throw new UncheckedIOException(new IOException("The state machine failed."));
        }
    }
}
