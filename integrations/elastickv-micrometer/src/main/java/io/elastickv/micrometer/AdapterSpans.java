package io.elastickv.micrometer;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.internal.CallSpans;
import io.micrometer.observation.ObservationRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Observes the calls of one cache or session repository. */
record AdapterSpans(ObservationRegistry registry, MapTags tags, String adapter, String map) implements CallSpans {

    @Override
    public <T extends @Nullable Object> T call(String operation, Supplier<T> body) {
        if (TracePosition.current(registry).inAdapter()) {
            return body.get();
        }
        ObservedCall call = start(operation);
        T result = runInside(call, body);
        call.end(null);
        return result;
    }

    @Override
    public <T> CompletableFuture<T> callAsync(String operation, Supplier<CompletableFuture<T>> body) {
        ObservedCall call = start(operation);
        return call.endWith(runInside(call, body));
    }

    private ObservedCall start(String operation) {
        ObservedCall call = new ObservedCall(registry, tags, adapter + "." + operation);
        call.start("elastickv.adapter.calls", map);
        return call;
    }

    private static <T extends @Nullable Object> T runInside(ObservedCall call, Supplier<T> body) {
        try {
            return call.inside(true).call(body);
        } catch (Throwable e) {
            // Caches wrap the actual failure, and the message of Spring's wrapper contains the key.
            call.end(e instanceof ElastickvException || e.getCause() == null ? e : e.getCause());
            throw e;
        }
    }

    @Override
    public <T> CompletableFuture<T> continueAfter(CompletableFuture<T> future) {
        return CallFuture.of(TracePosition.current(registry), future);
    }

    @Override
    public <T> Supplier<T> inCurrentTrace(Supplier<T> task) {
        TracePosition position = TracePosition.current(registry);
        return () -> position.call(task);
    }

    @Override
    public <T extends @Nullable Object> T callApplication(Supplier<T> code) {
        return new TracePosition(registry, registry.getCurrentObservation(), false).call(code);
    }
}
