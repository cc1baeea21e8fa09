package io.elastickv.embedded.internal.member;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.routing.Scheduler;
import io.elastickv.embedded.internal.transport.Responder;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Holds replies back while the network is busy, because a caller cannot repeat a call. Thread-safe. */
final class Replies {
    private static final long RETRY_NANOS = 5_000_000L;

    private final Scheduler scheduler;
    private final BooleanSupplier nodeHasEnded;
    private final HeapAccount heldBytes;

    Replies(Scheduler scheduler, BooleanSupplier nodeHasEnded, long maxBytes) {
        this.scheduler = scheduler;
        this.nodeHasEnded = nodeHasEnded;
        this.heldBytes = HeapAccount.open(HeapUse.REPLIES, maxBytes);
    }

    /** Returns a future that completes when the reply has been sent or dropped, and that never fails. */
    CompletableFuture<Boolean> send(Responder responder, MemberReply reply, long deadlineNanos) {
        return Futures.guarded(() -> {
                    byte[] bytes = ByteWriter.encode(reply);
                    CompletableFuture<Boolean> ended = new CompletableFuture<>();
                    boolean mayWait = heldBytes.add(bytes.length) <= heldBytes.limit();
                    offer(responder, bytes, mayWait ? deadlineNanos : scheduler.nanoTime(), ended);
                    return ended.whenComplete((done, failure) -> heldBytes.add(-bytes.length));
                })
                .exceptionally(failure -> false);
    }

    private void offer(Responder responder, byte[] bytes, long deadlineNanos, CompletableFuture<Boolean> ended) {
        try {
            if (scheduler.nanoTime() - deadlineNanos >= 0 || nodeHasEnded.getAsBoolean()) {
                responder.reply(bytes);
            } else if (!responder.offer(bytes)) {
                scheduler.after(RETRY_NANOS, () -> offer(responder, bytes, deadlineNanos, ended));
                return;
            }
            ended.complete(true);
        } catch (RuntimeException | Error e) {
            ended.completeExceptionally(e);
        }
    }
}
