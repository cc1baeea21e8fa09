package io.elastickv.api;

import java.util.concurrent.Flow;
import java.util.function.Consumer;

/**
 * The changes of a key, a prefix or a map: those of each key in order, and each once, whatever happens to leaders and
 * shards. No order holds between keys. History is bounded; who has fallen behind it gets {@link Change.Kind#RESET},
 * never a silent gap.
 *
 * <p>Each subscriber begins at the moment of its subscription, which blocks until that is fixed, unless {@link #from}
 * or {@link #withState} say otherwise. It is called on the node's callback executor, one event after the other, and may
 * take its time: writers never wait for it. It waits out any outage, and gets an error only when the node ends or a
 * value cannot be read. Immutable.
 */
public interface Watch<K, V> extends Flow.Publisher<Change<K, V>> {
    /** A listener's subscription. */
    interface Registration extends AutoCloseable {
        /** No event begins to be delivered after this. Idempotent. */
        @Override
        void close();
    }

    /**
     * Goes on behind a cursor. One of another cluster, as after a restore, gives a reset.
     *
     * @throws IllegalArgumentException if it is damaged, or of another watch
     */
    Watch<K, V> from(WatchCursor cursor);

    /** Begins with a reset, so with the present state. */
    Watch<K, V> withState();

    /** Leaves out each change whose key or value cannot be read, and tells of it, instead of ending. */
    Watch<K, V> skipUnreadable(Consumer<? super CodecException> told);

    /** The cursor of this moment; history is kept from now on. Blocks. */
    WatchCursor now();

    /** As {@link #listen(Consumer, Consumer)}; the error is logged. */
    Registration listen(Consumer<? super Change<K, V>> listener);

    /**
     * Subscribes a listener. If it throws, that ends the subscription and is given to {@code onError}, as is any other
     * end but a close.
     */
    Registration listen(Consumer<? super Change<K, V>> listener, Consumer<? super Throwable> onError);
}
