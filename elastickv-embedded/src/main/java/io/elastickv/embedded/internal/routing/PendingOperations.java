package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.raft.EventLoop;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The operations that are at one shard, in the order in which they came, and when to look at them next. On the loop of
 * the shard's client.
 */
final class PendingOperations {

    /** How long an attempt may still be answered by who leads no more: enough for answers on their way. */
    private static final long DEPOSED_PATIENCE_NANOS = 50_000_000L;

    private final EventLoop loop;
    private final EventLoop.Ticker ticker;

    // Linked through the operations themselves: a set would allocate, and compute an identity hash, for each.
    private @Nullable ShardOperation first;
    private @Nullable ShardOperation last;

    /** Only while there are operations: most shards have none at most times. */
    private boolean ticked;

    private long alarmNanos = Long.MAX_VALUE;

    /** For {@code ticker}, which is called when something may be due. */
    PendingOperations(EventLoop loop, EventLoop.Ticker ticker) {
        this.loop = loop;
        this.ticker = ticker;
    }

    void add(ShardOperation operation) {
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
        operation.list = null;
        operation.previous = null;
        operation.next = null;
    }

    boolean isEmpty() {
        return first == null;
    }

    void clear() {
        all().forEach(this::remove);
    }

    /** All that are there now; what is done with them may change that. */
    List<ShardOperation> all() {
        List<ShardOperation> all = new ArrayList<>();
        for (ShardOperation operation = first; operation != null; operation = operation.next) {
            all.add(operation);
        }
        return all;
    }

    /** Lets {@code operation} be due again in {@code nanos}. */
    void retryIn(ShardOperation operation, long nanos) {
        operation.retryAtNanos = loop.nowNanos() + nanos;
        alarm(operation.retryAtNanos);
    }

    /** Those whose time is up, whose attempt has taken too long, or whose next one is due. */
    List<ShardOperation> due(long nowNanos) {
        if (alarmNanos != Long.MAX_VALUE && nowNanos - alarmNanos >= 0) {
            alarmNanos = Long.MAX_VALUE;
        }
        if (isEmpty()) {
            ticked = false;
            loop.removeTicker(ticker);
            return List.of();
        }
        List<ShardOperation> due = null;
        for (ShardOperation operation = first; operation != null; operation = operation.next) {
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

    /** {@code leader} leads now: what waits for the answer of another one soon waits no more. */
    void leaderChanged(@Nullable String leader) {
        long until = loop.nowNanos() + DEPOSED_PATIENCE_NANOS;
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
