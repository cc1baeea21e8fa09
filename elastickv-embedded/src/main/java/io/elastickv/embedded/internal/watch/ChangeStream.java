package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.command.CursorRange;
import io.elastickv.embedded.internal.command.KeyChange;
import io.elastickv.embedded.internal.command.KeySelector;
import io.elastickv.embedded.internal.command.SlotAnswer.Changes;
import io.elastickv.embedded.internal.command.SlotQuery;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.system.Feeds;
import java.util.List;
import java.util.Map;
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

    private final ChangePolls polls;
    private final KeySelector keys;
    private final UUID watch;
    private final Decoder<K, V> decoder;
    private final Delivery<Change<K, V>> delivery;

    /** Behind what was delivered. */
    private Cursor cursor;

    /** Replaced when the answers to all polls under way are of no use any more. */
    private volatile Object round = new Object();

    private long roundNanos;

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
        List<CursorRange> ranges = cursor.ranges();
        if (ranges.isEmpty() || isOfAnotherCluster()) {
            reset();
        } else {
            newRound();
            pollEachShard(ranges.get(0).first(), ranges.get(ranges.size() - 1).last());
        }
    }

    private boolean isOfAnotherCluster() {
        String here = polls.clusterId();
        return !here.isEmpty() && !here.equals(cursor.clusterId());
    }

    private void newRound() {
        round = new Object();
        roundNanos = System.nanoTime();
        delivery.dropBacklog();
    }

    /** At once: one that does not answer must not hold up the others. */
    private void pollEachShard(int first, int last) {
        for (int slot = first, end; slot <= last; slot = end + 1) {
            end = Math.min(last, polls.store().lastSlotWith(slot));
            poll(slot, end);
        }
    }

    private void poll(int first, int last) {
        Object asked = round;
        BooleanSupplier wanted = () -> round.equals(asked) && !delivery.isCancelled();
        Consumer<Changes> take = answer -> delivery.submit(() -> {
            if (wanted.getAsBoolean()) {
                take(answer, first, last);
            }
        });
        polls.poll(
                watch,
                new SlotQuery.Changes(keys, cursor.within(first, last)),
                new ChangePolls.Receiver(wanted, take, this::end));
    }

    private void end(Throwable failure) {
        delivery.submit(() -> delivery.fail(failure));
    }

    private void take(Changes answer, int first, int last) {
        if (answer.status() == Changes.Status.TOO_OLD || isOfAnotherCluster()) {
            reset();
            return;
        }
        if (System.nanoTime() - roundNanos > REGROUP_NANOS) {
            follow();
            return;
        }
        int reached = answer.parts().get(answer.parts().size() - 1).next().last();
        if (reached < last) {
            pollEachShard(reached + 1, last);
        }
        for (Changes.Part part : answer.parts()) {
            delivery.add(part.changes(), change -> event(change, part.next()), () -> {
                cursor = cursor.with(part.next());
                if (part.next().last() == reached) {
                    poll(first, reached);
                }
            });
        }
    }

    private Change<K, V> event(KeyChange change, CursorRange slots) {
        cursor = cursor.with(new CursorRange(slots.first(), slots.last(), change.position()));
        Bytes key = UnsafeBytes.wrap(change.key());
        long version = change.position().version();
        return switch (change.kind()) {
            case PUT -> put(key, UnsafeBytes.wrap(change.value()), version);
            case DELETE -> new Change<>(Change.Kind.DELETE, decoder.key(key), null, version, cursor);
            case EXPIRE -> new Change<>(Change.Kind.EXPIRE, decoder.key(key), null, version, cursor);
        };
    }

    private Change<K, V> put(Bytes key, Bytes value, long version) {
        return new Change<>(Change.Kind.PUT, decoder.key(key), decoder.value(key, value), version, cursor);
    }

    private void mark(Change.Kind kind, Runnable then) {
        delivery.add(List.of(kind), same -> new Change<>(kind, null, null, 0, cursor), then);
    }

    /** Until the state is complete the cursor is one that begins with a reset again. */
    private void reset() {
        newRound();
        cursor = new Cursor("", cursor.watch(), List.of());
        mark(
                Change.Kind.RESET,
                () -> insist(
                        () -> polls.now(polls.store(), keys),
                        start -> sendState(decoder.wantsState() ? EntryPage.of(keys) : null, start)));
    }

    /** What was written after {@code start} is left out: it follows as a change, in its order. */
    private void sendState(EntryPage.@Nullable Source source, Cursor start) {
        if (source == null) {
            cursor = start;
            mark(Change.Kind.SYNCED, this::follow);
            return;
        }
        insist(
                () -> source.read(polls.store()),
                page -> delivery.add(
                        page.entries().entrySet().stream()
                                .filter(entry -> isBefore(entry, start))
                                .toList(),
                        entry -> put(
                                entry.getKey(),
                                entry.getValue().value(),
                                entry.getValue().version()),
                        () -> sendState(page.next(), start)));
    }

    private static boolean isBefore(Map.Entry<Bytes, VersionedValue> entry, Cursor start) {
        int slot = KeySlot.of(entry.getKey());
        return entry.getValue().version()
                <= start.within(slot, slot).get(0).position().version();
    }

    private <T> void insist(Supplier<CompletableFuture<T>> call, Consumer<T> then) {
        Futures.consume(call.get(), result -> delivery.submit(() -> then.accept(result)), failure -> {
            LOG.debug("the state of a watch cannot be read now", failure);
            if (polls.store().hasEnded()) {
                end(failure);
            } else {
                polls.store().after(ChangePolls.RETRY_NANOS, () -> delivery.submit(() -> insist(call, then)));
            }
        });
    }
}
