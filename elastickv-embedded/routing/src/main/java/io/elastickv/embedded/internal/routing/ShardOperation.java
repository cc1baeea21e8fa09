package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.query.Execution;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.routing.leader.WaitTerms;
import io.elastickv.embedded.internal.shared.CallWait;
import io.elastickv.embedded.internal.shared.WaitCause;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A read or write in progress. At any time, the object belongs to the one {@link ShardClient} that is sending the
 * operation, and is used on that client's event loop. If the operation's slot moves to another shard, the object is
 * handed to the {@code ShardClient} for that shard.
 */
abstract class ShardOperation {

    /** Used instead of a slot if the operation addresses a shard, whichever slots the shard owns. */
    public static final int NO_SLOT = -1;

    /** An operation is a later step if its call began at least this long before the operation. */
    private static final long LATER_STEP_NANOS = 10_000_000L;

    final int slot;
    public final long startNanos;
    public final long deadlineNanos;

    /** When the call began of which this operation is a step. Older calls go first under overload. */
    long callStartNanos;

    /** The place in the backlog of a {@link SendWindow}, or null. */
    Backlog.@Nullable Entry<ShardOperation> queued;

    /** Whether a {@link SendWindow} counts the operation as in flight, which it has done since {@link #sentNanos}. */
    boolean inWindow;

    long sentNanos;
    /**
     * The shard client that owns this operation, or null while the operation is being passed to another shard's client.
     * Other clients read this field only to find out that they are not the owner.
     */
    @Nullable
    ShardClient holder;

    /** The list that contains the operation. The next two fields link the list. */
    @Nullable
    PendingOperations list;

    @Nullable
    ShardOperation previous;

    @Nullable
    ShardOperation next;

    int attempts;
    /**
     * The number of attempts at the current shard. The count restarts whenever the leader answers that the operation is
     * still waiting in its queue.
     */
    int attemptsHere;
    /** How often the current shard has answered that it does not own the slot. */
    int misses;
    /** Identifies the current attempt, so that a late answer to an abandoned attempt can be recognized. */
    int currentAttempt;

    boolean attemptPending;
    /** The presumed leader to which the pending attempt was sent, or null if the attempt went elsewhere. */
    @Nullable
    String asked;

    /** The node to which the pending attempt was sent, or null for the local replica. */
    @Nullable
    String target;

    long attemptStartNanos;
    long attemptDeadlineNanos;
    long retryAtNanos = Long.MIN_VALUE;
    /** Also read by the thread that runs a slow read. */
    volatile boolean done;
    /** The size that {@link Admission} has counted for the operation, or -1 if the operation is not counted. */
    int admittedBytes = -1;
    /** Whether the operation waits for admission capacity until its deadline instead of being rejected. */
    boolean patient;
    /** Whether the operation fails at once during a known outage of its shard, instead of waiting for its deadline. */
    boolean failsFast;
    /** Whether the last refusal was for overload. */
    boolean overloaded;
    /** The reason why the last attempt failed, for the final error message, or an empty string. */
    String lastProblem = "";

    /** Whether every node understands {@link WaitTerms}. */
    boolean leadersQueue;
    /** The place in the leader's queue that the next attempt takes over. */
    long ticket = WaitTerms.NO_TICKET;

    /** Counts the operation as pending at its first shard, or is null. */
    @Nullable
    Responsiveness awaited;

    /** Receives the duration of the operation, or is null. */
    @Nullable
    Latencies latencies;

    private @Nullable AtomicInteger countedIn;

    /** Whether the operation is reported if it is slow. Long polls and the node's own commands are not. */
    boolean expectsPromptAnswer;

    /** The known cause of this operation's delay, regardless of the shard's other operations. */
    WaitCause ownCause = WaitCause.OTHER;

    /** The observed calls that wait for this operation. A sum of increments can have several. */
    List<CallWait> observers = List.of();

    public ShardOperation(int slot, long startNanos, long deadlineNanos) {
        this.slot = slot;
        this.startNanos = startNanos;
        this.callStartNanos = startNanos;
        this.deadlineNanos = deadlineNanos;
    }

    /** Operations that bypass admission finish or keep alive earlier work, except sums of increments and prepares. */
    final boolean isNewWork() {
        return admittedBytes >= 0
                || (this instanceof Write write && write.reservedBytes > 0 && !write.endsTransaction());
    }

    /** Returns whether this operation should fail instead of waiting for the end of the given outage. */
    final boolean isStoppedBy(Outage outage) {
        return failsFast && outage.stops(this instanceof Write);
    }

    /** Returns whether the call has already invested time, which a rejection of this operation would waste. */
    public boolean isLaterStep() {
        return startNanos - callStartNanos >= LATER_STEP_NANOS;
    }

    /** Returns whether this operation is a write with an attempt whose outcome is pending or unknown. */
    boolean mayHaveTakenEffect() {
        return this instanceof Write write && (write.maybeApplied || attemptPending);
    }

    /** Ends the observation that {@link CallOutcomes#observe} has begun. This method is idempotent. */
    final void endObservation() {
        stopAwaitingShard();
        countIn(null);
        if (latencies != null) {
            latencies.add(startNanos);
            latencies = null;
        }
    }

    /** Counts this operation in the given counter until the operation ends, and removes it from an earlier counter. */
    final void countIn(@Nullable AtomicInteger counter) {
        if (countedIn != null) {
            countedIn.decrementAndGet();
        }
        countedIn = counter;
        if (counter != null) {
            counter.incrementAndGet();
        }
    }

    final void stopAwaitingShard() {
        if (awaited != null) {
            awaited.end();
            awaited = null;
        }
    }

    final void waited(WaitCause cause, long nanos) {
        observers.forEach(wait -> wait.add(cause, nanos));
    }

    public abstract void fail(ElastickvException failure);

    /** A command. */
    public static final class Write extends ShardOperation {
        final Command command;
        final Completion<CommandResult> completion;
        /** The client session, or 0 while the command has no sequence number. */
        long sessionId;

        /**
         * The time at which the session was opened, according to the timestamps in the log of the shard that opened the
         * session.
         */
        long openedMillis;

        long sequence;
        /** Whether an earlier attempt has an unknown outcome. */
        boolean maybeApplied;
        /**
         * Whether the leader must append this command to the log instead of rejecting it because of a conflict with
         * another transaction. The flag is set for a retry whose earlier attempt may already have succeeded, so that a
         * rejection could be wrong. Only the state machine can recognize the duplicate and return the original result.
         */
        boolean needsResultFromLog;

        /** Whether the local follower may supply the result; see {@link LocalResults}. */
        boolean followersCommit;

        /** Whether the command has never been sent, and every node understands an {@link IncrementSum}. */
        boolean mayCombine;

        /**
         * The command's size in bytes, if a {@link Reservation} has counted the command in advance against the node's
         * limits on requests in flight. The limits do not count such a command a second time. The value is 0 for a
         * command without a reservation.
         */
        int reservedBytes;
        /** The bytes that are reserved while a large command is being sent, or 0. */
        int sendingBytes;
        /** The session that numbered the command. The command may have moved to another shard since. */
        @Nullable
        ClientSession home;
        /**
         * A saved copy of the session's acknowledgement, which tells a shard that it may discard the results of all
         * commands below this sequence number. Each attempt normally gets the current number from the session. A
         * command that has moved to another shard can no longer access its session. The number is therefore saved here
         * at the time of the move, and all later attempts send the copy.
         */
        long ackedBelow;
        /** The command's position in its session. Only the event loop of {@link #home} uses this field. */
        SessionWindow.@Nullable Place place;

        public Write(
                int slot, Command command, long startNanos, long deadlineNanos, Completion<CommandResult> completion) {
            super(slot, startNanos, deadlineNanos);
            this.command = command;
            this.completion = completion;
        }

        /** Returns whether the command decides, finishes or keeps alive a transaction that has been prepared. */
        boolean endsTransaction() {
            return command.phase().followsPrepare();
        }

        @Override
        public void fail(ElastickvException failure) {
            completion.failure(failure);
        }
    }

    /** A query. */
    public static final class Read extends ShardOperation {
        /**
         * The query to send. A range query may find a key that has expired by the leader's clock, but not yet by the
         * latest timestamp in the shard's log. The client then writes a newer timestamp to the log and retries. For the
         * retry, this field is replaced by a copy of the query that judges expiry by that timestamp, so that the retry
         * does not keep finding newly expired keys.
         */
        Query query;
        /** The maximum age of the answer: 0 for a linearizable read, and {@link Long#MAX_VALUE} for any age. */
        final long maxStalenessNanos;
        /**
         * For a query about several slots, the route table that the caller used to group those slots by shard. Null for
         * any other query. If some of the slots move, the query is not rerouted. The caller must then group the slots
         * again.
         */
        final @Nullable RouteTable dividedBy;

        final Completion<QueryResult> completion;
        /** Whether to ask the leader, because the query needs the leader's lock table. */
        boolean atLeader;

        /** The local replica that is running the query on another thread, or null. */
        volatile @Nullable ShardEndpoint runningAt;

        public Read(
                int slot,
                @Nullable RouteTable dividedBy,
                Query query,
                long maxStalenessNanos,
                long startNanos,
                long deadlineNanos,
                Completion<QueryResult> completion) {
            super(slot, startNanos, deadlineNanos);
            this.dividedBy = dividedBy;
            this.query = query;
            this.atLeader = query.execution() == Execution.LOCK_TABLE;
            this.maxStalenessNanos = maxStalenessNanos;
            this.completion = completion;
        }

        boolean anyStaleness() {
            return maxStalenessNanos == Long.MAX_VALUE;
        }

        @Override
        public void fail(ElastickvException failure) {
            completion.failure(failure);
        }
    }
}
