package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.raft.log.LogBatch;
import java.util.concurrent.CompletableFuture;

/** A batch of log records with a future that completes when the records are durable. */
final class LogWrite implements LogBatch.Completion {
    final CompletableFuture<Boolean> done = new CompletableFuture<>();
    final LogBatch batch = new LogBatch(this);

    @Override
    public void durable() {
        done.complete(true);
    }

    @Override
    public void failed(Throwable cause) {
        done.completeExceptionally(cause);
    }
}
