package io.elastickv.micrometer;

import io.elastickv.embedded.internal.shared.PageReads;
import io.micrometer.observation.ObservationRegistry;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Observes each page of one iteration. A span for the whole iteration would never end if the caller stopped early. */
final class ObservedPages extends PageReads {

    private final TracePosition origin;
    private final MapTags tags;
    private final String operation;
    private final @Nullable String map;

    ObservedPages(ObservationRegistry registry, MapTags tags, String operation, @Nullable String map) {
        this.origin = TracePosition.current(registry);
        this.tags = tags;
        this.operation = operation;
        this.map = map;
    }

    @Override
    public <T> T read(Supplier<T> request) {
        ObservedCall call = new ObservedCall(origin.unlessInTrace(), tags, operation);
        call.scans(map);
        T page = call.invoke(request::get);
        call.end(null);
        return page;
    }
}
