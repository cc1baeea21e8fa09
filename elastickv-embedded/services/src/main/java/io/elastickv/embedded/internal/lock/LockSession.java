package io.elastickv.embedded.internal.lock;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.field.SlotNumber;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.query.CoordinationAnswer;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * One lease that is shared by all of this node's lock requests (tickets) that have the same lease duration (ADR 0032).
 * The session renews its tickets with one command per shard. One long poll per shard tells the session which tickets
 * have been granted. Runs on the node's {@link SerialExecutor}.
 */
final class LockSession {
    /**
     * The minimum interval between two checks of all tickets (lock requests). Without a minimum, many tickets that
     * expire in quick succession would each trigger such a check.
     */
    private static final long MIN_TICK_NANOS = 10_000_000L;

    private static final int MANY_TICKETS = 500;

    final long id;
    private final Store store;
    private final Store urgentStore;
    private final long leaseNanos;
    private final Consumer<LockSession> onIdle;
    private final SessionPolls polls;
    private final RequestWindow releases;

    /**
     * The session's lock requests by ticket ID. A request stays in this map until the shard has confirmed the release.
     */
    private final Map<Long, SessionClaim> claims = new LinkedHashMap<>();

    private long lastTicket;
    private boolean tickPending;
    private long tickNanos;
    private Runnable cancelTick = () -> {};

    /**
     * Creates a session without tickets.
     *
     * @param urgentStore sends the renewals, whose timers and results must not wait behind a burst of other requests
     * @param onIdle receives the session when the session has no tickets left to renew
     */
    LockSession(Store store, Store urgentStore, long leaseNanos, Consumer<LockSession> onIdle) {
        this.id = store.scheduler().randomId();
        this.store = store;
        this.urgentStore = urgentStore;
        this.leaseNanos = leaseNanos;
        this.onIdle = onIdle;
        this.releases = new RequestWindow(store);
        this.polls = new SessionPolls(store, id, this::onNews);
    }

    private final class SessionClaim extends LockClaim {
        final int slot;

        /** Whether the shard has added the ticket. */
        boolean admitted;

        /** Whether the latest renewal of the ticket is in flight. */
        boolean renewing;

        /** The time at which the latest renewal was sent. */
        long renewingNanos;

        SessionClaim(Ticket ticket, int slot, String description) {
            super(LockSession.this.store, ticket, description);
            this.slot = slot;
        }

        /**
         * Returns whether the next lease renewal should include this ticket (lock request). If a renewal stays
         * unanswered for an eighth of the lease, the message may be lost, so the ticket is sent again. A session with
         * many tickets resends only after three eighths of the lease, because large extra commands would make a slow
         * shard even slower.
         */
        boolean needsRenewal(long nowNanos) {
            long repeatNanos = leaseNanos / 8 * (claims.size() < MANY_TICKETS ? 1 : 3);
            return nowNanos - renewedNanos() >= leaseNanos / 16
                    && !leaseCoversHoldTime()
                    && (!renewing || nowNanos - renewingNanos >= repeatNanos);
        }

        /**
         * Sends the release of the ticket (lock request), and retries until the release succeeds. Waiting for the
         * ticket to expire would not work, because the session's other tickets may keep renewing the shared lease.
         */
        @Override
        void sendRelease() {
            long deadlineNanos = store.deadlineNanos();
            releases.submit(slot, progressNanos -> {
                CompletableFuture<?> sent =
                        store.until(deadlineNanos).write(new CoordinationCommand.Release(slot, id, ticket.id()));
                Futures.consume(sent, done -> gone(), failure -> {
                    released.complete(false);
                    if (!store.hasEnded()) {
                        store.after(Backoff.LEASE.firstNanos(), this::sendRelease);
                    }
                });
                return sent;
            });
        }

        @Override
        void gone() {
            if (claims.remove(ticket.id(), this) && admitted) {
                polls.remove(slot);
            }
            super.gone();
        }
    }

    long nextTicketId() {
        return ++lastTicket;
    }

    int size() {
        return claims.size();
    }

    /** Sends a command that adds a ticket to this session. */
    LockClaim add(CoordinationCommand command, long deadlineNanos, Ticket ticket, String description) {
        SessionClaim claim = new SessionClaim(ticket, command.slot(), description);
        claims.put(ticket.id(), claim);
        tickWithin(LockClaim.renewalPauseNanos(leaseNanos, store.nanoTime()));
        Futures.consume(
                store.until(deadlineNanos).write(command).thenApply(CoordinationResult.Leased.class::cast),
                answer -> {
                    if (answer.token() >= Ticket.WAITING && claims.containsKey(ticket.id())) {
                        claim.admitted = true;
                        polls.add(claim.slot);
                    }
                    claim.onAnswer(answer.token());
                },
                claim::onRequestFailed);
        return claim;
    }

    private void onNews(CoordinationAnswer.TicketState state) {
        SessionClaim claim = claims.get(state.id());
        if (claim == null) {
            // The shard reports a lock request that this node has already given up. This can happen if the request got
            // no answer, the node sent a release, and the shard applied the delayed request only after that release.
            // Send another release, or the request would stay in the shard.
            SessionClaim stray = new SessionClaim(new Ticket(state.id(), 0, 0, 0, ""), state.slot(), "");
            stray.sendRelease();
        } else if (state.token() > 0) {
            claim.offer(state.token());
        } else {
            claim.withdraw();
        }
    }

    private void tickWithin(long nanos) {
        long dueNanos = store.nanoTime() + nanos;
        if (!tickPending || dueNanos - tickNanos < 0) {
            cancelTick.run();
            tickPending = true;
            tickNanos = dueNanos;
            cancelTick = urgentStore.after(nanos, this::tick);
        }
    }

    private void tick() {
        cancelTick.run();
        tickPending = false;
        if (store.hasEnded()) {
            List.copyOf(claims.values()).forEach(SessionClaim::gone);
        }
        if (claims.isEmpty()) {
            onIdle.accept(this);
            return;
        }
        long nowNanos = store.nanoTime();
        long pauseNanos = LockClaim.renewalPauseNanos(leaseNanos, nowNanos);
        NavigableSet<SlotNumber> due = new TreeSet<>();
        for (SessionClaim claim : List.copyOf(claims.values())) {
            if (!claim.admitted || claim.releaseIfExpired()) {
                continue;
            }
            if (claim.token() != 0) {
                pauseNanos = Math.min(pauseNanos, claim.leftNanos());
            }
            if (claim.needsRenewal(nowNanos)) {
                claim.renewing = true;
                claim.renewingNanos = nowNanos;
                due.add(new SlotNumber(claim.slot, claim.ticket.id()));
            }
        }
        tickWithin(Math.max(MIN_TICK_NANOS, pauseNanos));
        for (List<SlotNumber> tickets : byShard(due)) {
            Futures.consume(
                    sendAll(tickets, this::renew),
                    done -> renewalEnded(tickets, nowNanos, Math.max(0, nowNanos + leaseNanos / 4 - store.nanoTime())),
                    failure -> renewalEnded(tickets, nowNanos, Backoff.LEASE.firstNanos()));
        }
    }

    /**
     * Records that a lease renewal for {@code tickets} (lock requests) has ended. A check for due renewals may have
     * skipped these tickets while their renewal was in flight. The method therefore schedules another check within
     * {@code pauseNanos}.
     */
    private void renewalEnded(List<SlotNumber> tickets, long sentNanos, long pauseNanos) {
        claimsOf(tickets).filter(claim -> claim.renewingNanos == sentNanos).forEach(claim -> claim.renewing = false);
        if (!claims.isEmpty()) {
            tickWithin(pauseNanos);
        }
    }

    private CompletableFuture<Integer> renew(List<SlotNumber> tickets) {
        long sentNanos = store.nanoTime();
        return urgentStore
                .write(new CoordinationCommand.Renew(tickets.get(0).slot(), id, tickets))
                .thenApply(result -> {
                    CoordinationResult.Renewed renewed = (CoordinationResult.Renewed) result;
                    claimsOf(renewed.lost()).forEach(SessionClaim::gone);
                    claimsOf(tickets)
                            .filter(claim -> claim.slot <= renewed.lastSlot())
                            .forEach(claim -> claim.renewed(sentNanos));
                    return renewed.lastSlot();
                });
    }

    private Stream<SessionClaim> claimsOf(List<SlotNumber> tickets) {
        return tickets.stream().flatMap(ticket -> Stream.ofNullable(claims.get(ticket.number())));
    }

    /** Groups items by the shards that own their slots, as far as this node knows the shards. */
    private List<List<SlotNumber>> byShard(NavigableSet<SlotNumber> items) {
        List<List<SlotNumber>> groups = new ArrayList<>();
        if (!items.isEmpty()) {
            for (SlotRange slots :
                    store.shards().byOwner(items.first().slot(), items.last().slot())) {
                Collection<SlotNumber> group =
                        items.subSet(new SlotNumber(slots.first(), 0), new SlotNumber(slots.last() + 1, 0));
                if (!group.isEmpty()) {
                    groups.add(List.copyOf(group));
                }
            }
        }
        return groups;
    }

    /**
     * Sends all the items, which must be sorted by slot, in one command. After a shard split, the receiving shard may
     * no longer own all of the items' slots. The items in the moved slots are then sent again in further commands.
     *
     * @param send sends one command and returns the last slot of the shard that applied the command
     */
    private static CompletableFuture<Boolean> sendAll(
            List<SlotNumber> items, Function<List<SlotNumber>, CompletableFuture<Integer>> send) {
        if (items.isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        return send.apply(items)
                .thenCompose(lastSlot -> sendAll(
                        items.stream().filter(item -> item.slot() > lastSlot).toList(), send));
    }

    /** Ends all tickets with one command per shard. The future completes when the shards have answered. */
    CompletableFuture<?> close() {
        NavigableSet<SlotNumber> records = new TreeSet<>();
        List<CompletableFuture<Boolean>> pending = new ArrayList<>();
        for (SessionClaim claim : List.copyOf(claims.values())) {
            records.add(new SlotNumber(claim.slot, CoordinationCommand.EndSession.ANY_VERSION));
            if (claim.answered.isDone()) {
                claim.gone();
            } else {
                claim.withdraw();
                pending.add(claim.released);
            }
        }
        byShard(records).forEach(group -> pending.add(sendAll(group, this::end)));
        return Futures.all(pending.stream());
    }

    private CompletableFuture<Integer> end(List<SlotNumber> records) {
        return store.write(new CoordinationCommand.EndSession(records.get(0).slot(), id, records))
                .thenApply(result -> ((CommandResult.Covered) result).lastSlot());
    }
}
