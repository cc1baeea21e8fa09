package io.elastickv.embedded.internal.client;

import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the long polls of watches, locks and elections. A shard delays its answer to a long poll until there is news or
 * about a second has passed. A failed poll is retried after a pause for as long as the node runs. The caller decides
 * what to ask, and whether an answer leads to another poll.
 */
public final class ShardPolls {
    /** The timeout of a poll. The application's timeout may be shorter than the shard's delay. */
    public static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(ShardPolls.class);

    private ShardPolls() {}

    /**
     * Sends one poll. The callbacks run on the executor that completes the store's futures.
     *
     * @param query sends the poll through a store whose timeout is {@link #TIMEOUT}
     * @param retry runs after the pause that follows a failure, unless the node had ended when the poll failed
     */
    public static <A> void send(
            Store store, Function<Store, CompletableFuture<A>> query, Consumer<A> answered, Runnable retry) {
        send(store, query, answered, retry, () -> {}, failure -> {});
    }

    /**
     * Sends one poll for a caller that must know about failures.
     *
     * @param paused runs when the pause before a retry begins
     * @param ended receives the failure if no retry follows, because the node has ended
     */
    public static <A> void send(
            Store store,
            Function<Store, CompletableFuture<A>> query,
            Consumer<A> answered,
            Runnable retry,
            Runnable paused,
            Consumer<Throwable> ended) {
        Futures.consume(query.apply(store.withTimeout(TIMEOUT)), answered, failure -> {
            if (store.hasEnded()) {
                ended.accept(failure);
            } else {
                LOG.debug("A shard could not be polled. The poll will be repeated.", failure);
                paused.run();
                store.after(Backoff.STANDARD.firstNanos(), retry);
            }
        });
    }
}
