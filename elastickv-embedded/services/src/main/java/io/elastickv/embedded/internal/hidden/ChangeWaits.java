package io.elastickv.embedded.internal.hidden;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.command.query.KeyWaitAnswer;
import io.elastickv.embedded.internal.command.query.KeyWaitQuery;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets callers wait until keys change (ADR 0057). Thread-safe.
 *
 * <p>For each shard, the node keeps one <em>wait set</em> at the shard's leader, and one poll that the leader answers
 * when a key of the wait set changes. Each key is sent to the leader only once, so the cost of idle waiting does not
 * depend on the number of keys. If the leader does not know the wait set, for example after a leader change or a split,
 * the node sends all keys again in a new wait set.
 */
final class ChangeWaits {
    /** The timeout of one query, which does not depend on the node's timeout because a poll takes about a second. */
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);

    private static final int MAX_KEYS_PER_QUERY = 1_000;
    private static final int MAX_BYTES_PER_QUERY = 256 << 10;

    /**
     * The number by which the cancelled waits at a shard may exceed the active waits before this node cleans up. The
     * node does not tell the shard's leader when a caller stops waiting for a key, so cancelled waits accumulate at the
     * leader. To clean up, the node starts a new wait set that contains only the active waits.
     */
    private static final int MAX_EXTRA_CANCELLED = 1_024;

    /** A wait set of this age is replaced if it has any cancelled wait, which would keep an empty queue stored. */
    private static final long MAX_AGE_WITH_CANCELLED_NANOS =
            Duration.ofMinutes(4).toNanos();

    private record Subject(Bytes key, long version) {}

    /** All callers that wait for the same version of the same key. */
    private static final class Wait {
        final Subject subject;
        final long ticket;
        final int slot;

        @SuppressWarnings("UndefinedEquals") // Futures are compared by identity.
        final Set<CompletableFuture<@Nullable Void>> callers = new LinkedHashSet<>();

        Wait(Subject subject, long ticket) {
            this.subject = subject;
            this.ticket = ticket;
            this.slot = KeySlot.of(subject.key);
        }
    }

    /** The waits in consecutive slots that probably belong to one shard. */
    private final class WaitSet {
        final long id = store.scheduler().randomId();
        final long createdNanos = store.nanoTime();
        final int firstSlot;
        final int lastSlot;
        final Map<Long, Wait> byTicket = new LinkedHashMap<>();
        final Set<Wait> unsent = new LinkedHashSet<>();

        /** The number of queries with additions that the leader has answered. */
        long sequence;

        List<Long> received = List.of();
        int cancelled;
        boolean paused;
        boolean adding;
        boolean polling;

        WaitSet(int firstSlot, int lastSlot) {
            this.firstSlot = firstSlot;
            this.lastSlot = lastSlot;
        }

        void add(Wait wait) {
            byTicket.put(wait.ticket, wait);
            unsent.add(wait);
        }
    }

    private final Store store;
    private final Store callbacks;

    @GuardedBy("this")
    private final Map<Subject, Wait> waits = new HashMap<>();

    @GuardedBy("this")
    private final NavigableMap<Integer, WaitSet> setsByFirstSlot = new TreeMap<>();

    @GuardedBy("this")
    private long lastTicket;

    /** @param store the store whose executor completes the callers' futures */
    ChangeWaits(Store store) {
        this.store = store.direct();
        this.callbacks = store;
    }

    /** Implements {@link io.elastickv.embedded.internal.shared.NodeInternals#awaitChange}. */
    @SuppressWarnings("GuardedBy") // update runs its argument with the lock held.
    CompletableFuture<@Nullable Void> await(Bytes key, long version) {
        try {
            ApiMapping.checkKey(key);
        } catch (InvalidRequestException e) {
            return CompletableFuture.failedFuture(e);
        }
        Subject subject = new Subject(key, version);
        CompletableFuture<@Nullable Void> changed = new CompletableFuture<>();
        update(effects -> {
            Wait wait = waits.get(subject);
            if (wait == null) {
                wait = new Wait(subject, ++lastTicket);
                waits.put(subject, wait);
                WaitSet set = setOf(wait.slot);
                set.add(wait);
                sendQueries(set, effects);
            }
            wait.callers.add(changed);
        });
        Futures.consume(changed, done -> leave(subject, changed), failure -> leave(subject, changed));
        return changed;
    }

    /**
     * Changes the state while holding the lock. The change collects its effects, such as sending queries, and the
     * effects run after the lock has been released.
     */
    private void update(Consumer<List<Runnable>> change) {
        List<Runnable> effects = new ArrayList<>();
        synchronized (this) {
            change.accept(effects);
        }
        effects.forEach(Runnable::run);
    }

    // Futures are compared by identity, and update runs its argument with the lock held.
    @SuppressWarnings({"CollectionUndefinedEquality", "GuardedBy"})
    private void leave(Subject subject, CompletableFuture<@Nullable Void> caller) {
        update(effects -> {
            Wait wait = waits.get(subject);
            if (wait == null || !wait.callers.remove(caller) || !wait.callers.isEmpty()) {
                return;
            }
            waits.remove(subject);
            WaitSet set = setOf(wait.slot);
            set.byTicket.remove(wait.ticket);
            if (!set.unsent.remove(wait) && ++set.cancelled > set.byTicket.size() + MAX_EXTRA_CANCELLED) {
                replace(set, set.lastSlot, 0, effects);
            }
        });
    }

    /** Returns the wait set that covers a slot, and creates the wait set if there is none. */
    @GuardedBy("this")
    private WaitSet setOf(int slot) {
        Map.Entry<Integer, WaitSet> below = setsByFirstSlot.floorEntry(slot);
        int firstFree = below == null ? 0 : below.getValue().lastSlot + 1;
        if (below != null && slot < firstFree) {
            return below.getValue();
        }
        int lastFree = Objects.requireNonNullElse(setsByFirstSlot.higherKey(slot), KeySlot.COUNT) - 1;
        SlotRange run = store.shards().byOwner(firstFree, lastFree).stream()
                .filter(range -> range.first() <= slot && slot <= range.last())
                .findFirst()
                .orElse(new SlotRange(slot, slot));
        WaitSet set = new WaitSet(run.first(), run.last());
        setsByFirstSlot.put(set.firstSlot, set);
        return set;
    }

    /** Sends the queries that are due. At most one query with additions and one poll are in flight for a wait set. */
    @GuardedBy("this")
    private void sendQueries(WaitSet set, List<Runnable> effects) {
        if (set.paused) {
            return;
        } else if (set.byTicket.isEmpty() && !set.adding && !set.polling && set.received.isEmpty()) {
            setsByFirstSlot.remove(set.firstSlot, set);
            return;
        }
        if (!set.adding && !set.unsent.isEmpty()) {
            set.adding = true;
            send(set, new KeyWaitQuery(set.firstSlot, set.id, set.sequence + 1, takeUnsent(set), List.of()), effects);
        }
        if (!set.polling && set.sequence > 0) {
            set.polling = true;
            send(set, new KeyWaitQuery(set.firstSlot, set.id, set.sequence, List.of(), set.received), effects);
        }
    }

    private static List<KeyWaitQuery.Item> takeUnsent(WaitSet set) {
        List<KeyWaitQuery.Item> items = new ArrayList<>();
        Iterator<Wait> unsent = set.unsent.iterator();
        for (int bytes = 0; unsent.hasNext() && items.size() < MAX_KEYS_PER_QUERY && bytes < MAX_BYTES_PER_QUERY; ) {
            Wait wait = unsent.next();
            unsent.remove();
            items.add(new KeyWaitQuery.Item(wait.ticket, UnsafeBytes.array(wait.subject.key), wait.subject.version));
            bytes += wait.subject.key.length();
        }
        return items;
    }

    @SuppressWarnings("GuardedBy") // update runs its argument with the lock held.
    private void send(WaitSet set, KeyWaitQuery query, List<Runnable> effects) {
        effects.add(() -> Futures.consume(
                store.withTimeout(QUERY_TIMEOUT).readSince(ClusterFeature.KEY_WAITS, query, KeyWaitAnswer.class),
                answer -> update(next -> answered(set, query, answer, next)),
                failure -> update(next -> failed(set, Futures.cause(failure), next))));
    }

    @GuardedBy("this")
    private void answered(WaitSet set, KeyWaitQuery query, KeyWaitAnswer answer, List<Runnable> effects) {
        if (!isCurrent(set)) {
            return;
        }
        for (Long ticket : answer.changed()) {
            Wait wait = set.byTicket.remove(ticket);
            if (wait != null) {
                end(wait, caller -> caller.complete(null), effects);
            }
        }
        if (!answer.known() || answer.lastSlot() < set.lastSlot) {
            replace(set, Math.min(answer.lastSlot(), set.lastSlot), Backoff.RESEND.firstNanos(), effects);
            return;
        }
        if (set.cancelled > 0 && store.nanoTime() - set.createdNanos > MAX_AGE_WITH_CANCELLED_NANOS) {
            replace(set, set.lastSlot, 0, effects);
            return;
        }
        if (query.isPoll()) {
            set.polling = false;
            set.received = answer.changed();
        } else {
            set.adding = false;
            set.sequence = query.sequence();
        }
        sendQueries(set, effects);
    }

    @GuardedBy("this")
    private void end(Wait wait, Consumer<CompletableFuture<@Nullable Void>> completion, List<Runnable> effects) {
        waits.remove(wait.subject);
        wait.callers.forEach(caller -> effects.add(() -> callbacks.callback(() -> completion.accept(caller))));
    }

    @GuardedBy("this")
    private void failed(WaitSet set, Throwable failure, List<Runnable> effects) {
        if (!isCurrent(set)) {
            return;
        }
        if (store.hasEnded() || !store.isActive(ClusterFeature.KEY_WAITS)) {
            setsByFirstSlot.remove(set.firstSlot);
            set.byTicket.values().forEach(wait -> end(wait, caller -> caller.completeExceptionally(failure), effects));
        } else {
            replace(set, set.lastSlot, Backoff.RESEND.firstNanos(), effects);
        }
    }

    /**
     * Replaces a wait set with a new one, and sends all its keys to the leader again after {@code pauseNanos}. A wait
     * set holds the keys that this node waits for in one shard's range of slots.
     *
     * <p>The new wait set ends at {@code lastSlot}. If the old wait set covered further slots, for example because the
     * shard has been split since, those slots now belong to another shard, and their keys go into a second new wait
     * set.
     */
    @GuardedBy("this")
    @SuppressWarnings("GuardedBy") // update runs its argument with the lock held.
    private void replace(WaitSet old, int lastSlot, long pauseNanos, List<Runnable> effects) {
        List<WaitSet> parts = new ArrayList<>(List.of(new WaitSet(old.firstSlot, lastSlot)));
        if (lastSlot < old.lastSlot) {
            parts.add(new WaitSet(lastSlot + 1, old.lastSlot));
        }
        old.byTicket
                .values()
                .forEach(wait -> parts.get(wait.slot <= lastSlot ? 0 : 1).add(wait));
        for (WaitSet part : parts) {
            setsByFirstSlot.put(part.firstSlot, part);
            part.paused = true;
            effects.add(() -> store.after(
                    pauseNanos,
                    () -> update(next -> {
                        part.paused = false;
                        sendQueries(part, next);
                    })));
        }
    }

    @GuardedBy("this")
    private boolean isCurrent(WaitSet set) {
        return setsByFirstSlot.get(set.firstSlot) == set;
    }
}
