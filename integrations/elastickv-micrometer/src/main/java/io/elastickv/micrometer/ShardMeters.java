package io.elastickv.micrometer;

import io.elastickv.api.NodeStatistics.Replica;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Publishes the latest measurements of a node's replicas. Registers meters for new shards, and removes the meters of
 * the shards that have left the node. Not thread-safe.
 */
final class ShardMeters {

    private record Key(String name, Tags tags) {}

    private record Series(Meter meter, AtomicLong value) {}

    private final MeterRegistry registry;
    private final Tags nodeTags;
    private final Map<Key, Series> series = new HashMap<>();

    /** The series that the current update has not set yet. */
    private final Set<Key> outdated = new HashSet<>();

    ShardMeters(MeterRegistry registry, Tags nodeTags) {
        this.registry = registry;
        this.nodeTags = nodeTags;
    }

    void update(List<Replica> replicas) {
        outdated.addAll(series.keySet());
        replicas.forEach(this::publish);
        for (Key key : outdated) {
            Series removed = series.remove(key);
            if (removed != null) {
                registry.remove(removed.meter);
            }
        }
        outdated.clear();
    }

    private void publish(Replica replica) {
        Tags tags = nodeTags.and("shard", Integer.toString(replica.shard()));
        counter("elastickv.shard.reads", "Reads that this replica has served", tags, replica.reads());
        counter("elastickv.shard.writes", "Writes that this replica has applied", tags, replica.writes());
        gauge("elastickv.shard.entries", "Entries in this replica", tags, replica.entries());
        gauge("elastickv.shard.leader", "1 if this replica leads its shard", tags, replica.leader() ? 1 : 0);
        replica.followerLags()
                .forEach((follower, lag) -> gauge(
                        "elastickv.replica.lag",
                        "Committed log entries that a follower lacks",
                        tags.and("follower", follower),
                        lag));
    }

    private void counter(String name, String description, Tags tags, long value) {
        set(
                new Key(name, tags),
                value,
                holder -> FunctionCounter.builder(name, holder, AtomicLong::get)
                        .description(description)
                        .tags(tags)
                        .register(registry));
    }

    private void gauge(String name, String description, Tags tags, long value) {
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
