package io.elastickv.micrometer;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The place in a trace at which a thread was, and at which other threads can continue.
 *
 * @param observation the current observation, or null outside a trace
 * @param inAdapter whether the observation is a call of an adapter, and the adapter's own code is running
 */
record TracePosition(ObservationRegistry registry, @Nullable Observation observation, boolean inAdapter) {

    private static final ThreadLocal<@Nullable Observation> ADAPTER_CALL = new ThreadLocal<>();

    static TracePosition current(ObservationRegistry registry) {
        Observation current = registry.getCurrentObservation();
        return new TracePosition(registry, current, current != null && current.equals(ADAPTER_CALL.get()));
    }

    /** Returns the position of the calling thread, or this position if the thread is outside a trace. */
    TracePosition unlessInTrace() {
        TracePosition current = current(registry);
        return current.observation == null ? this : current;
    }

    <T extends @Nullable Object> T call(Supplier<T> code) {
        Observation previous = ADAPTER_CALL.get();
        Observation.Scope scope = observation == null || observation.equals(registry.getCurrentObservation())
                ? null
                : observation.openScope();
        ADAPTER_CALL.set(inAdapter ? observation : null);
        try {
            return code.get();
        } finally {
            ADAPTER_CALL.set(previous);
            if (scope != null) {
                scope.close();
            }
        }
    }

    void run(Runnable code) {
        call(() -> {
            code.run();
            return true;
        });
    }

    Runnable runnable(Runnable code) {
        Objects.requireNonNull(code);
        return () -> run(code);
    }

    <A, R> Function<A, R> function(Function<A, R> code) {
        Objects.requireNonNull(code);
        return value -> call(() -> code.apply(value));
    }

    <A, B, R> BiFunction<A, B, R> biFunction(BiFunction<A, B, R> code) {
        Objects.requireNonNull(code);
        return (first, second) -> call(() -> code.apply(first, second));
    }

    <A> Consumer<A> consumer(Consumer<A> code) {
        Objects.requireNonNull(code);
        return value -> run(() -> code.accept(value));
    }

    <A, B> BiConsumer<A, B> biConsumer(BiConsumer<A, B> code) {
        Objects.requireNonNull(code);
        return (first, second) -> run(() -> code.accept(first, second));
    }
}
