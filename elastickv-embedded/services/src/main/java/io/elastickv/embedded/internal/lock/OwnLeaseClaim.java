package io.elastickv.embedded.internal.lock;

import io.elastickv.embedded.internal.client.ShardPolls;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.LeaseCommand.Action;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.query.CoordinationAnswer;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import java.util.concurrent.CompletableFuture;

/**
 * A lock request in the form that cluster version 2 uses. Each such request has a separate lease. This class renews the
 * lease, and polls the shard until the request is granted.
 */
final class OwnLeaseClaim extends LockClaim {
    private final Wanted wanted;
    private Runnable cancelTick = () -> {};

    OwnLeaseClaim(Store store, Ticket ticket, Wanted wanted) {
        super(store, ticket, wanted.description());
        this.wanted = wanted;
        Futures.ignore(over.thenRun(() -> cancelTick.run()), "stopping the renewals of a ticket");
    }

    void request(boolean waits, long deadlineNanos) {
        Futures.consume(
                send(store.until(deadlineNanos), waits ? Action.QUEUE : Action.TRY),
                answer -> {
                    if (onAnswer(answer)) {
                        tickLater();
                        awaitTurn();
                    }
                },
                this::onRequestFailed);
    }

    private CompletableFuture<Long> send(Store through, Action action) {
        return through.write(new LeaseCommand(wanted.slot(), wanted.encodedName(), action, ticket))
                .thenApply(result -> ((CoordinationResult.Leased) result).token());
    }

    private CompletableFuture<Long> renew() {
        long sentNanos = store.nanoTime();
        return send(store, Action.RENEW).thenApply(answer -> {
            if (answer < Ticket.WAITING) {
                gone();
            } else {
                renewed(sentNanos);
                offer(answer);
            }
            return answer;
        });
    }

    private void tickLater() {
        long pauseNanos = renewalPauseNanos(leaseNanos, store.nanoTime());
        cancelTick = store.after(token() == 0 ? pauseNanos : Math.min(pauseNanos, leftNanos()), this::tick);
    }

    private void tick() {
        if (store.hasEnded()) {
            gone();
        } else if (!releaseIfExpired()) {
            Futures.ignore(renew(), "renewing a lock lease");
            tickLater();
        }
    }

    private void awaitTurn() {
        if (!granted.isDone() && !store.hasEnded()) {
            ShardPolls.send(store, this::readTurn, answer -> awaitTurn(), this::awaitTurn);
        }
    }

    private CompletableFuture<Long> readTurn(Store through) {
        return through.read(
                        new CoordinationQuery.Turn(wanted.slot(), wanted.encodedName(), ticket.id()),
                        CoordinationAnswer.Turn.class)
                .thenCompose(turn -> {
                    offer(turn.token());
                    boolean settled = granted.isDone() || (turn.token() == Ticket.WAITING && !turn.stale());
                    return settled ? CompletableFuture.completedFuture(turn.token()) : renew();
                });
    }

    @Override
    void sendRelease() {
        releaseUntil(store.deadlineNanos() + leaseNanos);
    }

    private void releaseUntil(long leaseOverNanos) {
        Futures.consume(send(store, Action.RELEASE), answer -> gone(), failure -> {
            released.complete(false);
            if (!store.hasEnded() && store.nanoTime() - leaseOverNanos < 0) {
                store.after(Backoff.LEASE.firstNanos(), () -> releaseUntil(leaseOverNanos));
            }
        });
    }
}
