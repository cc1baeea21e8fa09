package io.elastickv.embedded.internal.raft.log;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Adapts the completions of log batches to futures. */
public final class Completions {

    public static final LogBatch.Completion IGNORE = new Future();

    private Completions() {}

    public static final class Future extends CompletableFuture<Void> implements LogBatch.Completion {

        @Override
        public void durable() {
            if (!complete(null) && this != IGNORE) {
                throw new AssertionError("completed twice");
            }
        }

        @Override
        public void failed(Throwable cause) {
            if (!completeExceptionally(cause) && this != IGNORE) {
                throw new AssertionError("completed twice");
            }
        }

        /** Waits for the outcome, and returns whether the batch became durable. */
        public boolean awaitDurable() {
            try {
                get(20, TimeUnit.SECONDS);
                return true;
            } catch (java.util.concurrent.ExecutionException e) {
                return false;
            } catch (InterruptedException | java.util.concurrent.TimeoutException e) {
                throw new AssertionError("the batch was not completed within 20 seconds", e);
            }
        }
    }

    /** Applies {@code step} to the model, and submits it to {@code log} as one batch. */
    public static Future submit(NodeLog log, Model model, Model.Step step) {
        Future future = new Future();
        LogBatch batch = new LogBatch(future);
        step.apply(model, batch);
        log.submit(batch);
        return future;
    }
}
