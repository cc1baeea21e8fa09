package io.elastickv.micrometer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.NotAppliedException;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.CallWait;
import io.elastickv.embedded.internal.shared.TraceHeaders;
import io.elastickv.embedded.internal.shared.WaitCause;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the Micrometer observations of one API call. Each map that the call uses gets one observation. A call made on
 * the key-value store itself also gets the observation {@code elastickv.calls}. This class is thread-safe, because the
 * body of a transaction may run on another thread.
 */
final class ObservedCall {

    static final String MESSAGES = "elastickv.messages";
    static final String COORDINATION = "elastickv.coordination.calls";

    /** Stands for an exception whose message may contain the name of a lock, which can be the key of a map. */
    private static final class CoordinationException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        CoordinationException(Throwable original) {
            super(original.getClass().getName());
            setStackTrace(original.getStackTrace());
        }
    }

    final TracePosition caller;
    private final MapTags tags;
    private final String operation;
    private final CallWait wait = new CallWait();

    /** The headers that this call sends. Only the caller's thread uses this field. */
    private @Nullable Map<String, String> headers;

    @GuardedBy("this")
    private Supplier<Observation.Context> firstContext = Observation.Context::new;

    @GuardedBy("this")
    private final List<Observation> observations = new ArrayList<>(2);

    @GuardedBy("this")
    private final List<String> maps = new ArrayList<>(2);

    @GuardedBy("this")
    private boolean ended;

    ObservedCall(ObservationRegistry registry, MapTags tags, String operation) {
        this(TracePosition.current(registry), tags, operation);
    }

    ObservedCall(TracePosition caller, MapTags tags, String operation) {
        this.caller = caller;
        this.tags = tags;
        this.operation = operation;
    }

    /** Starts the observation {@code elastickv.calls}. */
    void usesStore() {
        start("elastickv.calls", null);
    }

    /** Starts the observation {@code elastickv.map.calls} for a map, unless this call has already used the map. */
    synchronized void usesMap(String name) {
        String tag = tags.tagOf(name);
        if (!ended && !maps.contains(tag)) {
            maps.add(tag);
            start("elastickv.map.calls", "elastickv map ", tag);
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

    private synchronized void start(String name, String spanPrefix, @Nullable String mapTag) {
        Observation parent = caller.observation();
        Observation observation = Observation.createNotStarted(
                        name, observations.isEmpty() ? firstContext : Observation.Context::new, caller.registry())
                .parentObservation(parent)
                .contextualName(spanPrefix + operation)
                .lowCardinalityKeyValue("operation", operation);
        if (mapTag != null) {
            observation.lowCardinalityKeyValue("map", mapTag);
        }
        observations.add(observation.start());
        if (parent != null && caller.inAdapter()) {
            NestedSpans.abandon(observation, parent);
        }
    }

    /** Starts an observation that has the tag {@code map} unless {@code map} is null. */
    void start(String name, @Nullable String map) {
        start(name, "elastickv ", map == null ? null : tags.tagOf(map));
    }

    /** Starts the observation of a scan. */
    void scans(@Nullable String map) {
        start(map == null ? "elastickv.scans" : "elastickv.map.scans", map);
    }

    /** Lets the tracer add headers to the messages of this call. Must precede the first observation. */
    synchronized void sends(Kind kind) {
        Map<String, String> sent = new HashMap<>();
        SenderContext<Map<String, String>> context =
                new SenderContext<>((carrier, name, value) -> sent.put(name, value), kind);
        context.setCarrier(sent);
        firstContext = () -> context;
        headers = sent;
    }

    /** Runs the handler of a message as this call, which continues the trace of the sender. */
    <T> T handle(Kind kind, Supplier<T> handler) {
        T result = startHandler(kind, handler);
        end(null);
        return result;
    }

    /** Works like {@link #handle}, but ends this call only if the handler throws. */
    <T> T startHandler(Kind kind, Supplier<T> handler) {
        ReceiverContext<Map<String, String>> context = new ReceiverContext<>(Map::get, kind);
        context.setCarrier(TraceHeaders.current());
        synchronized (this) {
            firstContext = () -> context;
        }
        start(MESSAGES, null);
        try {
            return inside(false).call(handler);
        } catch (Throwable e) {
            end(e);
            throw e;
        }
    }

    /** Returns the position for code that runs as a part of this call. */
    synchronized TracePosition inside(boolean adapter) {
        Observation own = observations.get(0);
        return own.isNoop() || caller.inAdapter() ? caller : new TracePosition(caller.registry(), own, adapter);
    }

    /** Adds an attribute to the spans that show this call, but not to the timers. */
    synchronized void annotate(String name, String value) {
        Observation parent = caller.observation();
        for (Observation shown : parent != null && caller.inAdapter() ? List.of(parent) : observations) {
            shown.highCardinalityKeyValue(name, value);
        }
    }

    /** Calls the node on the caller's thread, and ends this call if the node throws. Every request passes here. */
    <T, E extends Throwable> T invoke(Observation.CheckedCallable<T, E> delegate) throws E {
        Map<String, String> previous = headers == null ? null : TraceHeaders.swap(headers);
        CallWait enclosing = CallWait.swap(wait);
        try {
            return delegate.call();
        } catch (Throwable e) {
            end(e);
            throw e;
        } finally {
            CallWait.swap(enclosing);
            if (previous != null) {
                TraceHeaders.swap(previous);
            }
        }
    }

    /**
     * Stops the observations when {@code call} completes, and only then completes the returned future. Stages that the
     * caller attaches to the returned future therefore do not count toward the observed time.
     */
    <T> CompletableFuture<T> endWith(CompletableFuture<T> call) {
        return CallFuture.of(caller, call, false, this::end);
    }

    /** Stops the observations when all members have answered. Returns futures that continue the caller's trace. */
    Map<?, ?> endWithAll(Map<?, ?> futuresByMember) {
        CompletableFuture<?>[] futures = futuresByMember.values().stream()
                .map(future -> (CompletableFuture<?>) future)
                .toArray(CompletableFuture<?>[]::new);
        var _ = endWith(CompletableFuture.allOf(futures));
        Map<Object, CompletableFuture<?>> traced = new LinkedHashMap<>();
        futuresByMember.forEach(
                (member, future) -> traced.put(member, CallFuture.of(caller, (CompletableFuture<?>) future)));
        return Collections.unmodifiableMap(traced);
    }

    /** Stops the observations, unless they have been stopped. */
    synchronized void end(@Nullable Throwable failure) {
        if (ended) {
            return;
        }
        ended = true;
        WaitCause waitedFor = wait.cause();
        if (waitedFor != null) {
            annotate("elastickv.waited_for", waitedFor.label());
        }
        Throwable cause = failure == null ? null : Futures.cause(failure);
        String outcome = cause == null ? "ok" : cause instanceof NotAppliedException ? "not_applied" : "unknown";
        for (Observation observation : observations) {
            if (cause != null) {
                boolean mayNameKey =
                        COORDINATION.equals(observation.getContext().getName()) && cause.getMessage() != null;
                observation.error(mayNameKey ? new CoordinationException(cause) : cause);
            }
            observation.lowCardinalityKeyValue("outcome", outcome).stop();
        }
    }
}
