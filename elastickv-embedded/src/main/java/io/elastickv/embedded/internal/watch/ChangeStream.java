package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.CursorRange;
import io.elastickv.embedded.internal.command.KeyChange;
import io.elastickv.embedded.internal.command.KeySelector;
import io.elastickv.embedded.internal.command.SlotAnswer.Changes;
import io.elastickv.embedded.internal.command.SlotQuery;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.system.Feeds;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the changes for one subscriber, with one poll for each shard. All methods run as tasks of its
 * {@link Delivery}.
 */
final class ChangeStream<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(ChangeStream.class);

    /** Polls divide with their shards and do not join again; so they are all begun anew now and then. */
    private static final long REGROUP_NANOS = 600_000_000_000L;

    /** Or sooner, as each piece of a merge divides one. */
    private static final int REGROUP_DIVISIONS = 8;

    private final ChangePolls polls;
    private final KeySelector keys;
    private final UUID watch;
    private final Decoder<K, V> decoder;
    private final Delivery<Change<K, V>> delivery;

    /** Behind what was delivered. */
    private Cursor cursor;

    /** From a reset until the state is complete. */
    private @Nullable StateProgress state;

    /** Replaced when the answers to all polls under way are of no use any more. */
    private volatile Object round = new Object();

    private long roundNanos;
    private int divisions;

    ChangeStream(
            ChangePolls polls,
            KeySelector keys,
            Decoder<K, V> decoder,
            Delivery<Change<K, V>> delivery,
            Cursor cursor) {
        this.polls = polls;
        this.keys = keys;
        this.watch = Feeds.idOf(keys);
        this.decoder = decoder;
        this.delivery = delivery;
        this.cursor = cursor;
    }

    void follow() {
        if (cursor.ranges().isEmpty() || isOfAnotherCluster()) {
            reset();
        } else {
            newRound();
            pollEachShard(0, KeySlot.COUNT - 1);
        }
    }

    private boolean isOfAnotherCluster() {
        String here = polls.clusterId();
        return !here.isEmpty() && !here.equals(cursor.clusterId());
    }

    private void newRound() {
        round = new Object();
        roundNanos = System.nanoTime();
        divisions = 0;
        delivery.dropBacklog();
    }

    /** At once: one that does not answer must not hold up the others. */
    private void pollEachShard(int from, int to) {
        List<CursorRange> watched = cursor.ranges();
        int first = Math.max(from, watched.get(0).first());
        int last = Math.min(to, watched.get(watched.size() - 1).last());
        polls.store().byOwner(first, last).forEach(slots -> poll(slots.first(), slots.last(), false));
    }

    private void poll(int first, int last, boolean large) {
        Object asked = round;
        long askedNanos = System.nanoTime();
        BooleanSupplier wanted = () -> round.equals(asked) && !delivery.isCancelled();
        Consumer<Changes> take = answer -> submit(asked, () -> take(answer, first, last, askedNanos));
        polls.poll(
                watch,
                new SlotQuery.Changes(keys, cursor.within(first, last), large),
                new ChangePolls.Receiver(wanted, take, this::end));
    }

    private void end(Throwable failure) {
        delivery.submit(() -> delivery.fail(failure));
    }

    private void take(Changes answer, int first, int last, long askedNanos) {
        if (answer.status() == Changes.Status.TOO_OLD || isOfAnotherCluster()) {
            reset();
            return;
        }
        if (state == null && (divisions >= REGROUP_DIVISIONS || System.nanoTime() - roundNanos > REGROUP_NANOS)) {
            follow();
            return;
        }
        int reached = answer.parts().get(answer.parts().size() - 1).next().last();
        if (reached < last) {
            divisions++;
            pollEachShard(reached + 1, last);
        }
        long arrivedNanos = System.nanoTime();
        for (Changes.Part part : answer.parts()) {
            delivery.add(part.changes(), change -> event(change, part.next()), () -> {
                cursor = cursor.with(part.next());
                if (part.next().last() == reached) {
                    // One that is faster than its polls would fall behind with small answers; for one that is
                    // slower, large ones would only lie in memory.
                    poll(first, reached, System.nanoTime() - arrivedNanos < arrivedNanos - askedNanos);
                }
                markIfSynced();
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
        return switch (change.kind()) {
            case PUT -> put(key, UnsafeBytes.wrap(change.value()), version);
            case DELETE -> new Change<>(Change.Kind.DELETE, decoder.key(key), null, version, shownCursor());
            case EXPIRE -> new Change<>(Change.Kind.EXPIRE, decoder.key(key), null, version, shownCursor());
        };
    }

    private Change<K, V> put(Bytes key, Bytes value, long version) {
        return new Change<>(Change.Kind.PUT, decoder.key(key), decoder.value(key, value), version, shownCursor());
    }

    /** Until the state is complete it is one that begins with a reset again. */
    private Cursor shownCursor() {
        return state == null ? cursor : new Cursor("", cursor.watch(), List.of());
    }

    private void mark(Change.Kind kind, Runnable then) {
        delivery.add(List.of(kind), same -> new Change<>(kind, null, null, 0, shownCursor()), then);
    }

    private void reset() {
        newRound();
        StateProgress progress = new StateProgress();
        state = progress;
        mark(
                Change.Kind.RESET,
                () -> insist(this::now, start -> {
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
            markIfSynced();
        } else if (progress.isStepDue(source.slot())) {
            pollEachShard(progress.endStep(source.slot()), source.slot() - 1);
            insist(this::now, later -> {
                // Of the slots that are still to be read, no earlier change is needed.
                later.within(source.slot() + 1, KeySlot.COUNT).forEach(range -> cursor = cursor.with(range));
                sendState(progress, source);
            });
        } else {
            insist(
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

    private void markIfSynced() {
        if (state != null && state.isComplete()) {
            state = null;
            newRound();
            mark(Change.Kind.SYNCED, this::follow);
        }
    }

    /** Calls until it works, or another round has begun. */
    private <T> void insist(Supplier<CompletableFuture<T>> call, Consumer<T> then) {
        Object asked = round;
        Futures.consume(call.get(), result -> submit(asked, () -> then.accept(result)), failure -> {
            LOG.debug("the state of a watch cannot be read now", failure);
            if (polls.store().hasEnded()) {
                end(failure);
            } else {
                polls.store().after(ChangePolls.RETRY_NANOS, () -> submit(asked, () -> insist(call, then)));
            }
        });
    }

    private void submit(Object asked, Runnable task) {
        delivery.submit(() -> {
            if (round.equals(asked)) {
                task.run();
            }
        });
    }
}
