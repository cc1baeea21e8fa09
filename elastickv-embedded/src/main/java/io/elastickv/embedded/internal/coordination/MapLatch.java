package io.elastickv.embedded.internal.coordination;

import io.elastickv.api.Change;
import io.elastickv.api.DistributedLatch;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Watch;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** A latch is an entry of a map, once it has been counted down; those who wait watch it. */
record MapLatch(DistributedMap<String, Long> counts, String name, long initial) implements DistributedLatch {
    @Override
    public long countDown() {
        return counts.compute(name, (same, left) -> Math.max(0, (left == null ? initial : left) - 1))
                .orElseThrow();
    }

    @Override
    public long count() {
        return counts.get(name).orElse(initial);
    }

    @Override
    public boolean await(Duration wait) throws InterruptedException {
        CompletableFuture<Boolean> open = new CompletableFuture<>();
        Consumer<Change<String, Long>> listener = change -> {
            if (Objects.equals(change.value(), 0L)) {
                open.complete(true);
            }
        };
        try (Watch.Registration ignored = counts.watch(name).listen(listener, open::completeExceptionally)) {
            return count() == 0 || open.get(TimeUnit.NANOSECONDS.convert(wait), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException | ElastickvException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw new UnavailableException("latch " + name + " cannot be waited for: " + e.getMessage(), e);
        }
    }

    @Override
    public void reset() {
        counts.remove(name);
    }
}
