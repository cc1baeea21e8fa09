package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.Blocker;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.QueryResult;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionId;
import io.elastickv.embedded.internal.command.TransactionResult;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends an operation again for as long as a prepared transaction is in its way. If that lasts, it asks for the
 * transaction's decision and finishes it in the place of its client.
 */
final class BlockedRequests<R> implements Completion<R> {
    /** Most transactions finish by themselves within these. */
    private static final int QUIET_ATTEMPTS = 5;

    private final Router router;
    private final long deadlineNanos;
    private final @Nullable TransactionId own;
    private final Consumer<Completion<R>> send;
    private final Completion<R> completion;
    private int attempts;

    /**
     * @param own the transaction that the operation is part of: it waits only for younger ones, so there is no deadlock
     */
    BlockedRequests(
            Router router,
            long deadlineNanos,
            @Nullable TransactionId own,
            Consumer<Completion<R>> send,
            Completion<R> completion) {
        this.router = router;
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
        if (blocker == null || (own != null && !blocker.overdue() && own.compareTo(blocker.transaction()) > 0)) {
            completion.success(result);
        } else if (++attempts <= QUIET_ATTEMPTS && !blocker.overdue()) {
            sendLater(blocker);
        } else {
            write(new TransactionCommand.Resolve(blocker.transaction(), blocker.overdue()), blocker, answer -> {
                if (answer instanceof TransactionResult.Decided decided && (decided.committed() || decided.aborted())) {
                    write(
                            new TransactionCommand.Finish(blocker.transaction(), blocker.slot(), decided.committed()),
                            blocker,
                            done -> send());
                } else {
                    sendLater(blocker);
                }
            });
        }
    }

    private void write(TransactionCommand command, Blocker blocker, Consumer<CommandResult> then) {
        new Requests(router, false)
                .write(command.slot(), command, Router.ALWAYS_ADMITTED, deadlineNanos, new Completion<>() {
                    @Override
                    public void success(CommandResult result) {
                        then.accept(result);
                    }

                    @Override
                    public void failure(ElastickvException failure) {
                        sendLater(blocker);
                    }
                });
    }

    private void sendLater(Blocker blocker) {
        long pauseNanos = router.scheduler().backoffNanos(attempts);
        if (deadlineNanos - router.scheduler().nanoTime() > pauseNanos) {
            router.scheduler().after(pauseNanos, this::send);
        } else {
            failure(new UnavailableException(
                    "slot " + blocker.slot() + ": a key is locked by a transaction that was not committed or aborted in"
                            + " time; the outcome of the transaction is stored in its primary slot, so"
                            + " check that the shard of slot "
                            + blocker.transaction().primarySlot() + " is available, and retry"));
        }
    }

    @Override
    public void failure(ElastickvException failure) {
        completion.failure(failure);
    }
}
