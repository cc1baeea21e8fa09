package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback.Refusal;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the {@link LockTable}. The entry represents a request that waits for keys or holds locks on keys. Only
 * the table modifies the entry.
 */
final class LockRequest {

    /**
     * The estimated heap size of one entry. The same amount is added for each of the entry's keys, because the keys are
     * indexed.
     */
    private static final int OVERHEAD_BYTES = 256;

    /** Determines which conflict rules apply to a request; see {@link Conflicts}. */
    enum Kind {
        /** A write whose caller holds no locks, such as a put or the commit of a transaction in one shard. */
        WRITE,
        /**
         * The prepare of a two-phase commit, which locks keys. The transaction may already hold locks in other shards.
         */
        PREPARE,
        /** The commit of a transaction that holds locks. */
        COMMIT,
        /**
         * A request for key locks that follows the lock order, from low slots to high slots. Any locks that the
         * transaction already holds are in shards with lower slots.
         */
        ORDERED_LOCK,
        /** Any other request for key locks. */
        UNORDERED_LOCK,
        /** A query that an intent has blocked. */
        READ;

        boolean isLock() {
            return this == ORDERED_LOCK || this == UNORDERED_LOCK;
        }
    }

    /** Receives the table's decisions, on the shard's event loop. */
    interface Caller {
        /** Called when nothing conflicts with the request any more. */
        void proceed(LockRequest request);

        /** Called if the request must not wait, because waiting could cause a deadlock. */
        void yieldTo(Blocker blocker);

        /** Called before the request starts to wait. Returns false if there is no memory for the request. */
        boolean reserveMemory();

        /**
         * Called if the request is still waiting after the maximum waiting time of one attempt (see {@link WaitTerms}).
         */
        void stillWaiting(long ticket);

        /** Called if the table drops the request, which the client should then send again. */
        void refused(Refusal reason);
    }

    final Kind kind;
    final Footprint footprint;
    final WaitTerms terms;

    /** The requests that wait for this request. */
    final Set<LockRequest> dependents = new LinkedHashSet<>();

    /** Null once the attempt has been answered, so that the table does not retain the command. */
    @Nullable
    Caller caller;

    /** How long the request's transaction had been running when the request arrived. */
    long ageNanos;

    /** The position in the queue, which is derived from the time of arrival minus {@link #ageNanos}. */
    long sequence;

    /** Identifies the request across its attempts. */
    long ticket = WaitTerms.NO_TICKET;

    long arrivalNanos;
    long answerByNanos;

    /** The time of the request's timer, if the timer is set. */
    long dueNanos;

    boolean hasWaited;
    boolean removed;
    long accountedBytes;

    /** The index that contains the request. */
    @Nullable
    FootprintIndex index;

    /**
     * The set of waiters that contains this request, while the request waits for another request or for a prepared
     * transaction.
     */
    @Nullable
    Set<LockRequest> waitsIn;

    LockRequest(Kind kind, Footprint footprint, WaitTerms terms, Caller caller) {
        this.kind = kind;
        this.footprint = footprint;
        this.terms = terms;
        this.caller = caller;
    }

    /** Returns the transaction of a request that is known to have one. */
    TransactionId owner() {
        return Objects.requireNonNull(footprint.owner());
    }

    /** Returns whether the request takes locks that its transaction has to release later. */
    boolean leavesLocks() {
        return kind == Kind.PREPARE || kind.isLock();
    }

    boolean isOfSameAttempt(LockRequest other) {
        TransactionId own = footprint.owner();
        TransactionId others = other.footprint.owner();
        return own != null && others != null && own.isOfSameAttempt(others);
    }

    /** Moves the request to another index, or to none. */
    void moveTo(@Nullable FootprintIndex next) {
        if (index == next) {
            return;
        }
        if (index != null) {
            index.remove(this);
        }
        index = next;
        if (next != null) {
            next.add(this);
        }
    }

    /** Returns the estimated heap size of the entry, without the command or query. */
    long heapBytes() {
        long bytes = OVERHEAD_BYTES * (1L + footprint.ranges().size());
        for (ByteKey key : footprint.keys().keySet()) {
            bytes += OVERHEAD_BYTES + key.bytes.length;
        }
        return bytes;
    }
}
