package io.elastickv.embedded.internal.lock;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.EphemeralEntry;
import io.elastickv.api.Fence;
import io.elastickv.api.Grant;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.routing.SlowCalls;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.WaitCause;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Hands acquired locks and ephemeral entries to the application, either through a future or as the result of a blocking
 * call. If the application stops waiting and the lock or entry arrives later, this class releases the lock or entry.
 * Thread-safe.
 *
 * @param store completes its futures where the application's callbacks run
 */
record Grants(Store store, Tickets tickets, LockWaits waits) {

    <T> CompletableFuture<T> acquireAsync(Wanted wanted, long waitNanos, Function<Optional<Grant>, T> map) {
        Acquisition acquisition = start(wanted, waitNanos);
        CompletableFuture<T> result =
                grantOf(acquisition, wanted).thenApply(permit -> map.apply(permit.map(Grant.class::cast)));
        return handOver(result, store::callback, acquisition::cancel);
    }

    /** Returns an empty optional if the waiting time has elapsed. */
    Optional<Permit> acquire(Wanted wanted, long waitNanos) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        CompletableFuture<Acquisition> started = new CompletableFuture<>();
        try {
            return store.await(false, here -> {
                started.complete(start(wanted, waitNanos));
                return grantOf(started.join(), wanted);
            });
        } catch (ElastickvException e) {
            started.join().cancel();
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw e;
        }
    }

    private Acquisition start(Wanted wanted, long waitNanos) {
        Acquisition acquisition = Acquisition.start(tickets, wanted, waitNanos);
        waits.measure(acquisition);
        return acquisition;
    }

    private CompletableFuture<Optional<Permit>> grantOf(Acquisition acquisition, Wanted wanted) {
        SlowCalls.Measurement call = store.slowCalls().begin("an acquisition", wanted.slot());
        return acquisition
                .result
                .whenComplete(
                        (granted, failure) -> call.end(acquisition.foundHolder() ? WaitCause.LOCK : WaitCause.OTHER))
                .thenApply(granted ->
                        granted.map(claim -> new Permit(this, claim, wanted, new Fence(wanted.name(), claim.token()))));
    }

    CompletableFuture<EphemeralEntry> putEphemeralAsync(Bytes key, Bytes value, Duration lease) {
        CompletableFuture<LockClaim> sent = send(key, value, lease, false);
        return handOver(entryOf(key, sent), store::callback, () -> discard(sent));
    }

    EphemeralEntry putEphemeral(Bytes key, Bytes value, Duration lease) {
        CompletableFuture<LockClaim> sent = send(key, value, lease, true);
        try {
            return store.await(true, here -> entryOf(key, sent));
        } catch (RuntimeException e) {
            discard(sent);
            throw e;
        }
    }

    private CompletableFuture<LockClaim> send(Bytes key, Bytes value, Duration lease, boolean patient) {
        byte[] keyBytes = ApiMapping.checkKey(key);
        byte[] valueBytes = ApiMapping.checkValue(value);
        long deadlineNanos = store.deadlineNanos();
        return tickets.store
                .whenActive(ClusterFeature.EPHEMERAL_KEYS)
                .thenComposeAsync(
                        active -> tickets.putEphemeral(keyBytes, valueBytes, lease, deadlineNanos, patient),
                        tickets.store::callback);
    }

    private CompletableFuture<EphemeralEntry> entryOf(Bytes key, CompletableFuture<LockClaim> sent) {
        return sent.thenCompose(claim -> claim.answered.thenApply(version -> new Entry(this, claim, key)));
    }

    private static void discard(CompletableFuture<LockClaim> sent) {
        Futures.ignore(sent.thenCompose(LockClaim::release), "deleting an abandoned ephemeral entry");
    }

    /**
     * Returns a new future that completes like {@code own} and can be given to the application. If the application does
     * not get the value of {@code own}, the cleanup action {@code abandon} runs. For example, {@code own} may fail, or
     * the application may cancel the returned future.
     */
    private static <T> CompletableFuture<T> handOver(CompletableFuture<T> own, Executor executor, Runnable abandon) {
        CompletableFuture<T> given = new CompletableFuture<>();
        Futures.consume(
                own,
                value -> executor.execute(() -> given.complete(value)),
                failure -> executor.execute(() -> given.completeExceptionally(failure)));
        Futures.consume(
                given,
                value -> {
                    if (!own.isDone()
                            || own.isCompletedExceptionally()
                            || !own.join().equals(value)) {
                        abandon.run();
                    }
                },
                failure -> abandon.run());
        return given;
    }

    /** Returns a future that completes after {@code own}, on the executor that runs the application's callbacks. */
    CompletableFuture<Void> notifyAfter(CompletableFuture<?> own) {
        return own.thenRunAsync(() -> {}, store::callback);
    }

    /** Waits for a future that never fails. Returns early after an interrupt, and does not wait on an event loop. */
    void awaitUnlessInterrupted(CompletableFuture<Boolean> done) {
        try {
            if (!EventLoop.isOnAny()) {
                store.await(false, here -> done.copy());
            }
        } catch (ElastickvException e) {
            // Only an interrupt causes this exception, and the thread's interrupt status is still set.
        }
    }

    void awaitUninterruptibly(CompletableFuture<Boolean> done) {
        boolean interrupted = false;
        while (!done.isDone() && !EventLoop.isOnAny()) {
            awaitUnlessInterrupted(done);
            interrupted |= Thread.interrupted();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    record Permit(Grants grants, LockClaim claim, Wanted wanted, Fence fence) implements Grant {
        @Override
        public boolean isHeld() {
            return claim.isHeld();
        }

        @Override
        public CompletableFuture<Void> ended() {
            return grants.notifyAfter(claim.over);
        }

        @Override
        public CompletableFuture<Void> closeAsync() {
            return grants.notifyAfter(claim.release());
        }

        @Override
        public void close() {
            grants.awaitUninterruptibly(claim.release());
        }

        @Override
        public String toString() {
            return "Grant[" + fence + (claim.holdTimeElapsed() ? ", " + wanted.holdTimeMessage() : "") + "]";
        }
    }

    private record Entry(Grants grants, LockClaim claim, Bytes key) implements EphemeralEntry {
        @Override
        public CompletableFuture<Void> ended() {
            return grants.notifyAfter(claim.over);
        }

        @Override
        public CompletableFuture<Void> closeAsync() {
            return grants.notifyAfter(claim.release());
        }

        @Override
        public void close() {
            grants.awaitUninterruptibly(claim.release());
        }

        @Override
        public String toString() {
            return "EphemeralEntry[" + key + "]";
        }
    }
}
