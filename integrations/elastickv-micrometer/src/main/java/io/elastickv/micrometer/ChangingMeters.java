package io.elastickv.micrometer;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * A group of meters whose members change over time. Each update sets the values of the current members, and removes the
 * other meters from the registry. Not thread-safe.
 */
final class ChangingMeters {

    private record Key(String name, Tags tags) {}

    private record Series(Meter meter, AtomicLong value) {}

    private final MeterRegistry registry;
    private final Map<Key, Series> series = new HashMap<>();

    /** The series that the current update has not set yet. */
    private final Set<Key> outdated = new HashSet<>();

    ChangingMeters(MeterRegistry registry) {
        this.registry = registry;
    }

    /** @param setValues calls {@link #counter} or {@link #gauge} for each meter that should exist */
    void update(Runnable setValues) {
        outdated.addAll(series.keySet());
        setValues.run();
        for (Key key : outdated) {
            Series removed = series.remove(key);
            if (removed != null) {
                registry.remove(removed.meter);
            }
        }
        outdated.clear();
    }

    void counter(String name, String description, Tags tags, long value) {
        set(
                new Key(name, tags),
                value,
                holder -> FunctionCounter.builder(name, holder, AtomicLong::get)
                        .description(description)
                        .tags(tags)
                        .register(registry));
    }

    void gauge(String name, String description, Tags tags, long value) {
        set(
                new Key(name, tags),
                value,
                holder -> Gauge.builder(name, holder, AtomicLong::get)
                        .description(description)
                        .tags(tags)
                        .register(registry));
    }

    private void set(Key key, long value, Function<AtomicLong, Meter> register) {
        outdated.remove(key);
        Series known = series.get(key);
        if (known != null) {
            known.value.set(value);
        } else {
            AtomicLong holder = new AtomicLong(value);
            series.put(key, new Series(register.apply(holder), holder));
        }
    }
}
