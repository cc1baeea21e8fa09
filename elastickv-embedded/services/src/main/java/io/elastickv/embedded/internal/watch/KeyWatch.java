package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.CodecException;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.ValueChange;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchCursor;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.watch.state.Feeds;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link Watch}: holds the watched keys and the options, and starts a stream for each subscriber. */
public final class KeyWatch<K, V> implements Watch<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(KeyWatch.class);

    /**
     * The settings that the methods of {@link Watch} change.
     *
     * @param start the cursor to start from, or null to start at the time of the subscription
     * @param listenerErrors receives the exceptions of a listener; if null, an exception ends the subscription
     */
    private record Options<K, V>(
            @Nullable Cursor start,
            Executor executor,
            Consumer<? super CodecException> unreadable,
            @Nullable BiConsumer<? super Change<K, V>, ? super Exception> listenerErrors) {}

    private final ChangePolls polls;
    private final Store store;
    private final KeySelector keys;
    private final Decoder<K, V> decoder;
    private final Options<K, V> options;

    /** @param store provides the timeout of the blocking methods */
    public KeyWatch(ChangePolls polls, Store store, Bytes key, boolean exact, Decoder<K, V> decoder) {
        this.polls = polls;
        this.store = store.failingFast(false);
        this.keys = new KeySelector(key.isEmpty() && !exact ? new byte[0] : ApiMapping.checkKey(key), exact);
        this.decoder = decoder;
        this.options = new Options<>(null, polls.listeners(), KeyWatch::failOnUnreadable, null);
    }

    private KeyWatch(KeyWatch<K, V> original, Options<K, V> options) {
        this(original, original.keys, original.decoder, options);
    }

    private KeyWatch(KeyWatch<?, ?> original, KeySelector keys, Decoder<K, V> decoder, Options<K, V> options) {
        this.polls = original.polls;
        this.store = original.store;
        this.keys = keys;
        this.decoder = decoder;
        this.options = options;
    }

    private static void failOnUnreadable(CodecException failure) {
        throw new CodecException(failure.getMessage() + "; use Watch.skipUnreadable to skip such changes");
    }

    private long id() {
        return Feeds.idOf(keys).getMostSignificantBits();
    }

    private Cursor resetCursor() {
        return new Cursor("", id(), List.of());
    }

    @Override
    public Watch<K, V> from(WatchCursor cursor) {
        Cursor parsed = Cursor.parse(cursor.text());
        KeySelector otherKind = new KeySelector(keys.bytes(), keys.exact(), !keys.previousValues());
        if (parsed.watch() == Feeds.idOf(otherKind).getMostSignificantBits()) {
            throw new IllegalArgumentException(
                    keys.previousValues()
                            ? "the cursor belongs to a watch without previous values; use withState() to start again"
                                    + " from the current state"
                            : "the cursor belongs to a watch with previous values; call withPreviousValues() before"
                                    + " from(cursor)");
        }
        if (parsed.watch() != id()) {
            throw new IllegalArgumentException(
                    "the cursor belongs to a watch on other keys; pass a cursor of the watch on "
                            + WatchNames.of(keys));
        }
        return new KeyWatch<>(
                this, new Options<>(parsed, options.executor, options.unreadable, options.listenerErrors));
    }

    @Override
    public Watch<K, V> withState() {
        return from(resetCursor());
    }

    @Override
    public Watch<K, ValueChange<V>> withPreviousValues() {
        if (keys.previousValues()) {
            throw new IllegalStateException(
                    "the watch already reports previous values; call withPreviousValues() once");
        }
        if (options.start != null && !options.start.ranges().isEmpty()) {
            throw new IllegalStateException(
                    "withPreviousValues() cannot be called after from(cursor), because that cursor came"
                            + " from a watch that does not report previous values. Call withPreviousValues() first,"
                            + " then call from(cursor) with a cursor from a watch that reports previous values");
        }
        BiConsumer<? super Change<K, V>, ? super Exception> handler = options.listenerErrors;
        BiConsumer<Change<K, ValueChange<V>>, Exception> adapted = handler == null
                ? null
                : (change, failure) -> handler.accept(PreviousValueDecoder.withoutPrevious(change), failure);
        Watch<K, ValueChange<V>> watch = new KeyWatch<>(
                this,
                new KeySelector(keys.bytes(), keys.exact(), true),
                new PreviousValueDecoder<>(decoder),
                new Options<>(null, options.executor, options.unreadable, adapted));
        return options.start == null ? watch : watch.withState();
    }

    @Override
    public Watch<K, V> skipUnreadable(Consumer<? super CodecException> handler) {
        Objects.requireNonNull(handler, "handler");
        return new KeyWatch<>(this, new Options<>(options.start, options.executor, handler, options.listenerErrors));
    }

    @Override
    public Watch<K, V> continueOnError() {
        return continueOnError((change, failure) -> LOG.error(
                "The listener of the watch on {} threw an exception on {}. The watch continues with the next event.",
                WatchNames.of(keys),
                WatchNames.of(change),
                failure));
    }

    @Override
    public Watch<K, V> continueOnError(BiConsumer<? super Change<K, V>, ? super Exception> handler) {
        Objects.requireNonNull(handler, "handler");
        return new KeyWatch<>(this, new Options<>(options.start, options.executor, options.unreadable, handler));
    }

    /** Returns a watch whose subscribers run on the given executor instead of the application's callback executor. */
    public KeyWatch<K, V> on(Executor executor) {
        return new KeyWatch<>(this, new Options<>(options.start, executor, options.unreadable, options.listenerErrors));
    }

    /**
     * Returns a watch that does not wait for an unavailable cluster when a subscriber starts.
     *
     * <p>Subscribing to a watch normally blocks until the shards of the watched keys respond. If this node knows a
     * leader for each of those shards, they should respond promptly, so this method returns this watch unchanged. If a
     * leader is missing, the method returns {@link #withState()}, which can be subscribed to without contacting the
     * shards. The subscriber then receives a RESET event first, and the current values of the watched keys once the
     * cluster is available.
     */
    public Watch<K, V> withoutWaitingForCluster() {
        return polls.isServing(keys) ? this : withState();
    }

    @Override
    public Cursor now() {
        return store.await(false, here -> polls.now(here, keys));
    }

    /**
     * Returns the cursor for a subscriber that wants all changes from the time of its subscription.
     *
     * <p>A watch cannot be registered while the cluster is unavailable, and an unregistered watch could miss writes.
     * The cluster may be just about to form, so this method waits for up to one request timeout.
     *
     * <p>If the cluster stays unavailable, the returned cursor makes the subscriber start with a RESET event. The
     * current values of the watched keys follow that event.
     *
     * <p>Once a wait has timed out, later subscribers in the same outage do not wait. Otherwise an application with
     * many listeners would be delayed once for each listener.
     */
    private Cursor initialCursor() {
        String reason = "the cluster is still unavailable";
        if (!polls.hasWaitTimedOut() || polls.isServing(keys) || store.hasEnded()) {
            try {
                return now();
            } catch (UnavailableException | OverloadedException | OutcomeUnknownException e) {
                if (store.hasEnded() || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                polls.noteWaitTimedOut();
                reason = String.valueOf(e.getMessage());
            }
        }
        LOG.warn(
                "The watch on {} could not be registered yet: {}. The watch starts with RESET and delivers the current"
                        + " state as soon as the cluster is available.",
                WatchNames.of(keys),
                reason);
        return resetCursor();
    }

    @Override
    public void subscribe(Flow.Subscriber<? super Change<K, V>> subscriber) {
        EventDelivery<Change<K, V>> delivery = deliveryTo(Objects.requireNonNull(subscriber));
        try {
            begin(delivery);
        } catch (ElastickvException e) {
            delivery.start();
            delivery.submit(() -> delivery.fail(e));
        }
    }

    private EventDelivery<Change<K, V>> deliveryTo(Flow.Subscriber<? super Change<K, V>> subscriber) {
        return new EventDelivery<>(options.executor, options.unreadable, subscriber);
    }

    private void begin(EventDelivery<Change<K, V>> delivery) {
        Cursor start = options.start != null ? options.start : initialCursor();
        ChangeStream<K, V> stream = new ChangeStream<>(polls, keys, decoder, delivery, start);
        polls.count(delivery, Feeds.idOf(keys), stream::lagNanos);
        delivery.start();
        delivery.submit(stream::follow);
    }

    @Override
    public Registration listen(Consumer<? super Change<K, V>> listener) {
        return register(listener, this::logEnd);
    }

    @Override
    public Registration listen(Consumer<? super Change<K, V>> listener, Consumer<? super Throwable> onError) {
        return register(listener, (change, failure) -> onError.accept(failure));
    }

    private Registration register(
            Consumer<? super Change<K, V>> listener, BiConsumer<@Nullable Change<K, V>, Throwable> onEnd) {
        EventDelivery<Change<K, V>> delivery =
                deliveryTo(new ListenerSubscriber<>(listener, options.listenerErrors, onEnd));
        begin(delivery);
        return delivery::cancel;
    }

    private void logEnd(@Nullable Change<K, V> change, Throwable failure) {
        if (store.hasEnded()) {
            return;
        }
        if (change == null) {
            LOG.error("The watch on {} stopped. Subscribe again to resume.", WatchNames.of(keys), failure);
        } else {
            LOG.error(
                    "The watch on {} stopped because its listener failed on {}. Subscribe again to resume, and use"
                            + " Watch.continueOnError to keep a watch running after an exception.",
                    WatchNames.of(keys),
                    WatchNames.of(change),
                    failure);
        }
    }
}
