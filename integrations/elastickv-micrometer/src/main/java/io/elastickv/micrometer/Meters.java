package io.elastickv.micrometer;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Registers meters that read one source. The meters hold only a weak reference to the source, so the functions that
 * read the values must not capture the source or this object.
 *
 * @param prefix the start of each meter's name
 * @param view obtains the object from which the values are read, each time that the registry polls a meter
 */
record Meters<S, V>(MeterRegistry registry, String prefix, Tags tags, S source, Function<S, V> view) {
    Meters<S, V> tagged(String key, String value) {
        return new Meters<>(registry, prefix, tags.and(key, value), source, view);
    }

    void counter(String name, String description, ToDoubleFunction<V> value) {
        FunctionCounter.builder(prefix + name, source, reading(view, value))
                .description(description)
                .tags(tags)
                .register(registry);
    }

    void gauge(String name, String description, ToDoubleFunction<V> value) {
        Gauge.builder(prefix + name, source, reading(view, value))
                .description(description)
                .tags(tags)
                .register(registry);
    }

    private static <S, V> ToDoubleFunction<S> reading(Function<S, V> view, ToDoubleFunction<V> value) {
        return source -> value.applyAsDouble(view.apply(source));
    }
}
