package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.CodecException;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchCursor;
import io.elastickv.embedded.internal.command.KeySelector;
import io.elastickv.embedded.internal.routing.ApiMapping;
import io.elastickv.embedded.internal.routing.Store;
import io.elastickv.embedded.internal.system.Feeds;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A {@link Watch}: which keys, and from where. */
public final class KeyWatch<K, V> implements Watch<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(KeyWatch.class);

    private final ChangePolls polls;
    private final Store store;
    private final KeySelector keys;
    private final Decoder<K, V> decoder;
    private final @Nullable Cursor start;
    private final Executor executor;
    private final Consumer<? super CodecException> unreadable;

    /** @param store has the timeout of the calls that block */
    public KeyWatch(ChangePolls polls, Store store, Bytes key, boolean exact, Decoder<K, V> decoder) {
        this(
                polls,
                store,
                new KeySelector(key.isEmpty() && !exact ? new byte[0] : ApiMapping.checkKey(key), exact),
                decoder,
                null,
                polls.listeners(),
                failure -> {
                    throw new CodecException(failure.getMessage() + "; a watch gets past it with skipUnreadable");
                });
    }

    private KeyWatch(
            ChangePolls polls,
            Store store,
            KeySelector keys,
            Decoder<K, V> decoder,
            @Nullable Cursor start,
            Executor executor,
            Consumer<? super CodecException> unreadable) {
        this.executor = executor;
        this.unreadable = unreadable;
        this.polls = polls;
        this.store = store;
        this.keys = keys;
        this.decoder = decoder;
        this.start = start;
    }

    private long id() {
        return Feeds.idOf(keys).getMostSignificantBits();
    }

    @Override
    public Watch<K, V> from(WatchCursor cursor) {
        Cursor parsed = Cursor.parse(cursor.text());
        if (parsed.watch() != id()) {
            throw new IllegalArgumentException("the cursor is of a watch on other keys");
        }
        return new KeyWatch<>(polls, store, keys, decoder, parsed, executor, unreadable);
    }

    @Override
    public Watch<K, V> skipUnreadable(Consumer<? super CodecException> told) {
        return new KeyWatch<>(polls, store, keys, decoder, start, executor, Objects.requireNonNull(told));
    }

    /** With its subscribers called on other threads than the application's. */
    public Watch<K, V> on(Executor threads) {
        return new KeyWatch<>(polls, store, keys, decoder, start, threads, unreadable);
    }

    @Override
    public Watch<K, V> withState() {
        return from(new Cursor("", id(), List.of()));
    }

    @Override
    public WatchCursor now() {
        return present();
    }

    private Cursor present() {
        return store.await(false, here -> polls.now(here, keys));
    }

    @Override
    public void subscribe(Flow.Subscriber<? super Change<K, V>> subscriber) {
        Delivery<Change<K, V>> delivery = new Delivery<>(executor, unreadable, Objects.requireNonNull(subscriber));
        try {
            begin(delivery);
        } catch (ElastickvException e) {
            delivery.start();
            delivery.submit(() -> delivery.fail(e));
        }
    }

    private void begin(Delivery<Change<K, V>> delivery) {
        ChangeStream<K, V> stream =
                new ChangeStream<>(polls, keys, decoder, delivery, start != null ? start : present());
        delivery.start();
        delivery.submit(stream::follow);
    }

    @Override
    public Registration listen(Consumer<? super Change<K, V>> listener) {
        return listen(listener, failure -> {
            if (!store.hasEnded()) {
                LOG.error("a watch has ended: its listener is told no more changes", failure);
            }
        });
    }

    @Override
    public Registration listen(Consumer<? super Change<K, V>> listener, Consumer<? super Throwable> onError) {
        Delivery<Change<K, V>> delivery = new Delivery<>(executor, unreadable, new Flow.Subscriber<Change<K, V>>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
            }

            @Override
            public void onNext(Change<K, V> change) {
                listener.accept(change);
            }

            @Override
            public void onError(Throwable failure) {
                onError.accept(failure);
            }

            @Override
            public void onComplete() {
                // Changes have no end.
            }
        });
        begin(delivery);
        return delivery::cancel;
    }
}
