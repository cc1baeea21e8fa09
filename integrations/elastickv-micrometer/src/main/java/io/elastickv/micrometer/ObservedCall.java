package io.elastickv.micrometer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.NotAppliedException;
import io.elastickv.embedded.internal.common.Futures;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Holds the Micrometer observations of one API call. Each map that the call uses gets one observation. A call made on
 * the key-value store itself also gets the observation {@code elastickv.calls}. This class is thread-safe, because the
 * body of a transaction may run on another thread.
 */
final class ObservedCall {

    private final ObservationRegistry registry;
    private final MapTags tags;
    private final String operation;
    private final @Nullable Observation parent;

    @GuardedBy("this")
    private final List<Observation> observations = new ArrayList<>(2);

    @GuardedBy("this")
    private final List<String> maps = new ArrayList<>(2);

    @GuardedBy("this")
    private boolean ended;

    ObservedCall(ObservationRegistry registry, MapTags tags, String operation) {
        this.registry = registry;
        this.tags = tags;
        this.operation = operation;
        this.parent = registry.getCurrentObservation();
    }

    /** Starts the observation {@code elastickv.calls}. */
    synchronized void usesStore() {
        observations.add(create("elastickv.calls", "elastickv ").start());
    }

    /** Starts the observation {@code elastickv.map.calls} for a map, unless this call has already used the map. */
    synchronized void usesMap(String name) {
        String tag = tags.tagOf(name);
        if (!ended && !maps.contains(tag)) {
            maps.add(tag);
            observations.add(create("elastickv.map.calls", "elastickv map ")
                    .lowCardinalityKeyValue("map", tag)
                    .start());
        }
    }

    /** Calls {@link #usesMap} for the maps that an argument refers to, either directly or through store keys. */
    void usesMapsOf(@Nullable Object argument) {
        if (argument instanceof Bytes key) {
            String map = MapTags.mapOf(key);
            if (map != null) {
                usesMap(map);
            }
        } else if (argument instanceof DistributedMap<?, ?> map) {
            usesMap(map.name());
        } else if (argument instanceof Batch batch) {
            batch.actions().forEach(action -> usesMapsOf(action.key()));
        } else if (argument instanceof Collection<?> keys) {
            keys.forEach(this::usesMapsOf);
        } else if (argument instanceof Map<?, ?> entries) {
            usesMapsOf(entries.keySet());
        }
    }

    private Observation create(String name, String spanPrefix) {
        return Observation.createNotStarted(name, registry)
                .parentObservation(parent)
                .contextualName(spanPrefix + operation)
                .lowCardinalityKeyValue("operation", operation);
    }

    /**
     * Stops the observations when {@code call} completes, and only then completes the returned future with the same
     * result or exception. Stages that the caller attaches to the returned future therefore do not count toward the
     * observed time.
     *
     * <p>This method completes a new future instead of returning the result of {@code call.whenComplete}, which would
     * wrap the exception in a {@link CompletionException}.
     */
    <T> CompletableFuture<T> endWith(CompletableFuture<T> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        CompletableFuture<T> unused = call.whenComplete((value, failure) -> {
            try {
                end(failure);
            } finally {
                if (failure == null) {
                    result.complete(value);
                } else {
                    result.completeExceptionally(failure);
                }
            }
        });
        // Pass a cancellation or a timeout of the returned future on to the original future. Some operations wait in a
        // queue, and leave the queue only when their own future completes.
        unused = result.whenComplete((value, failure) -> {
            if (failure != null) {
                call.completeExceptionally(failure);
            }
        });
        return result;
    }

    /** Stops the observations. */
    synchronized void end(@Nullable Throwable failure) {
        ended = true;
        Throwable cause = failure == null ? null : Futures.cause(failure);
        String outcome = cause == null ? "ok" : cause instanceof NotAppliedException ? "not_applied" : "unknown";
        for (Observation observation : observations) {
            if (cause != null) {
                observation.error(cause);
            }
            observation.lowCardinalityKeyValue("outcome", outcome).stop();
        }
    }
}
