package io.elastickv.embedded.internal.client.coordination;

import io.elastickv.api.Fence;
import io.elastickv.api.Grant;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.client.ApiMapping;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.CoordinationAnswer;
import io.elastickv.embedded.internal.command.CoordinationQuery;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.Ticket;
import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One ticket, from its request to its end: waits for its turn, and renews it. None of that needs a thread of the
 * application. Thread-safe.
 */
final class TicketLease implements Grant {
    private static final Logger LOG = LoggerFactory.getLogger(TicketLease.class);
    private static final long RETRY_NANOS = 100_000_000L;
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);

    /** True once it is granted, false if it ends before. */
    final CompletableFuture<Boolean> granted = new CompletableFuture<>();

    /** Completes on any thread. */
    final CompletableFuture<Boolean> over = new CompletableFuture<>();

    private final Store callers;
    private final Store store;
    private final String name;
    private final byte[] encodedName;
    private final Ticket ticket;
    private final long leaseNanos;
    private final AtomicLong validUntilNanos = new AtomicLong(System.nanoTime());
    private volatile long token;
    private volatile Runnable cancelTick = () -> {};

    TicketLease(Store store, String name, Ticket ticket) {
        this.callers = store;
        this.store = store.direct();
        this.name = name;
        this.encodedName = ApiMapping.checkName(name);
        this.ticket = ticket;
        this.leaseNanos = TimeUnit.MILLISECONDS.toNanos(ticket.leaseMillis());
    }

    /** Gives the shard's answer: a token, or what stands for none. */
    CompletableFuture<Long> request(boolean waits) {
        return send(waits ? LeaseCommand.Action.QUEUE : LeaseCommand.Action.TRY).thenApply(answer -> {
            if (answer >= Ticket.WAITING && over.isDone()) {
                Futures.ignore(
                        send(LeaseCommand.Action.RELEASE),
                        "releasing a lock lease"); // the first may have overtaken this
            } else if (answer >= Ticket.WAITING) {
                tickLater();
                awaitTurn();
            }
            return answer;
        });
    }

    private CompletableFuture<Long> send(LeaseCommand.Action action) {
        // The shard's lease begins later than this one, and lasts a tenth longer, for clocks that differ in speed.
        long untilNanos = System.nanoTime() + leaseNanos - leaseNanos / 10;
        return store.write(new LeaseCommand(KeySlot.of(encodedName), encodedName, action, ticket))
                .thenApply(result -> {
                    long answer = ((CoordinationResult.Leased) result).token();
                    if (answer < Ticket.WAITING) {
                        end();
                    } else {
                        validUntilNanos.updateAndGet(before -> untilNanos - before > 0 ? untilNanos : before);
                        accept(answer);
                    }
                    return answer;
                });
    }

    private long leftNanos() {
        return validUntilNanos.get() - System.nanoTime();
    }

    /** A grant of which little is left, as after an outage, is renewed before it counts. */
    private void accept(long answer) {
        if (answer > 0 && leftNanos() > leaseNanos / 3) {
            token = answer;
            granted.complete(true);
        }
    }

    private void tickLater() {
        // At a multiple of a twentieth of the lease, so that the renewals of many tickets share rounds.
        long pauseNanos = leaseNanos / 4 - Math.floorMod(System.nanoTime(), leaseNanos / 20);
        cancelTick = store.after(token == 0 ? pauseNanos : Math.min(pauseNanos, leftNanos()), this::tick);
    }

    private void tick() {
        if (over.isDone() || store.hasEnded()) {
            end();
        } else if (token != 0 && leftNanos() <= 0) {
            LOG.warn(
                    "node {} has lost its grant of {} (a lock, permit or leadership) because the lease"
                            + " could not be renewed in time",
                    ticket.owner(),
                    name);
            Futures.ignore(release(), "releasing a lock lease");
        } else {
            Futures.ignore(send(LeaseCommand.Action.RENEW), "renewing a lock lease");
            tickLater();
        }
    }

    private void awaitTurn() {
        if (granted.isDone() || store.hasEnded()) {
            return;
        }
        CompletableFuture<Long> looked = store.withTimeout(POLL_TIMEOUT)
                .read(
                        new CoordinationQuery.Turn(KeySlot.of(encodedName), encodedName, ticket.id()),
                        CoordinationAnswer.Turn.class)
                .thenCompose(turn -> {
                    accept(turn.token());
                    boolean settled = granted.isDone() || (turn.token() == Ticket.WAITING && !turn.stale());
                    return settled ? CompletableFuture.completedFuture(turn.token()) : send(LeaseCommand.Action.RENEW);
                });
        Futures.consume(looked, answer -> awaitTurn(), failure -> store.after(RETRY_NANOS, this::awaitTurn));
    }

    private boolean end() {
        cancelTick.run();
        granted.complete(false);
        return over.complete(true);
    }

    /** Never fails. */
    CompletableFuture<Boolean> release() {
        return end() ? send(LeaseCommand.Action.RELEASE).handle((answer, failure) -> failure == null) : over;
    }

    @Override
    public Fence fence() {
        return new Fence(name, token);
    }

    @Override
    public boolean isHeld() {
        return !over.isDone() && leftNanos() > 0;
    }

    @Override
    public CompletableFuture<Void> ended() {
        return over.thenRunAsync(() -> {}, callers::callback);
    }

    @Override
    public void close() {
        release().join();
    }
}
