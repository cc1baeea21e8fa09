package io.elastickv.embedded.internal.client;

import io.elastickv.api.ElastickvException;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.routing.Failures;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Runs the stages of a future on the thread that waits for it. So what takes several steps is written once, with
 * futures, and its blocking form needs no other thread and runs the caller's code where the caller is.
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
        return Failures.of(changes, "the thread was interrupted while it waited for the result");
    }

    @Override
    public void execute(Runnable stage) {
        stages.add(stage);
    }

    /** After an interrupt the remaining stages do not run, and the future is cancelled. */
    <T> T await(CompletableFuture<T> future, boolean changes) {
        CompletableFuture<T> unused = future.whenComplete((value, failure) -> execute(() -> {}));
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
                ours.fillInStackTrace(); // the caller's helps, not the loop's
            }
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
