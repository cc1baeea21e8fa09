package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.ShardPolls;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.query.SlotAnswer.Changes;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.watch.state.Feeds;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the changes for one subscriber, with one long poll for each shard. All methods run as tasks of the
 * subscriber's {@link EventDelivery}.
 */
final class ChangeStream<K, V> {
    /**
     * The interval at which a watch replaces all its long polls (requests that wait for changes) with one new poll per
     * shard.
     *
     * <p>A watch restarts its long polls periodically, because their number would otherwise only grow. The watch begins
     * with one poll per shard, and gains a poll whenever a shard splits. When two shards merge, however, the watch
     * keeps both polls, although one would be enough.
     */
    private static final long REGROUP_NANOS = 600_000_000_000L;

    /**
     * Limits how many extra long polls a watch may accumulate because slots have moved between shards. When the limit
     * is reached, the watch replaces all its polls with one poll per shard. The watch does so at once, without waiting
     * for {@link #REGROUP_NANOS} to pass.
     *
     * <p>A long poll waits for changes in a range of slots. When some of those slots move to another shard, the poll is
     * divided in two. A shard merge moves slots in many steps, and therefore causes many divisions.
     */
    private static final int REGROUP_DIVISIONS = 8;

    private final ChangePolls polls;
    private final KeySelector keys;
    private final UUID watch;
    private final Decoder<K, V> decoder;
    private final EventDelivery<Change<K, V>> delivery;

    /** The position after the last delivered change. */
    private Cursor cursor;

    /**
     * The progress of sending all current entries to the subscriber after a reset. Null except between the RESET and
     * SYNCED events.
     */
    private @Nullable StateProgress state;

    /**
     * Identifies the current set of requests. Assigning a new object to this field makes the stream ignore the
     * responses to all earlier requests.
     */
    private volatile Object generation = new Object();

    /** The lag of the current generation. */
    private volatile WatchLag lag = new WatchLag();

    private long generationNanos;
    private int divisions;

    ChangeStream(
            ChangePolls polls,
            KeySelector keys,
            Decoder<K, V> decoder,
            EventDelivery<Change<K, V>> delivery,
            Cursor cursor) {
        this.polls = polls;
        this.keys = keys;
        this.watch = Feeds.idOf(keys);
        this.decoder = decoder;
        this.delivery = delivery;
        this.cursor = cursor;
    }

    /** Starts to fetch the changes after the cursor, or starts a reset if the cursor cannot be used. */
    void follow() {
        if (cursor.ranges().isEmpty() || isCursorOfAnotherCluster()) {
            reset();
        } else {
            newGeneration();
            pollEachShard(0, KeySlot.COUNT - 1);
        }
    }

    /** Returns the time for which the subscriber has been behind. Unlike the other methods, this one is thread-safe. */
    long lagNanos() {
        return lag.nanos(polls.store().nanoTime());
    }

    private boolean isCursorOfAnotherCluster() {
        String here = polls.clusterId();
        return !here.isEmpty() && !here.equals(cursor.clusterId());
    }

    private void newGeneration() {
        generation = new Object();
        lag = new WatchLag();
        generationNanos = polls.store().nanoTime();
        divisions = 0;
        delivery.dropBacklog();
    }

    /** Polls the shards in parallel, so that an unresponsive shard does not delay the others. */
    private void pollEachShard(int from, int to) {
        List<CursorRange> watched = cursor.ranges();
        int first = Math.max(from, watched.get(0).first());
        int last = Math.min(to, watched.get(watched.size() - 1).last());
        polls.store()
                .shards()
                .byOwner(first, last)
                .forEach(slots -> poll(slots.first(), slots.last(), false, new PollPace(), 0));
    }

    private void poll(int first, int last, boolean large, PollPace pace, long pauseNanos) {
        Object requested = generation;
        long requestedNanos = polls.store().nanoTime() + pauseNanos;
        BooleanSupplier wanted = () -> generation.equals(requested) && !delivery.isCancelled();
        WatchLag.Range rangeLag = lag.of(first);
        Consumer<Changes> onResponse = answer -> {
            rangeLag.behind(polls.store().nanoTime());
            submit(requested, () -> onResponse(answer, first, last, pace, requestedNanos));
        };
        polls.poll(
                watch,
                new SlotQuery.Changes(keys, cursor.within(first, last), large),
                pauseNanos,
                new ChangePolls.Receiver(wanted, onResponse, this::end, rangeLag));
    }

    private void end(Throwable failure) {
        delivery.submit(() -> delivery.fail(failure));
    }

    private void onResponse(Changes answer, int first, int last, PollPace pace, long requestedNanos) {
        if (answer.status() == Changes.Status.TOO_OLD || isCursorOfAnotherCluster()) {
            reset();
            return;
        }
        if (state == null
                && (divisions >= REGROUP_DIVISIONS || polls.store().nanoTime() - generationNanos > REGROUP_NANOS)) {
            follow();
            return;
        }
        int reached = answer.parts().get(answer.parts().size() - 1).next().last();
        if (reached < last) {
            divisions++;
            pollEachShard(reached + 1, last);
        }
        long arrivedNanos = polls.store().nanoTime();
        for (Changes.Part part : answer.parts()) {
            delivery.add(part.changes(), change -> event(change, part.next()), () -> {
                cursor = cursor.with(part.next());
                if (part.next().last() == reached) {
                    long pauseNanos = pace.pauseAfter(answer, arrivedNanos);
                    if (!pace.isCatchingUp()) {
                        lag.of(first).caughtUp();
                    }
                    // Request a large response next if the subscriber processed these changes faster than the poll
                    // fetched them. Polling is then the bottleneck. For a slower subscriber, a large response would
                    // only occupy memory.
                    poll(
                            first,
                            reached,
                            polls.store().nanoTime() - arrivedNanos < arrivedNanos - requestedNanos,
                            pace,
                            pauseNanos);
                }
                deliverSyncedIfComplete();
            });
        }
    }

    private Change<K, V> event(KeyChange change, CursorRange slots) {
        cursor = cursor.with(new CursorRange(slots.first(), slots.last(), change.position()));
        Bytes key = UnsafeBytes.wrap(change.key());
        long version = change.position().version();
        if (state != null) {
            state.changeDelivered(key);
        }
        Change.Kind kind = switch (change.kind()) {
            case PUT -> Change.Kind.PUT;
            case DELETE -> Change.Kind.DELETE;
            case EXPIRE -> Change.Kind.EXPIRE;
        };
        byte[] stored = change.previous();
        Bytes previous = stored == null ? null : UnsafeBytes.wrap(stored);
        Bytes current = kind == Change.Kind.PUT ? UnsafeBytes.wrap(change.value()) : null;
        return new Change<>(
                kind, decoder.key(key), decoder.valueOfChange(key, previous, current), version, eventCursor());
    }

    private Change<K, V> put(Bytes key, Bytes value, long version) {
        return new Change<>(Change.Kind.PUT, decoder.key(key), decoder.value(key, value), version, eventCursor());
    }

    /**
     * Returns the cursor to attach to an event, from which a subscriber can resume the watch.
     *
     * <p>A subscriber cannot resume a watch in the middle of reloading its data. A reload begins with a RESET event, at
     * which the subscriber discards its data, and the data is complete again only at the SYNCED event. In between, this
     * method therefore returns an empty cursor. Resuming from an empty cursor starts the reload from the beginning.
     */
    private Cursor eventCursor() {
        return state == null ? cursor : new Cursor("", cursor.watch(), List.of());
    }

    private void deliverMarker(Change.Kind kind, Runnable then) {
        delivery.add(List.of(kind), same -> new Change<>(kind, null, null, 0, eventCursor()), then);
    }

    private void reset() {
        newGeneration();
        lag.of(WatchLag.ALL_RANGES).behind(polls.store().nanoTime());
        StateProgress progress = new StateProgress();
        state = progress;
        deliverMarker(
                Change.Kind.RESET,
                () -> retry(this::now, start -> {
                    cursor = start;
                    sendState(progress, decoder.wantsState() ? EntryPage.of(keys) : null);
                }));
    }

    private CompletableFuture<Cursor> now() {
        return polls.now(polls.store(), keys);
    }

    private void sendState(StateProgress progress, EntryPage.@Nullable Source source) {
        if (source == null) {
            pollEachShard(progress.endStep(KeySlot.COUNT), KeySlot.COUNT - 1);
            deliverSyncedIfComplete();
        } else if (progress.isStepDue(source.slot())) {
            pollEachShard(progress.endStep(source.slot()), source.slot() - 1);
            retry(this::now, later -> {
                // The subscriber is reloading all data, slot by slot. It does not need past change events for the slots
                // that are still to be read, because the values that will be read already include those changes. So
                // move the cursor of those slots forward to the present, which is the position "later".
                //
                // Do not skip the change events of the next few slots to be read, because the subscriber could then
                // miss a new key. A node of the previous release lists the keys of several slots in advance, and later
                // returns only the keys on that list. If a key was created after the list was made, the subscriber can
                // learn of the key only from its change event.
                int first = EntryPage.nextRelistableSlot(source.slot());
                later.within(first, KeySlot.COUNT).forEach(range -> cursor = cursor.with(range));
                sendState(
                        progress,
                        first < KeySlot.COUNT
                                ? source.relistedFrom(
                                        first, polls.store().scheduler().random())
                                : source);
            });
        } else {
            retry(
                    () -> source.read(polls.store()),
                    page -> delivery.add(
                            progress.select(page, cursor),
                            entry -> put(
                                    entry.getKey(),
                                    entry.getValue().value(),
                                    entry.getValue().version()),
                            () -> sendState(progress, page.next())));
        }
    }

    private void deliverSyncedIfComplete() {
        if (state != null && state.isComplete()) {
            state = null;
            newGeneration();
            deliverMarker(Change.Kind.SYNCED, this::follow);
        }
    }

    /**
     * Repeats a request until the request succeeds. Stops early if the request has become obsolete, which a new
     * {@link #generation} signals.
     */
    private <T> void retry(Supplier<CompletableFuture<T>> call, Consumer<T> then) {
        Object requested = generation;
        ShardPolls.send(
                polls.store(),
                through -> call.get(),
                result -> submit(requested, () -> then.accept(result)),
                () -> submit(requested, () -> retry(call, then)),
                () -> {},
                this::end);
    }

    private void submit(Object requested, Runnable task) {
        delivery.submit(() -> {
            if (generation.equals(requested)) {
                task.run();
            }
        });
    }
}
