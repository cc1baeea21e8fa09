package io.elastickv.embedded.internal.function;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.Expiry;
import io.elastickv.api.Functions;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.command.ExpiryChange;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.ApiMapping;
import io.elastickv.embedded.internal.routing.MemoryLimits;
import io.elastickv.embedded.internal.routing.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the calls on each key in turn on the local replica's value, and writes what comes of them in one conditional
 * batch. So it is right wherever it runs, and on the leader it takes one round for all that have waited. Thread-safe.
 */
final class KeyQueues {
    private static final Logger LOG = LoggerFactory.getLogger(KeyQueues.class);
    private static final int CALL_OVERHEAD_BYTES = 1024;

    /** A round has the time of its oldest call: one with less than this would fail the others. */
    private static final long LEAST_ROUND_NANOS = 20_000_000L;

    record Call(
            String name,
            Functions.KeyFunction function,
            Bytes argument,
            long deadlineNanos,
            CompletableFuture<Bytes> answer) {}

    private final Store store;
    private final AtomicLong bytes = new AtomicLong();

    /** Has a key for as long as calls on it run: with those for the next round. */
    private final Map<Bytes, List<Call>> waiting = new HashMap<>();

    KeyQueues(Store store) {
        this.store = store;
    }

    void add(Bytes key, Call call) {
        long size = (long) CALL_OVERHEAD_BYTES + call.argument.length();
        long before = bytes.getAndAdd(size);
        Futures.consume(call.answer, answer -> bytes.addAndGet(-size), failure -> bytes.addAndGet(-size));
        if (before > MemoryLimits.HERE.forwardedBytes()) {
            fail(List.of(call), new OverloadedException("too many calls of functions wait", Duration.ofMillis(10)));
            return;
        }
        boolean first;
        synchronized (this) {
            first = !waiting.containsKey(key);
            waiting.computeIfAbsent(key, any -> new ArrayList<>()).add(call);
        }
        if (first) {
            store.callback(() -> round(key, List.of()));
        }
    }

    /** @param again the calls of a round that another write has spoilt */
    private synchronized List<Call> take(Bytes key, List<Call> again) {
        List<Call> calls = new ArrayList<>(again);
        calls.addAll(Objects.requireNonNull(waiting.remove(key)));
        long now = System.nanoTime() + LEAST_ROUND_NANOS;
        for (Call call : calls) {
            if (now - call.deadlineNanos >= 0) {
                fail(
                        List.of(call),
                        new OverloadedException(
                                "function " + call.name + " has not had its turn in time", Duration.ofMillis(50)));
            }
        }
        calls.removeIf(call -> now - call.deadlineNanos >= 0);
        if (!calls.isEmpty()) {
            waiting.put(key, new ArrayList<>());
        }
        return calls;
    }

    private void fail(List<Call> calls, Throwable failure) {
        calls.forEach(call -> store.callback(() -> call.answer.completeExceptionally(failure)));
    }

    private void round(Bytes key, List<Call> again) {
        List<Call> calls = take(key, again);
        if (calls.isEmpty()) {
            return;
        }
        long deadlineNanos = calls.get(0).deadlineNanos;
        List<Runnable> answers = new ArrayList<>();
        CompletableFuture<BatchResult> written = store.until(deadlineNanos)
                .async()
                .get(key, again.isEmpty() ? ReadConsistency.local() : ReadConsistency.linearizable())
                .thenCompose(found -> {
                    Draft draft = new Draft(key, found);
                    calls.forEach(call -> answers.add(run(call, draft)));
                    return store.until(deadlineNanos).async().execute(draft.toBatch());
                });
        Futures.consume(
                written,
                result -> {
                    if (result.applied()) {
                        answers.forEach(store::callback);
                    }
                    round(key, result.applied() ? List.of() : calls);
                },
                failure -> {
                    fail(calls, failure);
                    round(key, List.of());
                });
    }

    /** Returns what answers the call, once it is certain that it has seen the right value. */
    private static Runnable run(Call call, Draft draft) {
        Draft.State before = draft.state;
        try {
            Bytes answer = call.function.apply(draft, call.argument);
            ApiMapping.checkValue(Objects.requireNonNull(answer, "it has returned null"));
            return () -> call.answer.complete(answer);
        } catch (RuntimeException | Error e) {
            LOG.debug("function {} has thrown", call.name, e);
            draft.state = before;
            return () ->
                    call.answer.completeExceptionally(ApiMapping.invalid("function " + call.name + " has thrown " + e));
        }
    }

    private static final class Draft implements Functions.Entry {
        record State(Optional<Bytes> value, Expiry expiry, boolean changed) {}

        private final Bytes key;
        private final Condition unchanged;
        State state;

        Draft(Bytes key, Optional<VersionedValue> found) {
            this.key = key;
            this.unchanged =
                    Condition.versionIs(found.map(VersionedValue::version).orElse(0L));
            this.state = new State(found.map(VersionedValue::value), Expiry.keep(), false);
        }

        @Override
        public Bytes key() {
            return key;
        }

        @Override
        public Optional<Bytes> value() {
            return state.value;
        }

        @Override
        public void set(Bytes value, Expiry expiry) {
            ApiMapping.checkValue(value);
            state = new State(
                    Optional.of(value),
                    ApiMapping.toCommand(expiry) instanceof ExpiryChange.Keep ? state.expiry : expiry,
                    true);
        }

        @Override
        public void delete() {
            state = new State(Optional.empty(), Expiry.never(), true);
        }

        Batch toBatch() {
            Batch.Builder batch = Batch.builder().require(key, unchanged);
            if (state.changed) {
                state.value.ifPresentOrElse(
                        value -> batch.put(key, value, PutOptions.defaults().expiry(state.expiry)),
                        () -> batch.delete(key));
            }
            return batch.build();
        }
    }
}
