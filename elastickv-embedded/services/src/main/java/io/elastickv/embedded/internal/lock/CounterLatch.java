package io.elastickv.embedded.internal.lock;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedLatch;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.ReservedKeys;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A countdown latch, stored as a counter of how often the latch has been counted down. Counting down atomically
 * increments the counter, so concurrent callers never conflict. Waiting callers watch the counter for changes.
 */
record CounterLatch(Store store, Bytes key, Watch<Bytes, Bytes> changes, long initial) implements DistributedLatch {
    static Bytes keyOf(String name) {
        return Bytes.utf8(new String(ReservedKeys.mapPrefix("ekv.latches"), UTF_8) + name);
    }

    @Override
    public long countDown() {
        return Math.max(0, initial - store.blocking().increment(key, 1));
    }

    @Override
    public long count() {
        return countBy(store.blocking());
    }

    private long countBy(KeyValueStore reader) {
        return left(reader.get(key).map(VersionedValue::value).orElse(null));
    }

    private long left(@Nullable Bytes counter) {
        return counter == null ? initial : Math.max(0, initial - Codecs.int64().decode(counter));
    }

    @Override
    public boolean await(Duration wait) throws InterruptedException {
        long deadlineNanos =
                store.nanoTime() + Math.max(0, Math.min(TimeUnit.NANOSECONDS.convert(wait), Tickets.FOR_EVER_NANOS));
        if (isOpenNow()) {
            return true;
        }
        CompletableFuture<Boolean> open = new CompletableFuture<>();
        Consumer<Change<Bytes, Bytes>> listener = change -> {
            if (left(change.value()) == 0) {
                open.complete(true);
            }
        };
        Consumer<Throwable> onFailure = failure -> open.completeExceptionally(new UnavailableException(
                "cannot wait for latch " + key.toUtf8() + ": " + failure.getMessage(), failure));
        Runnable cancelTimer = store.direct().after(Math.max(0, deadlineNanos - store.nanoTime()), () -> {
            if (store.hasEnded()) {
                onFailure.accept(new UnavailableException("the node is closed or has stopped serving"));
            }
            open.complete(false);
        });
        try (Watch.Registration ignored = changes.withState().listen(listener, onFailure)) {
            return store.await(false, here -> open);
        } catch (UnavailableException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw e;
        } finally {
            cancelTimer.run();
        }
    }

    /**
     * Reads the counter and returns whether the latch is open. The read has its own timeout, so it gets enough time
     * even if the caller's waiting time is very short. If the cluster is unavailable, the result is false, and the
     * caller then waits by watching the counter.
     */
    private boolean isOpenNow() {
        try {
            return countBy(store.blocking().withTimeout(Duration.ofNanos(Tickets.ROUND_NANOS))) == 0;
        } catch (UnavailableException | OverloadedException e) {
            return false;
        }
    }

    @Override
    public void reset() {
        store.blocking().delete(key);
    }
}
