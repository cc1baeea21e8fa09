package io.elastickv.embedded.internal.client.coordination;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationAnswer;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.SlotVersion;
import io.elastickv.embedded.internal.command.Ticket;
import io.elastickv.embedded.internal.common.Futures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The lease that covers all tickets of this node with one lease duration (ADR 0032). The session renews its tickets
 * with one command per shard, and learns of grants through one poll per shard. Runs on the node's
 * {@link SerialExecutor}.
 */
final class LockSession {
    /** Keeps tickets that expire one shortly after another from causing a renewal each. */
    private static final long MIN_TICK_NANOS = 10_000_000L;

    final long id;
    private final Store store;
    private final long leaseNanos;
    private final Consumer<LockSession> onIdle;
    private final SessionPolls polls;

    /** The claims by ticket ID. A claim stays here until the shard has confirmed its release. */
    private final Map<Long, SessionClaim> claims = new LinkedHashMap<>();

    private long lastTicket;
    private boolean tickPending;
    private long tickNanos;
    private Runnable cancelTick = () -> {};

    /**
     * Creates a session without tickets.
     *
     * @param onIdle receives the session when the session has no tickets left to renew
     */
    LockSession(Store store, long leaseNanos, Consumer<LockSession> onIdle) {
        this.id = store.scheduler().randomId();
        this.store = store;
        this.leaseNanos = leaseNanos;
        this.onIdle = onIdle;
        this.polls = new SessionPolls(store, id, this::onNews);
    }

    private final class SessionClaim extends Claim {
        final int slot;

        /** The version at which the session's record in the slot was created, or 0 until the ticket is admitted. */
        long recordCreated;

        SessionClaim(Ticket ticket, int slot, String description) {
            super(LockSession.this.store, ticket, description);
            this.slot = slot;
        }

        /** Never gives up, because the session's other tickets may keep renewing the record that covers this ticket. */
        @Override
        void sendRelease() {
            Futures.consume(
                    store.write(new CoordinationCommand.Release(slot, id, ticket.id())), done -> gone(), failure -> {
                        released.complete(false);
                        if (!store.hasEnded()) {
                            store.after(RETRY_NANOS, this::sendRelease);
                        }
                    });
        }

        @Override
        void gone() {
            if (claims.remove(ticket.id(), this) && recordCreated != 0) {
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

    /**
     * Sends a command that adds a ticket to this session.
     *
     * @param bytes the size with which the command counts against the node's limit for requests in flight
     */
    Claim add(CoordinationCommand command, int bytes, Ticket ticket, String description) {
        SessionClaim claim = new SessionClaim(ticket, command.slot(), description);
        claims.put(ticket.id(), claim);
        tickWithin(Claim.renewalPauseNanos(leaseNanos, store.nanoTime()));
        Futures.consume(
                store.write(command.slot(), command, bytes).thenApply(CoordinationResult.Admitted.class::cast),
                admitted -> {
                    if (admitted.recordCreated() != 0 && claims.containsKey(ticket.id())) {
                        claim.recordCreated = admitted.recordCreated();
                        polls.add(claim.slot);
                    }
                    claim.onAnswer(admitted.token());
                },
                claim::onRequestFailed);
        return claim;
    }

    private void onNews(CoordinationAnswer.TicketState state) {
        SessionClaim claim = claims.get(state.id());
        if (claim == null) {
            // A request whose outcome was unknown can be applied after its release, and must then be released again.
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
            cancelTick = store.after(nanos, this::tick);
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
        long pauseNanos = Claim.renewalPauseNanos(leaseNanos, nowNanos);
        NavigableMap<SlotVersion, List<SessionClaim>> due = new TreeMap<>();
        for (SessionClaim claim : List.copyOf(claims.values())) {
            if (claim.recordCreated == 0 || claim.releaseIfExpired()) {
                continue;
            }
            if (claim.token() != 0) {
                pauseNanos = Math.min(pauseNanos, claim.leftNanos());
            }
            if (nowNanos - claim.renewedNanos() >= leaseNanos / 16) {
                due.computeIfAbsent(new SlotVersion(claim.slot, claim.recordCreated), record -> new ArrayList<>())
                        .add(claim);
            }
        }
        tickWithin(Math.max(MIN_TICK_NANOS, pauseNanos));
        for (List<SlotVersion> records : byShard(due.navigableKeySet())) {
            Futures.consume(sendAll(records, part -> renew(part, due)), done -> {}, failure -> {
                if (!claims.isEmpty()) {
                    tickWithin(Claim.RETRY_NANOS);
                }
            });
        }
    }

    private CompletableFuture<Integer> renew(List<SlotVersion> records, Map<SlotVersion, List<SessionClaim>> covered) {
        long sentNanos = store.nanoTime();
        return store.write(new CoordinationCommand.Renew(records.get(0).slot(), id, records))
                .thenApply(result -> {
                    CoordinationResult.Renewed renewed = (CoordinationResult.Renewed) result;
                    Set<SlotVersion> lost = new HashSet<>(renewed.lost());
                    for (SlotVersion record : records) {
                        List<SessionClaim> ofRecord = covered.getOrDefault(record, List.of());
                        if (lost.contains(record)) {
                            ofRecord.forEach(SessionClaim::gone);
                        } else if (record.slot() <= renewed.lastSlot()) {
                            ofRecord.forEach(claim -> claim.renewed(sentNanos));
                        }
                    }
                    return renewed.lastSlot();
                });
    }

    /** Groups records by the shards that own their slots, as far as this node knows the shards. */
    private List<List<SlotVersion>> byShard(NavigableSet<SlotVersion> records) {
        List<List<SlotVersion>> groups = new ArrayList<>();
        if (!records.isEmpty()) {
            for (SlotRange slots :
                    store.byOwner(records.first().slot(), records.last().slot())) {
                Collection<SlotVersion> group =
                        records.subSet(new SlotVersion(slots.first(), 0), new SlotVersion(slots.last() + 1, 0));
                if (!group.isEmpty()) {
                    groups.add(List.copyOf(group));
                }
            }
        }
        return groups;
    }

    /**
     * Sends a command for sorted records, and further commands for the records that a split has moved elsewhere.
     *
     * @param send sends one command and returns the last slot of the shard that applied the command
     */
    private static CompletableFuture<Boolean> sendAll(
            List<SlotVersion> records, Function<List<SlotVersion>, CompletableFuture<Integer>> send) {
        if (records.isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        return send.apply(records)
                .thenCompose(lastSlot -> sendAll(
                        records.stream()
                                .filter(record -> record.slot() > lastSlot)
                                .toList(),
                        send));
    }

    /** Ends all tickets with one command per shard. The future completes when the shards have answered. */
    CompletableFuture<?> close() {
        NavigableSet<SlotVersion> records = new TreeSet<>();
        List<CompletableFuture<Boolean>> pending = new ArrayList<>();
        for (SessionClaim claim : List.copyOf(claims.values())) {
            records.add(new SlotVersion(claim.slot, CoordinationCommand.EndSession.ANY_VERSION));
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

    private CompletableFuture<Integer> end(List<SlotVersion> records) {
        return store.write(new CoordinationCommand.EndSession(records.get(0).slot(), id, records))
                .thenApply(result -> ((CommandResult.Covered) result).lastSlot());
    }
}
