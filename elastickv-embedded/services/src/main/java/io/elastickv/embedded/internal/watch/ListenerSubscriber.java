package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Change;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Passes all events of a subscription to a listener. */
final class ListenerSubscriber<K, V> implements Flow.Subscriber<Change<K, V>> {
    private final Consumer<? super Change<K, V>> listener;
    private final @Nullable BiConsumer<? super Change<K, V>, ? super Exception> listenerErrors;
    private final BiConsumer<@Nullable Change<K, V>, Throwable> onEnd;

    /**
     * The event that is being delivered. If the listener throws an exception that ends the subscription, the field
     * keeps the event so that the failure can be reported together with it.
     */
    private @Nullable Change<K, V> current;

    /**
     * @param listenerErrors receives the exceptions of the listener; if null, an exception ends the subscription
     * @param onEnd receives the failure that ended the subscription. If the listener threw the exception, also receives
     *     the event that was being delivered.
     */
    ListenerSubscriber(
            Consumer<? super Change<K, V>> listener,
            @Nullable BiConsumer<? super Change<K, V>, ? super Exception> listenerErrors,
            BiConsumer<@Nullable Change<K, V>, Throwable> onEnd) {
        this.listener = listener;
        this.listenerErrors = listenerErrors;
        this.onEnd = onEnd;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Change<K, V> change) {
        current = change;
        try {
            listener.accept(change);
        } catch (Throwable e) { // Listeners written in other JVM languages can throw checked exceptions.
            if (listenerErrors == null) {
                throw e;
            }
            listenerErrors.accept(change, e instanceof Exception exception ? exception : new ExecutionException(e));
        }
        current = null;
    }

    @Override
    public void onError(Throwable failure) {
        onEnd.accept(current, failure);
    }

    @Override
    public void onComplete() {
        // A stream of changes never completes.
    }
}
