package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.QueryResult;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends a request again after a pause if a transaction has blocked the request.
 *
 * <p>A request that a transaction blocks normally waits in the leader's {@code LockTable}. This class is only a
 * fallback that sends the request again. The fallback is needed if the leader runs the previous Elastickv release. It
 * is also needed if a newly elected leader did not yet know of the blocking transaction.
 */
final class BlockedRequests<R> implements Completion<R> {
    private final Scheduler scheduler;
    private final long deadlineNanos;
    private final @Nullable TransactionId own;
    private final Consumer<Completion<R>> send;
    private final Completion<R> completion;
    private int attempts;

    /**
     * Creates the retry loop for one request.
     *
     * @param own the transaction to which the request belongs, or null. A transaction waits only for younger
     *     transactions, which prevents deadlocks.
     */
    BlockedRequests(
            Scheduler scheduler,
            long deadlineNanos,
            @Nullable TransactionId own,
            Consumer<Completion<R>> send,
            Completion<R> completion) {
        this.scheduler = scheduler;
        this.deadlineNanos = deadlineNanos;
        this.own = own;
        this.send = send;
        this.completion = completion;
    }

    void send() {
        send.accept(this);
    }

    @Override
    public void success(R result) {
        Blocker blocker = result instanceof CommandResult.Blocked write
                ? write.blocker()
                : result instanceof QueryResult.Blocked read ? read.blocker() : null;
        if (blocker == null || (own != null && own.compareTo(blocker.transaction()) > 0)) {
            completion.success(result);
        } else {
            sendLater(blocker);
        }
    }

    private void sendLater(Blocker blocker) {
        long pauseNanos = scheduler.backoffNanos(++attempts);
        if (deadlineNanos - scheduler.nanoTime() > pauseNanos) {
            scheduler.after(pauseNanos, this::send);
        } else {
            failure(new UnavailableException("slot " + blocker.slot()
                    + ": a key is locked by a transaction that was not committed or aborted in time. The"
                    + " outcome of that transaction is stored in slot "
                    + blocker.transaction().primarySlot()
                    + ". Check that the shard that owns that slot is available, and retry"));
        }
    }

    @Override
    public void failure(ElastickvException failure) {
        completion.failure(failure);
    }
}
