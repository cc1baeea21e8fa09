package io.elastickv.embedded.internal.queue;

import java.util.concurrent.CompletableFuture;

/**
 * An enqueue or a settlement that has not been answered yet.
 *
 * @param blocking whether a thread waits for the result
 * @param result completes on any thread
 */
record PendingOperation<O, R>(O operation, long deadlineNanos, boolean blocking, CompletableFuture<R> result) {}
