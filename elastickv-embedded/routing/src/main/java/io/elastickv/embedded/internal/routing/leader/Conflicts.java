package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.routing.leader.LockRequest.Kind;
import io.elastickv.embedded.internal.transaction.state.Intents;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether a request in the {@link LockTable} proceeds, waits or yields. To yield means to give up in favor of
 * another transaction. The following rules prevent deadlocks, also across shards (ADR 0042):
 *
 * <ul>
 *   <li>A prepare or commit request never waits for an older transaction, because the request's own transaction may
 *       hold locks. The request may wait only for a younger transaction that is preparing, prepared or committing.
 *       These waits always go from older to younger, so they cannot form a cycle. Other kinds of requests can safely
 *       wait for a prepare or commit, because a prepare or commit never waits for them.
 *   <li>A transaction normally locks its keys shard by shard, from the lowest slot to the highest. If a transaction
 *       requests a lock out of this order, the request never waits for another transaction's key lock.
 *   <li>A plain write holds no locks, only a place in the queue. A plain write may therefore wait for any other
 *       request.
 * </ul>
 *
 * Sometimes two requests conflict, and waiting could cause a deadlock. The older transaction then wins. If the new
 * request belongs to the older transaction, the new request goes ahead. If the new request belongs to the younger
 * transaction, the new request gives up.
 *
 * <p>This class is not thread-safe.
 */
final class Conflicts {

    /**
     * The lifetime of a key lock.
     *
     * <p>This constant also limits how long a plain (non-transactional) write waits for key locks and for other queued
     * requests. The documentation promises that a plain write is delayed by less than two seconds. Waiting at most 1.8
     * seconds leaves 200 ms for replicating the write.
     */
    static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_800);

    /**
     * A dummy transaction that is older than every real transaction. When a request loses a conflict over a key and
     * gives up, the response names the winning transaction. If there is no winning transaction, for example because a
     * write outside any transaction has won, the response names this dummy.
     */
    static final Blocker OLDEST = new Blocker(new TransactionId(Long.MIN_VALUE, 0, 0, 0), 0, false);

    private static final Decision PROCEED = new Proceed();

    /** What to do with a request. */
    sealed interface Decision {}

    record Proceed() implements Decision {}

    /**
     * The decision to wait for the conflicting request {@code other}. The wait ends when {@code other} leaves the lock
     * table, when {@code other} is granted its locks, or after {@code maxNanos}.
     */
    record WaitFor(LockRequest other, long maxNanos) implements Decision {
        WaitFor(LockRequest other) {
            this(other, Long.MAX_VALUE);
        }
    }

    record WaitForIntent(TransactionId transaction) implements Decision {}

    record Yield(Blocker blocker) implements Decision {}

    /** The part that all IDs of one transaction attempt have in common. */
    private record Attempt(long beganMillis, long random) {
        static Attempt of(TransactionId id) {
            return new Attempt(id.beganMillis(), id.random() >> TransactionId.PART_BITS);
        }
    }

    /** The waiting writes and lock requests. */
    final FootprintIndex waiters = new FootprintIndex();

    /**
     * The requests that wait for a stuck transaction, which is a transaction that the leader has failed to commit or
     * abort. These requests may wait for a long time, so new requests do not queue behind them.
     */
    final FootprintIndex parked = new FootprintIndex();

    /** The waiting queries that hold back new transactions. */
    final FootprintIndex readers = new FootprintIndex();

    /** The prepares that have been proposed but not applied. */
    final FootprintIndex preparing = new FootprintIndex();

    /** The commits that have been proposed but not applied. */
    final FootprintIndex committing = new FootprintIndex();

    private final FootprintIndex holders = new FootprintIndex();
    private final Map<Attempt, List<LockRequest>> locksByAttempt = new HashMap<>();

    void grant(LockRequest request) {
        request.moveTo(holders);
        locksByAttempt
                .computeIfAbsent(Attempt.of(request.owner()), any -> new ArrayList<>())
                .add(request);
    }

    void remove(LockRequest request) {
        if (request.index == holders) {
            locksByAttempt.computeIfPresent(Attempt.of(request.owner()), (attempt, locks) -> {
                locks.remove(request);
                return locks.isEmpty() ? null : locks;
            });
        }
        request.moveTo(null);
    }

    /** Returns the granted lock requests of the attempt to which the ID belongs. */
    List<LockRequest> locksOf(TransactionId id) {
        return locksByAttempt.getOrDefault(Attempt.of(id), List.of());
    }

    Decision decide(LockRequest request, Intents intents, long nowMillis, long nowNanos) {
        if (request.kind == Kind.READ) {
            return PROCEED; // Only running the query shows which intents block it.
        }
        boolean mayAlwaysWait = request.kind == Kind.WRITE || request.kind == Kind.ORDERED_LOCK;
        Decision decision = mayAlwaysWait ? inArrivalOrder(request, nowNanos) : byAge(request, intents);
        return decision instanceof Proceed ? againstIntents(request, intents, nowMillis) : decision;
    }

    private Decision inArrivalOrder(LockRequest request, long nowNanos) {
        boolean locks = request.kind == Kind.ORDERED_LOCK;
        long patienceNanos = locks ? Long.MAX_VALUE : patienceLeft(request, nowNanos);
        if (patienceNanos <= 0) {
            return PROCEED;
        }
        // A lock request skips the queue if its transaction attempt already holds locks in this shard. The queued
        // requests may be waiting for those locks, so waiting behind them could deadlock.
        if (!locks || locksOf(request.owner()).isEmpty()) {
            LockRequest waiter = waiters.predecessor(request);
            if (waiter == null && locks) {
                waiter = readers.predecessor(request);
            }
            if (waiter != null) {
                // A write B waits behind an earlier write A only until A has used up its maximum waiting time
                // (PATIENCE_NANOS). If A is still queued after that time, A is blocked by a prepared transaction. That
                // transaction might not conflict with B at all, so A must not hold up B any longer.
                long maxNanos = locks || waiter.kind.isLock() ? patienceNanos : patienceLeft(waiter, nowNanos);
                if (maxNanos > 0) {
                    return new WaitFor(waiter, maxNanos);
                }
            }
        }
        LockRequest holder = holders.conflict(request);
        return holder == null ? PROCEED : new WaitFor(holder, patienceNanos);
    }

    private static long patienceLeft(LockRequest request, long nowNanos) {
        return request.arrivalNanos + PATIENCE_NANOS - nowNanos;
    }

    private Decision byAge(LockRequest request, Intents intents) {
        LockRequest holder = holders.olderConflict(request);
        if (holder != null) {
            return yieldTo(holder.owner());
        }
        if (request.kind == Kind.COMMIT) {
            return PROCEED; // A commit leaves no lock behind, so it cannot keep a waiter waiting.
        }
        LockRequest reader = readers.predecessor(request);
        LockRequest waiter = reader != null ? reader : waiters.predecessor(request);
        if (waiter == null || holdsLocksOrIntents(request.owner(), intents)) {
            return PROCEED;
        }
        if (waiter.kind == Kind.WRITE || waiter.kind == Kind.READ) {
            return new Yield(OLDEST);
        }
        if (waiter.owner().compareTo(request.owner()) < 0) {
            return yieldTo(waiter.owner());
        }
        return waiter.kind.isLock() ? PROCEED : new WaitFor(waiter);
    }

    private boolean holdsLocksOrIntents(TransactionId id, Intents intents) {
        return !locksOf(id).isEmpty()
                || intents.transactions.all().stream().anyMatch(prepared -> id.isOfSameAttempt(prepared.id()));
    }

    private Decision againstIntents(LockRequest request, Intents intents, long nowMillis) {
        Blocker intent = intents.blocker(request.footprint, nowMillis);
        if (request.kind == Kind.PREPARE || request.kind == Kind.COMMIT) {
            if (intent != null && intent.transaction().compareTo(request.owner()) < 0) {
                return new Yield(intent);
            }
            LockRequest older = preparing.olderConflict(request);
            if (older != null) {
                return yieldTo(older.owner());
            }
        }
        if (intent != null) {
            return new WaitForIntent(intent.transaction());
        }
        LockRequest prepare = preparing.conflict(request);
        return prepare == null ? PROCEED : new WaitFor(prepare);
    }

    private static Decision yieldTo(TransactionId older) {
        return new Yield(new Blocker(older, older.primarySlot(), false));
    }
}
