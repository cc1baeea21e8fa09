package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Batch;
import io.elastickv.embedded.internal.common.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs waiting calls one after the other on a draft, each on its own executor, for as long as the round is short. */
final class Round {
    private static final long MAX_NANOS = 20_000_000L;
    private static final long MAX_BYTES = 64 << 10;
    private static final int MAX_CALLS = 256;

    final List<KeyCall<?>> calls = new ArrayList<>();

    private final Supplier<Optional<KeyCall<?>>> waiting;
    private final CompletableFuture<Batch> writes = new CompletableFuture<>();
    private final int maxCalls;
    private long endNanos;

    Round(Supplier<Optional<KeyCall<?>>> waiting, boolean singleCall) {
        this.maxCalls = singleCall ? 1 : MAX_CALLS;
        this.waiting = waiting;
    }

    /** Once. */
    CompletableFuture<Batch> run(Draft draft) {
        endNanos = System.nanoTime() + MAX_NANOS;
        goOn(draft, null);
        return writes;
    }

    /** @param here the executor of this thread, if it is a call's */
    private void goOn(Draft draft, @Nullable Executor here) {
        while (calls.size() < maxCalls && draft.bytes() < MAX_BYTES && System.nanoTime() - endNanos < 0) {
            KeyCall<?> call = waiting.get().orElse(null);
            if (call == null) {
                break;
            }
            if (!call.executor.equals(here)) {
                handOver(draft, call);
                return;
            }
            apply(draft, call);
        }
        writes.complete(draft.toBatch());
    }

    private void apply(Draft draft, KeyCall<?> call) {
        calls.add(call);
        call.run(draft);
    }

    private void handOver(Draft draft, KeyCall<?> call) {
        AtomicBoolean taken = new AtomicBoolean();
        call.executor.execute(() -> {
            if (!taken.getAndSet(true)) {
                apply(draft, call);
                goOn(draft, call.executor);
            }
        });
        // The thread of a caller that has stopped waiting runs nothing any more.
        Futures.consume(call.answer, answer -> {}, failure -> {
            if (!taken.getAndSet(true)) {
                goOn(draft, null);
            }
        });
    }
}
