package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.ConsensusProtocol;
import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.ReadIndex;
import io.elastickv.embedded.internal.engine.ReplicatedState;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Received;
import io.elastickv.jgroupsraft.internal.protocol.model.Timing;
import java.time.Duration;
import java.util.Iterator;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.annotations.MBean;
import org.jgroups.annotations.ManagedOperation;
import org.jgroups.fork.ForkProtocolStack;
import org.jgroups.protocols.raft.InternalCommand;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.util.MessageBatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * jgroups-raft's RAFT protocol with the overrides that make it safe (ADR 0049). This class connects JGroups and the
 * {@link ReplicatedState} to {@link Consensus}, which has the rules.
 *
 * <p>To set up an instance, set the raft ID and the founding members, call {@link #attach}, and put the protocol above
 * a {@link SafeElection}. An instance can be started only once.
 *
 * <p>After the setup, all methods are thread-safe. The methods that this class adds to jgroups-raft's API never block.
 * Futures complete on the protocol's thread, so their callbacks must not block either.
 */
@MBean(description = "The RAFT protocol of jgroups-raft, with Elastickv's safety fixes")
public final class SafeRaft extends GuardedRaft implements ConsensusProtocol {

    private static final Logger LOG = LoggerFactory.getLogger(SafeRaft.class);

    static {
        SafeHeader.register();
    }

    private final ProtocolSteps steps = new ProtocolSteps();
    private final AtomicBoolean reportedBadMessage = new AtomicBoolean();
    private @Nullable ReplicatedState state;
    private long storageId;
    private Timing timing = Timing.DEFAULT;
    private LongSupplier nanoClock = System::nanoTime;
    private Random random = new Random();
    private BooleanSupplier foundingCondition = () -> true;
    private boolean manual;

    /** Creates the protocol, which has the ID and the name of RAFT. */
    public SafeRaft() {}

    /**
     * Sets the log and the state.
     *
     * @param openLog the open log. Each write must be durable when it returns, and a failed write must throw an
     *     exception. The caller closes the log after the protocol has stopped.
     * @param directoryId a random, nonzero number that identifies the log. The number must be stored with the log, so
     *     that a node that loses its log also gets a new number.
     */
    public SafeRaft attach(Log openLog, long directoryId, ReplicatedState replicated) {
        if (directoryId == Members.VACANT) {
            throw new IllegalArgumentException("The ID of the data directory must not be 0.");
        }
        log_impl = openLog;
        storageId = directoryId;
        state = replicated;
        return this;
    }

    /** Sets the heartbeat interval and the election timeout. The defaults are 100 ms and 1 s. */
    public SafeRaft timing(Duration heartbeat, Duration electionTimeout) {
        timing = new Timing(heartbeat.toNanos(), electionTimeout.toNanos());
        return this;
    }

    /**
     * Sets a condition for founding a new cluster. While the condition is false, a node with an empty log takes no part
     * in the first election. The condition is checked on the protocol's thread and must not block.
     */
    public SafeRaft mayFound(BooleanSupplier condition) {
        foundingCondition = condition;
        return this;
    }

    /** Sets the monotonic clock and the source of random delays. */
    public SafeRaft clock(LongSupplier nanos, Random randomness) {
        nanoClock = nanos;
        random = randomness;
        return this;
    }

    /**
     * Makes the protocol run without a thread of its own. Messages and calls are then queued until {@link #step} is
     * called. The setting {@code synchronous(true)} also avoids the thread, but handles each message or call
     * immediately.
     */
    public SafeRaft manual(boolean withoutThread) {
        manual = withoutThread;
        return this;
    }

    /** Handles all waiting messages and calls as one batch, and runs the timers that are due. */
    public void step() {
        steps.step();
        while (synchronous && isStarted() && steps.queueSize() > 0 && !steps.isInStep() && !steps.hasEnded()) {
            steps.step();
        }
    }

    @Override
    public void init() throws Exception {
        Objects.requireNonNull(raft_id, "The raft ID is not set.");
        // In a fork stack, skip RAFT.init(). That method registers an address generator, which would end up on the main
        // channel of the application.
        if (!(stack instanceof ForkProtocolStack)) {
            super.init();
        }
    }

    @Override
    public void start() {
        SafeElection election = findProtocol(SafeElection.class, this, true);
        if (state == null || election == null || members().isEmpty()) {
            throw new IllegalStateException("SafeRaft needs a log, a state, members, and SafeElection below it.");
        }
        if (isStarted() || steps.hasEnded()) {
            throw new IllegalStateException("The channel of a node cannot be reconnected. Start a new node instead.");
        }
        raft_state.reload();
        Consensus consensus = new Consensus(this, election, new Identity(raft_id, storageId), timing, random, state);
        storeTerm(consensus.term());
        markStarted();
        observe(consensus);
        execute(() -> consensus.state.statusChanged(status()));
        steps.start(consensus, nanoClock, manual || synchronous ? null : "elastickv-" + raft_id + "-raft");
    }

    /** Ends the protocol's thread, and fails all waiting requests. The log stays open. */
    @Override
    public void stop() {
        steps.stop();
    }

    @Override
    public void propose(long term, byte[] command, Object proposal) {
        ReplicatedState replicated = Objects.requireNonNull(state);
        Objects.requireNonNull(command);
        submit(consensus -> consensus.propose(term, command, proposal), () -> replicated.notProposed(proposal));
    }

    /** Starts a linearizable read, which fails with {@link NotLeaderException} if no leader confirms the read. */
    @Override
    public CompletableFuture<ReadIndex> readIndex() {
        CompletableFuture<ReadIndex> result = new CompletableFuture<>();
        execute(result, consensus -> consensus.read(result));
        return result;
    }

    @Override
    public void applied(long index) {
        Consensus consensus = steps.consensus();
        if (consensus != null && consensus.delivery.applied(index)) {
            execute(() -> {});
        }
    }

    /**
     * Removes the log entries that a durable checkpoint covers. If a responsive follower still needs some of these
     * entries, their removal waits until the follower no longer needs them.
     */
    public void compact(long checkpointIndex) {
        compact(checkpointIndex, false);
    }

    /**
     * Removes the log entries that a durable checkpoint covers. If {@code ignoreFollowers} is true, entries are removed
     * even if followers still need them.
     */
    @Override
    public void compact(long checkpointIndex, boolean ignoreFollowers) {
        submit(consensus -> consensus.snapshots.compact(checkpointIndex, ignoreFollowers), () -> {});
    }

    /**
     * Hands over the leadership. If this node is not the leader, the future fails with {@link NotLeaderException}. If
     * the chosen member does not take over, the future fails with a different {@link IllegalStateException}.
     */
    @Override
    public CompletableFuture<Void> transferLeadership(@Nullable String target) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        execute(result, consensus -> {
            Leadership leadership = leadershipOrFail(consensus, result);
            if (leadership != null) {
                consensus.handOver.start(leadership, target, result);
            }
        });
        return result;
    }

    @Override
    public void fail(Throwable cause) {
        execute(() -> steps.fail(cause));
    }

    /** Returns the error that stopped the protocol, or null. */
    public @Nullable Throwable failure() {
        return steps.failure();
    }

    @Override
    public int processingQueueSize() {
        return steps.queueSize();
    }

    @Override
    public String dumpLog(long count) {
        StringBuilder text = new StringBuilder();
        long last = lastAppended();
        // Read each entry in a separate task, so that dumping a long log does not hold up the protocol's thread.
        for (long index = Math.max(firstIndex(), last - count); index <= last; index++) {
            long wanted = index;
            text.append(steps.betweenSteps(() -> wanted < firstIndex() || wanted > lastAppended()
                    ? ""
                    : "index=" + wanted + ", " + log_impl.get(wanted) + "\n"));
        }
        return text.toString();
    }

    @Override
    public void logEntries(ObjLongConsumer<LogEntry> consumer) {
        steps.betweenSteps(() -> {
            log_impl.forEach(consumer);
            return this;
        });
    }

    /** Makes a leader send a heartbeat to every node, which also repairs the loss of entries. */
    @Override
    public void flushCommitTable() {
        submit(
                consensus -> {
                    Leadership leadership = consensus.leadership();
                    if (leadership != null) {
                        leadership.peers().forEach(Peer::heartbeatNow);
                    }
                },
                () -> {});
    }

    @Override
    public void flushCommitTable(Address member) {
        flushCommitTable();
    }

    @Override
    public CompletableFuture<Void> snapshotAsync() {
        CompletableFuture<Void> result = new CompletableFuture<>();
        execute(result, consensus -> consensus.snapshots.checkpoint(result));
        return result;
    }

    /** Like {@link #changeMembers}, but a follower forwards the change to the leader. */
    @Override
    @ManagedOperation(description = "Adds a running node to the members")
    public CompletableFuture<byte[]> addServer(String name) {
        return changeMembers(name, InternalCommand.Type.addServer, true);
    }

    /** Like {@link #changeMembers}, but a follower forwards the change to the leader. */
    @Override
    @ManagedOperation(description = "Removes a node from the members")
    public CompletableFuture<byte[]> removeServer(String name) {
        return changeMembers(name, InternalCommand.Type.removeServer, true);
    }

    /**
     * Adds or removes a member, if this node is the leader. REDIRECT calls this method for the changes that other nodes
     * have forwarded. A node is added once it runs as a learner and has caught up. Canceling the future withdraws a
     * change that has not begun.
     *
     * <p>The future of a member change can fail with three exceptions:
     *
     * <ul>
     *   <li>{@link NotLeaderException}
     *   <li>{@link OutcomeUnknownException}
     *   <li>an {@link IllegalStateException} that explains why the change was refused
     * </ul>
     */
    @Override
    protected CompletableFuture<byte[]> changeMembers(String name, InternalCommand.Type type) {
        return changeMembers(name, type, false);
    }

    private CompletableFuture<byte[]> changeMembers(String name, InternalCommand.Type type, boolean mayForward) {
        if (!dynamic_view_changes) {
            throw new IllegalStateException("Member changes are switched off. Set dynamic_view_changes to true.");
        }
        Objects.requireNonNull(name, "The name of the member is missing.");
        CompletableFuture<byte[]> result = new CompletableFuture<>();
        execute(result, consensus -> {
            boolean follows = consensus.leadership() == null && consensus.leaderName() != null;
            if (mayForward && follows && consensus.forwardedChanges.forward(this, type, name, result)) {
                return;
            }
            Leadership leadership = leadershipOrFail(consensus, result);
            if (leadership != null) {
                leadership.changes.request(type, name, result);
            }
        });
        return result;
    }

    @Override
    public boolean isLeaderChange(Throwable failure) {
        return failure instanceof NotLeaderException || failure instanceof OutcomeUnknownException;
    }

    @Override
    public void handleView(View newView) {
        view = newView;
        submit(consensus -> consensus.viewChanged(newView.getMembers()), () -> {});
    }

    /**
     * Handles the event with which the channel reports that a large Raft message to or from a node is making progress.
     * The event counts as a sign that the node is alive, because the usual heartbeats are stuck behind the large
     * message. The event is not passed further up the stack.
     */
    @Override
    public @Nullable Object up(Event event) {
        if (event.getType() == Event.USER_DEFINED && event.<Object>getArg() instanceof Address peer) {
            submit(consensus -> consensus.signOfLife(peer), () -> {});
            return null;
        }
        return super.up(event);
    }

    @Override
    public @Nullable Object up(Message message) {
        RaftHeader header = message.getHeader(id);
        if (header == null) {
            return up_prot.up(message);
        }
        handleUpRequest(message, header);
        return null;
    }

    @Override
    public void up(MessageBatch batch) {
        for (Iterator<Message> messages = batch.iterator(); messages.hasNext(); ) {
            Message message = messages.next();
            RaftHeader header = message.getHeader(id);
            if (header != null) {
                messages.remove();
                handleUpRequest(message, header);
            }
        }
        if (!batch.isEmpty()) {
            up_prot.up(batch);
        }
    }

    /** Queues a message of RAFT or ELECTION. A full queue drops the message instead of blocking JGroups' thread. */
    @Override
    public void handleUpRequest(Message message, RaftHeader header) {
        Received received;
        try {
            received = RaftWire.decode(message);
        } catch (RuntimeException e) {
            if (reportedBadMessage.compareAndSet(false, true)) {
                LOG.warn("Node {} ignores a Raft message from {}: {}", raft_id, message.getSrc(), e.toString());
            }
            return;
        }
        if (steps.queueSize() < processing_queue_max_size) {
            submit(consensus -> consensus.receive(received), () -> {});
        }
    }

    @Override
    void stepDown() {
        submit(Consensus::forgetLeader, () -> {});
    }

    void startElection() {
        submit(consensus -> consensus.voting.startElection(), () -> {});
    }

    boolean allowsFounding() {
        return foundingCondition.getAsBoolean();
    }

    void send(Message message) {
        try {
            down_prot.down(message);
        } catch (RuntimeException e) {
            LOG.debug("Node {} could not send a message to {}, which counts as lost.", raft_id, message.getDest(), e);
        }
    }

    /** Runs a task in the next step, unless the protocol has ended. */
    void execute(Runnable task) {
        submit(consensus -> task.run(), () -> {});
    }

    /** Runs a task in the next step, or fails {@code result} if the protocol has ended. */
    void execute(CompletableFuture<?> result, Consumer<Consensus> task) {
        submit(task, () -> result.completeExceptionally(new NotLeaderException("Node " + raft_id + " has stopped.")));
    }

    private void submit(Consumer<Consensus> task, Runnable refusal) {
        steps.submit(task, refusal);
        if (synchronous) {
            step();
        }
    }

    private @Nullable Leadership leadershipOrFail(Consensus consensus, CompletableFuture<?> result) {
        if (consensus.leadership() == null) {
            result.completeExceptionally(new NotLeaderException("Node " + raft_id + " is not the leader. The leader is "
                    + Objects.requireNonNullElse(consensus.leaderName(), "unknown") + "."));
        }
        return consensus.leadership();
    }
}
