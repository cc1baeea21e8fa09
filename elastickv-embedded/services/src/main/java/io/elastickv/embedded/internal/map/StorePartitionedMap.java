package io.elastickv.embedded.internal.map;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyRange;
import io.elastickv.api.KeySlot;
import io.elastickv.api.PartitionedMap;
import io.elastickv.embedded.internal.client.PartitionSource;
import io.elastickv.embedded.internal.client.RangeFormat;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.StoreRange;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/** Implements {@link PartitionedMap} as an ordinary map whose keys are encoded by a {@link PartitionKeyCodec}. */
public final class StorePartitionedMap<P, S, V> extends StoreMap<PartitionedMap.Key<P, S>, V>
        implements PartitionedMap<P, S, V> {

    private final PartitionKeyCodec<P, S> keys;

    private StorePartitionedMap(StoreMap<Key<P, S>, V> settings, PartitionKeyCodec<P, S> keys) {
        super(settings);
        this.keys = keys;
    }

    /** Implements {@link io.elastickv.api.ElastickvNode#partitionedMap}. */
    public static <P, S, V> PartitionedMap<P, S, V> create(
            Store store,
            MapServices services,
            String name,
            Codec<P> partitionKeys,
            Codec<S> sortKeys,
            Codec<V> values) {
        PartitionKeyCodec<P, S> keys = new PartitionKeyCodec<>(
                Objects.requireNonNull(partitionKeys, "partitionKeys"), Objects.requireNonNull(sortKeys, "sortKeys"));
        MapFormat<Key<P, S>, V> format = new MapFormat<>(name, keys, values);
        format.requireOrder(sortKeys, "sort key");
        return new StorePartitionedMap<>(new StoreMap<>(store, services, format), keys);
    }

    @Override
    public KeyRange<S, V> partition(P partitionKey) {
        MapFormat<Key<P, S>, V> format = format();
        byte[] prefix = ApiMapping.checkKey(format.withPrefix(keys.prefixOf(partitionKey)));
        return new StoreRange<>(
                store(),
                new PartitionSource(KeySlot.of(prefix)),
                new RangeFormat<S, V>(
                        prefix,
                        keys.sortKeys(),
                        (key, stored) -> Map.entry(format.key(key).sortKey(), format.value(key, stored.value()))));
    }

    @Override
    public KeyRange<Key<P, S>, V> range() {
        Codec<Key<P, S>> noBounds = Codecs.of(keys.typeName(), this::refuseBound, keys::decode);
        return new StoreRange<>(store(), new MapRangeSource(), format().ranges(noBounds));
    }

    private Bytes refuseBound(Key<P, S> bound) {
        throw ApiMapping.invalid("map " + name() + ": The partitions of a partitioned map have no order, so a range"
                + " over all partitions cannot have bounds. Set the bounds on partition(partitionKey) instead.");
    }

    @Override
    public PartitionedMap<P, S, V> withTimeout(Duration timeout) {
        return new StorePartitionedMap<>((StoreMap<Key<P, S>, V>) super.withTimeout(timeout), keys);
    }

    @Override
    public PartitionedMap<P, S, V> withExpiry(Expiry expiry) {
        return new StorePartitionedMap<>((StoreMap<Key<P, S>, V>) super.withExpiry(expiry), keys);
    }

    @Override
    public PartitionedMap<P, S, V> withMaxSize(long entries) {
        return new StorePartitionedMap<>((StoreMap<Key<P, S>, V>) super.withMaxSize(entries), keys);
    }
}
