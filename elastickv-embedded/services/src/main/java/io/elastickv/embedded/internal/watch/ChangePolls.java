package io.elastickv.embedded.internal.watch;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.client.ShardPolls;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.BlockWatchCommand;
import io.elastickv.embedded.internal.command.HistoryCommand;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.query.SlotAnswer.Changes;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.watch.state.Feeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Polls the shards for the changes of all watches of a node. Subscribers that watch the same keys and have read up to
 * the same change share one query. Thread-safe.
 */
public final class ChangePolls {
    /**
     * The callbacks of a subscriber that waits for a poll. The subscriber is notified only once, at the first of these
     * events:
     *
     * <ul>
     *   <li>New changes have arrived.
     *   <li>The subscriber's cursor is too old.
     *   <li>The node shuts down.
     * </ul>
     *
     * @param lag tracks how far the subscriber is behind. A poll that finds no changes marks the subscriber as caught
     *     up, and a poll that fails marks the subscriber as behind.
     */
    record Receiver(BooleanSupplier wanted, Consumer<Changes> answer, Consumer<Throwable> end, WatchLag.Range lag) {}

    /** @param lagNanos supplies the time for which the subscriber has been behind */
    private record Subscription(UUID watch, LongSupplier lagNanos) {}

    /** Subscribers share a poll if they have the same key. */
    private record PollKey(UUID watch, List<CursorRange> ranges) {}

    private final Store store;
    private final Executor listeners;
    private final Supplier<String> clusterId;
    private final Map<PollKey, List<Receiver>> polls = new HashMap<>();

    /** The subscriptions that have not ended. */
    private final Map<EventDelivery<?>, Subscription> subscriptions = new ConcurrentHashMap<>();

    /**
     * True if a subscriber has timed out while starting a watch, because the cluster was unavailable. While the flag is
     * set, later subscribers avoid waiting for the same outage. The flag is cleared as soon as any watch obtains its
     * starting position from the shards, which shows that the cluster is available again.
     */
    private volatile boolean waitTimedOut;

    /** @param listeners the executor that calls the subscribers */
    public ChangePolls(Store store, Executor listeners, Supplier<String> clusterId) {
        this.listeners = listeners;
        this.store = store.withTimeout(ShardPolls.TIMEOUT);
        this.clusterId = clusterId;
    }

    /** Counts a subscription until it ends. */
    void count(EventDelivery<?> subscription, UUID watch, LongSupplier lagNanos) {
        subscriptions.put(subscription, new Subscription(watch, lagNanos));
        subscription.onEnd(() -> subscriptions.remove(subscription));
    }

    /** Returns the number of this node's subscribers by the ID of their watch. */
    public Map<UUID, Integer> subscribers() {
        Map<UUID, Integer> counts = new HashMap<>();
        subscriptions.values().forEach(subscription -> counts.merge(subscription.watch, 1, Integer::sum));
        return counts;
    }

    /** Returns the time for which the slowest of this node's subscribers has been behind. */
    public Duration longestLag() {
        return Duration.ofNanos(subscriptions.values().stream()
                .mapToLong(subscription -> subscription.lagNanos.getAsLong())
                .reduce(0, Math::max));
    }

    Executor listeners() {
        return listeners;
    }

    Store store() {
        return store;
    }

    /** Returns the cluster ID, which is empty until the node has joined its cluster. */
    String clusterId() {
        return clusterId.get();
    }

    private static SlotRange slotsOf(KeySelector keys) {
        int first = keys.exact() ? KeySlot.of(keys.bytes()) : 0;
        return new SlotRange(first, keys.exact() ? first : KeySlot.COUNT - 1);
    }

    /** Returns whether this node knows a leader for each shard that can contain the keys. */
    boolean isServing(KeySelector keys) {
        return store.shards().knowsLeadersOf(slotsOf(keys));
    }

    boolean hasWaitTimedOut() {
        return waitTimedOut;
    }

    void noteWaitTimedOut() {
        waitTimedOut = true;
    }

    /**
     * Returns a cursor that points just after the latest changes of {@code keys}. A shard that does not record the
     * changes of these keys yet is first asked to record them.
     */
    CompletableFuture<Cursor> now(Store store, KeySelector keys) {
        return now(store, keys, slotsOf(keys));
    }

    /** Like {@link #now(Store, KeySelector)}, but the cursor covers only the given slots. */
    public CompletableFuture<Cursor> now(Store store, KeySelector keys, SlotRange watched) {
        return Futures.all(store.shards().byOwner(watched.first(), watched.last()).stream()
                        .map(slots -> latestPositions(store, keys, slots.first(), slots.last(), new ArrayList<>())))
                .thenApply(all -> {
                    waitTimedOut = false;
                    return new Cursor(
                            clusterId(),
                            Feeds.idOf(keys).getMostSignificantBits(),
                            all.stream().flatMap(List::stream).toList());
                });
    }

    private static CompletableFuture<List<CursorRange>> latestPositions(
            Store store, KeySelector keys, int first, int last, List<CursorRange> found) {
        long deadlineNanos = store.deadlineNanos();
        return query(
                        store,
                        new SlotQuery.Changes(keys, List.of(new CursorRange(first, last, ChangePosition.NOW)), false),
                        deadlineNanos)
                .thenCompose(answer -> {
                    answer.parts().forEach(part -> found.add(part.next()));
                    int reached = found.get(found.size() - 1).last();
                    return reached < last
                            ? latestPositions(store.until(deadlineNanos), keys, reached + 1, last, found)
                            : CompletableFuture.completedFuture(found);
                });
    }

    /** Sends a query for changes. Registers the watch and repeats the query if the shard asks for a registration. */
    private static CompletableFuture<Changes> query(Store store, SlotQuery.Changes query, long deadlineNanos) {
        if (query.keys().previousValues() && !store.isActive(ClusterFeature.BLOCK_WATCHES)) {
            return store.until(deadlineNanos)
                    .whenActive(ClusterFeature.BLOCK_WATCHES)
                    .thenCompose(active -> query(store, query, deadlineNanos));
        }
        return store.until(deadlineNanos)
                .read(query, Changes.class)
                .thenCompose(answer -> answer.status() != Changes.Status.UNWATCHED
                        ? CompletableFuture.completedFuture(answer)
                        : store.until(deadlineNanos)
                                .write(registration(store, query))
                                .thenCompose(done -> query(store, query, deadlineNanos)));
    }

    private static HistoryCommand registration(Store store, SlotQuery.Changes query) {
        return store.isActive(ClusterFeature.BLOCK_WATCHES)
                ? new BlockWatchCommand(query.slot(), query.keys())
                : new WatchCommand(query.slot(), query.keys());
    }

    /** Starts a poll after the given pause, or adds the receiver to an equal poll that is already in progress. */
    void poll(UUID watch, SlotQuery.Changes query, long pauseNanos, Receiver receiver) {
        PollKey pollKey = new PollKey(watch, query.ranges());
        boolean first;
        synchronized (this) {
            first = !polls.containsKey(pollKey);
            polls.computeIfAbsent(pollKey, any -> new ArrayList<>()).add(receiver);
        }
        if (first && pauseNanos > 0) {
            store.after(pauseNanos, () -> run(pollKey, query));
        } else if (first) {
            run(pollKey, query);
        }
    }

    private void run(PollKey pollKey, SlotQuery.Changes query) {
        if (!isWanted(pollKey)) {
            return;
        }
        ShardPolls.send(
                store,
                through -> query(through, query, through.deadlineNanos()),
                answer -> {
                    if (answer.status() == Changes.Status.NOTHING_NEW) {
                        updateLags(pollKey, WatchLag.Range::caughtUp);
                        run(pollKey, query);
                    } else {
                        take(pollKey).forEach(receiver -> receiver.answer.accept(answer));
                    }
                },
                () -> run(pollKey, query),
                () -> updateLags(pollKey, lag -> lag.behind(store.nanoTime())),
                failure -> take(pollKey).forEach(receiver -> receiver.end.accept(failure)));
    }

    private synchronized void updateLags(PollKey pollKey, Consumer<WatchLag.Range> update) {
        Objects.requireNonNull(polls.get(pollKey)).forEach(receiver -> update.accept(receiver.lag));
    }

    private synchronized boolean isWanted(PollKey pollKey) {
        List<Receiver> receivers = take(pollKey);
        receivers.removeIf(receiver -> !receiver.wanted.getAsBoolean());
        if (!receivers.isEmpty()) {
            polls.put(pollKey, receivers);
        }
        return !receivers.isEmpty();
    }

    private synchronized List<Receiver> take(PollKey pollKey) {
        return Objects.requireNonNull(polls.remove(pollKey));
    }
}
