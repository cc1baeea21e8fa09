package io.elastickv.embedded.internal.client;

import io.elastickv.api.ElastickvException;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.routing.RoutingFailures;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * An executor that runs the stages of a future on the thread that waits for the future. An operation with several steps
 * can therefore be written once, with futures. The blocking form of the operation needs no additional thread, and runs
 * application code on the calling thread.
 */
final class CallerThread implements Executor {
    private final BlockingQueue<Runnable> stages;

    CallerThread(BlockingQueue<Runnable> stages) {
        this.stages = stages;
    }

    static void checkMayBlock() {
        if (EventLoop.isOnAny()) {
            throw new IllegalStateException(
                    "a blocking call on " + Thread.currentThread().getName()
                            + " would deadlock, because the node needs this event loop to answer"
                            + " the call; use async(), or make the call from another thread");
        }
    }

    static ElastickvException interrupted(boolean changes) {
        return RoutingFailures.of(changes, "the thread was interrupted while it waited for the result");
    }

    @Override
    public void execute(Runnable stage) {
        stages.add(stage);
    }

    /**
     * Runs queued stages until the future completes, and returns the future's result. If the thread is interrupted, the
     * future is cancelled and the remaining stages do not run.
     */
    <T> T await(CompletableFuture<T> future, boolean changes) {
        CompletableFuture<T> _ = future.whenComplete((value, failure) -> execute(() -> {}));
        try {
            while (!future.isDone()) {
                stages.take().run();
            }
            return future.join();
        } catch (InterruptedException e) {
            future.cancel(false);
            Thread.currentThread().interrupt();
            throw interrupted(changes);
        } catch (CompletionException e) {
            if (e.getCause() instanceof ElastickvException ours) {
                // The caller's stack trace is more useful than the stack trace of the event loop.
                ours.fillInStackTrace();
            }
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
