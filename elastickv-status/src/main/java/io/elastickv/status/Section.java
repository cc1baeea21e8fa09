package io.elastickv.status;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.status.internal.Json;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A part of the status page whose data is queried from other nodes. All viewers share the result, and at most one query
 * runs at a time. If a query fails, the section keeps the previous result and reports the error. Thread-safe.
 *
 * @param <T> the type of the query's result
 */
final class Section<T> {

    /**
     * The result of a query.
     *
     * @param value the latest successful result, or null if no query has succeeded yet
     * @param asOfMillis the time of {@code value}
     * @param error the reason why the latest query failed, or null if the query succeeded
     */
    private record State<T>(
            @Nullable T value, long asOfMillis, @Nullable String error) {}

    private final long intervalMillis;
    private final LongSupplier clock;
    private final Supplier<T> query;
    private volatile State<T> state = new State<>(null, 0, null);

    @GuardedBy("this")
    private CompletableFuture<?> running = CompletableFuture.completedFuture(null);

    @GuardedBy("this")
    private long dueMillis = Long.MIN_VALUE;

    /**
     * Creates a section without running the query.
     *
     * @param interval the minimum time between the starts of two queries
     * @param clock returns a time in milliseconds that never decreases
     */
    Section(Duration interval, LongSupplier clock, Supplier<T> query) {
        this.intervalMillis = interval.toMillis();
        this.clock = clock;
        this.query = query;
    }

    /** Starts the query if it is due, and returns a future that completes when no query is running. */
    synchronized CompletableFuture<?> refresh(Executor executor) {
        long nowMillis = clock.getAsLong();
        if (running.isDone() && nowMillis >= dueMillis) {
            dueMillis = nowMillis + intervalMillis;
            running = CompletableFuture.runAsync(this::runQuery, executor);
        }
        return running;
    }

    private void runQuery() {
        try {
            T value = query.get();
            state = new State<>(value, clock.getAsLong(), null);
        } catch (RuntimeException e) {
            State<T> previous = state;
            state = new State<>(previous.value(), previous.asOfMillis(), describe(e));
        }
    }

    static String describe(RuntimeException failure) {
        return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    }

    /** Writes the section as an object. {@code members} writes the members that describe the result, if one exists. */
    void write(Json json, BiConsumer<Json, T> members) {
        State<T> current = state;
        json.object();
        if (current.error() != null) {
            json.name("error").text(current.error());
        }
        if (current.value() != null) {
            json.name("asOf").number(current.asOfMillis());
            members.accept(json, current.value());
        }
        json.end();
    }
}
