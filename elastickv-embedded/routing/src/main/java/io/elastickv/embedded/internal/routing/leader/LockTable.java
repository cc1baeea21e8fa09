package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback.Refusal;
import io.elastickv.embedded.internal.routing.leader.LockRequest.Caller;
import io.elastickv.embedded.internal.routing.leader.LockRequest.Kind;
import io.elastickv.embedded.internal.transaction.state.Intents;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait for keys at the leader of a shard, and the key locks that the leader has granted (ADR 0042).
 *
 * <p>Every waiting request waits for exactly one obstacle. The obstacle is either another request or a prepared
 * transaction that has locked keys. When the obstacle goes away, {@link Conflicts} decides again whether the request
 * may proceed.
 *
 * <p>If a request conflicts with several earlier requests, the request waits for the last of those. The requests for a
 * key thus form a chain, and a release wakes only the first request of the chain.
 *
 * <p>The table is not replicated, and only determines when a command is proposed. Correctness does not depend on the
 * table, because the state machine itself rejects a command whose keys a prepared transaction has locked. Losing the
 * table therefore costs only time. Must be used on the shard's event loop.
 */
final class LockTable {

    /** How long a request keeps its place between two attempts. */
    static final long PLACE_KEPT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * The interval at which a waiting request checks whether the transaction that blocks it is stuck. A transaction is
     * stuck if the leader has failed to commit or abort it.
     */
    private static final long STUCK_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** The leader's clocks and its applied state. */
    interface Leader {
        Intents intents();

        long nowNanos();

        /** Returns the time with which a command would be stamped now. */
        long nowMillis();
    }

    private final Leader leader;
    private final long maxBytes;
    private final Conflicts conflicts = new Conflicts();
    private final QueueOrder requests;

    /** The requests that need a decision, by sequence number. */
    private final NavigableMap<Long, LockRequest> undecided = new TreeMap<>();

    private final Map<TransactionId, Set<LockRequest>> intentWaiters = new HashMap<>();

    /** The waiting prepares and lock requests by owner, so that a transaction that gives up can withdraw them. */
    private final Map<TransactionId, Set<LockRequest>> withdrawable = new HashMap<>();

    private final NavigableSet<LockRequest> timers = new TreeSet<>(LockTable::byDueTime);
    private long bytes;
    private boolean deciding;

    /**
     * Creates an empty table.
     *
     * @param maxBytes the limit for the heap size of the waiting requests and key locks, without their commands
     */
    LockTable(Leader leader, long maxBytes) {
        this.leader = leader;
        this.maxBytes = maxBytes;
        this.requests = new QueueOrder(leader.nowNanos());
    }

    private static int byDueTime(LockRequest first, LockRequest second) {
        return first.dueNanos != second.dueNanos
                ? Long.signum(first.dueNanos - second.dueNanos)
                : Long.compare(first.sequence, second.sequence);
    }

    boolean isEmpty() {
        return requests.isEmpty();
    }

    /** Returns the number of requests that are waiting, including those that are between two attempts. */
    int waiting() {
        return (int) requests.all().stream().filter(this::isWaiting).count();
    }

    private boolean isWaiting(LockRequest request) {
        return request.kind == Kind.READ || request.index == conflicts.waiters || request.index == conflicts.parked;
    }

    /**
     * Returns the prepared transactions that keep other requests waiting. The leader may abort these transactions.
     *
     * <p>Waiting prepares and commits are ignored here. A transaction should not be aborted merely because it slows
     * down the commit of another transaction.
     */
    Set<TransactionId> blockingTransactions() {
        Set<TransactionId> blocking = new HashSet<>();
        long nowMillis = leader.nowMillis();
        for (LockRequest request : requests.all()) {
            if (isWaiting(request) && request.kind != Kind.PREPARE && request.kind != Kind.COMMIT) {
                leader.intents()
                        .blockers(request.footprint, nowMillis)
                        .forEach(blocker -> blocking.add(blocker.transaction()));
            }
        }
        // Also add every transaction that a query is waiting for. The loop above finds blocking transactions by the
        // keys that each request declares, but some queries do not declare which keys they read.
        intentWaiters.forEach((transaction, waiters) -> {
            if (waiters.stream().anyMatch(waiter -> waiter.kind == Kind.READ)) {
                blocking.add(transaction);
            }
        });
        return blocking;
    }

    boolean hasLocks(TransactionId attempt) {
        return !conflicts.locksOf(attempt).isEmpty();
    }

    /** Returns whether a commit that conflicts with the request has been proposed but not applied. */
    boolean conflictsWithProposedCommit(LockRequest request) {
        return conflicts.committing.conflict(request) != null;
    }

    /**
     * Adds a write or a lock request. The request's callback ({@link LockRequest.Caller}) may run before this method
     * returns.
     */
    void submit(LockRequest request) {
        enter(request);
        undecided.put(request.sequence, request);
        decideAll();
    }

    /**
     * Queues a query that has run into the locks of a prepared transaction. When the transaction has released its
     * locks, the table invokes the query's callback, which runs the query again. The query keeps its place in the table
     * during that run. Afterwards, the callback must call either {@link #remove} if the query has finished, or this
     * method if the query was blocked again.
     *
     * <p>Most queries succeed after one wait. If a query is blocked a second time, new transactions on the query's keys
     * must wait behind the query. Otherwise a series of overlapping transactions could block the query forever.
     */
    void awaitIntent(LockRequest query, Blocker blocker) {
        if (query.ticket == WaitTerms.NO_TICKET) {
            enter(query);
        }
        if (isStuck(blocker.transaction())) {
            park(query);
        } else if (query.hasWaited && !query.footprint.isEmpty()) {
            query.moveTo(conflicts.readers);
        }
        if (!hasIntent(blocker)) {
            query.hasWaited = true;
            undecided.put(query.sequence, query);
        } else {
            await(query, waitersOf(blocker.transaction()), Long.MAX_VALUE);
        }
        decideAll();
    }

    boolean hasIntent(Blocker blocker) {
        return leader.intents().find(blocker.transaction(), blocker.slot()) != null;
    }

    /** Removes a request that has ended, and lets the requests behind it proceed. Idempotent. */
    void remove(LockRequest request) {
        discard(request);
        decideAll();
    }

    /** Gives up the place that is being kept for a request's next attempt, if there is such a place. */
    void leave(long ticket) {
        LockRequest request = requests.find(ticket);
        if (request != null && isBetweenAttempts(request)) {
            remove(request);
        }
    }

    /**
     * Releases the key locks that a transaction holds in this shard, after the transaction's current attempt has ended.
     * If lock requests or prepare requests with the transaction ID {@code attempt} are still queued, they are refused.
     * Granting them later would create locks that nobody releases.
     */
    void unlock(TransactionId attempt) {
        List.copyOf(conflicts.locksOf(attempt)).forEach(this::discard);
        for (LockRequest request : List.copyOf(withdrawable.getOrDefault(attempt, Set.of()))) {
            discard(request);
            Caller caller = takeCaller(request);
            if (caller != null) {
                caller.yieldTo(Conflicts.OLDEST);
            }
        }
        decideAll();
    }

    /**
     * Drops all requests and locks, and refuses the waiting requests.
     *
     * @param firstTicket the lowest ticket (the ID of a place in the queue) to issue from now on. The bound keeps
     *     different leaders from issuing the same ticket.
     */
    void reset(long firstTicket) {
        requests.skipTicketsBelow(firstTicket);
        List<LockRequest> dropped = List.copyOf(requests.all());
        dropped.forEach(this::discard);
        intentWaiters.clear();
        for (LockRequest request : dropped) {
            Caller caller = takeCaller(request);
            if (caller != null) {
                caller.refused(Refusal.NOT_LEADER);
            }
        }
    }

    /** Returns the time until {@link #runTimers} has work to do, or {@link Long#MAX_VALUE}. */
    long nanosUntilNextTimer() {
        return timers.isEmpty() ? Long.MAX_VALUE : timers.first().dueNanos - leader.nowNanos();
    }

    /**
     * Handles everything in the table that has timed out: waiting requests, key locks, and queue positions that were
     * kept for a retry.
     */
    void runTimers() {
        decideAll();
        while (nanosUntilNextTimer() <= 0) {
            LockRequest request = timers.first();
            stopWaiting(request);
            if (request.caller == null) {
                discard(request);
            } else {
                undecided.put(request.sequence, request);
            }
            decideAll();
        }
    }

    private void enter(LockRequest request) {
        long now = leader.nowNanos();
        request.answerByNanos = now + TimeUnit.MILLISECONDS.toNanos(request.terms.waitMillis());
        LockRequest previous = requests.find(request.terms.ticket());
        if (previous != null && isBetweenAttempts(previous)) {
            discard(previous);
            request.hasWaited = true;
            requests.addInPlaceOf(request, previous);
        } else {
            requests.add(request, now);
        }
    }

    private boolean isBetweenAttempts(LockRequest request) {
        return request.caller == null && isWaiting(request);
    }

    /**
     * Marks the requests that were waiting for {@code transaction} as ready, because the transaction has released its
     * locks. The requests are not run here, because this method is called while the state machine is in the middle of
     * applying a command. They run the next time that the table processes its queue, for example in {@link #submit} or
     * {@link #remove}.
     */
    void intentRemoved(TransactionId transaction) {
        Set<LockRequest> waiters = intentWaiters.remove(transaction);
        if (waiters != null) {
            wake(waiters);
        }
    }

    private Set<LockRequest> waitersOf(TransactionId transaction) {
        return intentWaiters.computeIfAbsent(transaction, any -> new LinkedHashSet<>());
    }

    private void wake(Set<LockRequest> waiters) {
        for (LockRequest waiter : List.copyOf(waiters)) {
            stopWaiting(waiter);
            undecided.put(waiter.sequence, waiter);
        }
    }

    /**
     * Decides, in arrival order, whether each undecided request proceeds, waits or gives up. A request's callback may
     * call back into the table. A nested call of this method must therefore not start a second loop.
     */
    private void decideAll() {
        if (deciding) {
            return;
        }
        deciding = true;
        try {
            while (!undecided.isEmpty()) {
                decide(undecided.pollFirstEntry().getValue());
            }
        } finally {
            deciding = false;
        }
    }

    private void decide(LockRequest request) {
        Conflicts.Decision decision =
                conflicts.decide(request, leader.intents(), leader.nowMillis(), leader.nowNanos());
        switch (decision) {
            case Conflicts.WaitFor wait -> {
                request.moveTo(conflicts.waiters);
                await(request, wait.other().dependents, wait.maxNanos());
            }
            case Conflicts.WaitForIntent wait
            when isStuck(wait.transaction()) -> {
                park(request);
                await(request, waitersOf(wait.transaction()), Long.MAX_VALUE);
            }
            case Conflicts.WaitForIntent wait -> {
                request.moveTo(conflicts.waiters);
                await(request, waitersOf(wait.transaction()), STUCK_CHECK_NANOS);
            }
            case Conflicts.Yield yielded -> end(request).yieldTo(yielded.blocker());
            default -> proceed(request);
        }
    }

    private boolean isStuck(TransactionId transaction) {
        return leader.intents().transactions.isStuck(transaction);
    }

    /** Sets aside a request that may have to wait for a long time, so that later requests do not queue behind it. */
    private void park(LockRequest request) {
        request.moveTo(conflicts.parked);
        wake(request.dependents);
    }

    private void proceed(LockRequest request) {
        Caller caller = Objects.requireNonNull(request.caller);
        if (request.kind == Kind.READ) {
            caller.proceed(request);
            return;
        }
        stopBeingWithdrawable(request);
        if (request.kind.isLock()) {
            if (!account(request)) {
                end(request).refused(Refusal.OVERLOADED);
                return;
            }
            conflicts.grant(request);
            setTimer(request, Conflicts.PATIENCE_NANOS);
        } else if (request.footprint.owner() == null) {
            discard(request);
        } else {
            request.moveTo(request.kind == Kind.PREPARE ? conflicts.preparing : conflicts.committing);
        }
        request.caller = null;
        wake(request.dependents);
        caller.proceed(request);
    }

    private void await(LockRequest request, Set<LockRequest> obstacle, long maxNanos) {
        Caller caller = Objects.requireNonNull(request.caller);
        if (request.accountedBytes == 0 && !(account(request) && caller.reserveMemory())) {
            end(request).refused(Refusal.OVERLOADED);
            return;
        }
        request.hasWaited = true;
        if (request.leavesLocks()) {
            withdrawable
                    .computeIfAbsent(request.owner(), any -> new LinkedHashSet<>())
                    .add(request);
        }
        long leftNanos = request.answerByNanos - leader.nowNanos();
        if (leftNanos > 0) {
            request.waitsIn = obstacle;
            obstacle.add(request);
            setTimer(request, Math.min(leftNanos, maxNanos));
        } else if (request.terms.willContinue()) {
            request.caller = null;
            setTimer(request, PLACE_KEPT_NANOS);
            caller.stillWaiting(request.ticket);
        } else {
            end(request).stillWaiting(WaitTerms.NO_TICKET);
        }
    }

    /**
     * Counts a request against the memory limit, and returns whether the request fits. A single request always fits.
     */
    private boolean account(LockRequest request) {
        if (request.accountedBytes == 0) {
            long needed = request.heapBytes();
            if (bytes > 0 && bytes + needed > maxBytes) {
                return false;
            }
            request.accountedBytes = needed;
            bytes += needed;
        }
        return true;
    }

    private void setTimer(LockRequest request, long nanos) {
        timers.remove(request);
        request.dueNanos = leader.nowNanos() + nanos;
        timers.add(request);
    }

    private void stopWaiting(LockRequest request) {
        timers.remove(request);
        if (request.waitsIn != null) {
            request.waitsIn.remove(request);
            request.waitsIn = null;
        }
    }

    private void stopBeingWithdrawable(LockRequest request) {
        if (request.hasWaited && request.leavesLocks()) {
            withdrawable.computeIfPresent(request.owner(), (owner, waiting) -> {
                waiting.remove(request);
                return waiting.isEmpty() ? null : waiting;
            });
        }
    }

    /** Removes a request that has not been answered, and returns its caller. */
    private Caller end(LockRequest request) {
        discard(request);
        return Objects.requireNonNull(takeCaller(request));
    }

    private static @Nullable Caller takeCaller(LockRequest request) {
        Caller caller = request.caller;
        request.caller = null;
        return caller;
    }

    private void discard(LockRequest request) {
        if (request.removed) {
            return;
        }
        request.removed = true;
        stopWaiting(request);
        requests.remove(request);
        undecided.remove(request.sequence);
        stopBeingWithdrawable(request);
        conflicts.remove(request);
        bytes -= request.accountedBytes;
        wake(request.dependents);
    }
}
