package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.shared.WaitCause;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The operations in progress at one shard, in arrival order, and their timers. Must be used on the event loop of the
 * shard's client.
 */
final class PendingOperations {

    /** How long to wait for a former leader's answer, which may already be in transit. */
    private static final long FORMER_LEADER_TIMEOUT_NANOS = 50_000_000L;

    /** A longer list is searched less often, so that the searches leave time for the operations themselves. */
    private static final int LONG_LIST = 2_048;

    private static final long LONG_LIST_INTERVAL_NANOS = 100_000_000L;

    private final EventLoop loop;
    private final EventLoop.Ticker ticker;
    private final Consumer<ShardOperation> overdue;

    // The operations form an intrusive list, because a set would allocate and compute an identity hash for each of
    // them.
    private @Nullable ShardOperation first;
    private @Nullable ShardOperation last;
    private int size;
    private long searchedNanos;

    /** Whether the ticker is registered. Most shards are idle most of the time, and then need no ticks. */
    private boolean ticked;

    private long alarmNanos = Long.MAX_VALUE;

    /**
     * Creates an empty list. The event loop calls {@code ticker} whenever an operation may be due. {@link #due} passes
     * the operations that are about to become slow to {@code overdue}.
     */
    PendingOperations(EventLoop loop, EventLoop.Ticker ticker, Consumer<ShardOperation> overdue) {
        this.overdue = overdue;
        this.loop = loop;
        this.ticker = ticker;
    }

    void add(ShardOperation operation) {
        size++;
        operation.list = this;
        operation.previous = last;
        if (last == null) {
            first = operation;
        } else {
            last.next = operation;
        }
        last = operation;
        if (!ticked) {
            ticked = true;
            searchedNanos = loop.nowNanos();
            loop.addTicker(ticker);
        }
    }

    void remove(ShardOperation operation) {
        if (operation.list != this) {
            return;
        }
        ShardOperation previous = operation.previous;
        ShardOperation next = operation.next;
        if (previous == null) {
            first = next;
        } else {
            previous.next = next;
        }
        if (next == null) {
            last = previous;
        } else {
            next.previous = previous;
        }
        size--;
        operation.list = null;
        operation.previous = null;
        operation.next = null;
    }

    int size() {
        return size;
    }

    boolean isEmpty() {
        return first == null;
    }

    void clear() {
        all().forEach(this::remove);
    }

    /** Returns a copy of the list, so that the caller may add and remove operations while iterating. */
    List<ShardOperation> all() {
        List<ShardOperation> all = new ArrayList<>();
        for (ShardOperation operation = first; operation != null; operation = operation.next) {
            all.add(operation);
        }
        return all;
    }

    /** Schedules the operation's next attempt. */
    void retryIn(ShardOperation operation, long nanos) {
        operation.retryAtNanos = loop.nowNanos() + nanos;
        alarm(operation.retryAtNanos);
    }

    /** Returns the operations whose deadline has passed, whose attempt has timed out, or whose next attempt is due. */
    List<ShardOperation> due(long nowNanos) {
        if (alarmNanos != Long.MAX_VALUE && nowNanos - alarmNanos >= 0) {
            alarmNanos = Long.MAX_VALUE;
        }
        if (isEmpty()) {
            ticked = false;
            loop.removeTicker(ticker);
            return List.of();
        }
        if (size > LONG_LIST && nowNanos - searchedNanos < LONG_LIST_INTERVAL_NANOS) {
            return List.of();
        }
        searchedNanos = nowNanos;
        List<ShardOperation> due = null;
        for (ShardOperation operation = first; operation != null; operation = operation.next) {
            if (nowNanos - operation.startNanos >= SlowCalls.OVERDUE_NANOS
                    && operation.expectsPromptAnswer
                    && operation.ownCause == WaitCause.OTHER) {
                overdue.accept(operation);
            }
            boolean retries = operation.retryAtNanos != Long.MIN_VALUE;
            if (nowNanos - operation.deadlineNanos >= 0
                    || (operation.attemptPending && nowNanos - operation.attemptDeadlineNanos >= 0)
                    || (retries && nowNanos - operation.retryAtNanos >= 0)) {
                if (due == null) {
                    due = new ArrayList<>();
                }
                due.add(operation);
            } else if (retries) {
                alarm(operation.retryAtNanos);
            }
        }
        return due == null ? List.of() : due;
    }

    /** Shortens the timeout of the attempts that were sent to a node other than the new leader. */
    void leaderChanged(@Nullable String leader) {
        long until = loop.nowNanos() + FORMER_LEADER_TIMEOUT_NANOS;
        for (ShardOperation operation = first; operation != null; operation = operation.next) {
            String asked = operation.asked;
            if (operation.attemptPending
                    && asked != null
                    && !asked.equals(leader)
                    && operation.attemptDeadlineNanos - until > 0) {
                operation.attemptDeadlineNanos = until;
                alarm(until);
            }
        }
    }

    private void alarm(long atNanos) {
        if (alarmNanos == Long.MAX_VALUE || atNanos - alarmNanos < 0) {
            alarmNanos = atNanos;
            loop.tickAt(ticker, atNanos);
        }
    }
}
