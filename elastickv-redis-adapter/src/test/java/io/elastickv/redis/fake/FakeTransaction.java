package io.elastickv.redis.fake;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Expiry;
import io.elastickv.api.Fence;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.PutOptions;
import io.elastickv.api.Transaction;
import io.elastickv.api.VersionedValue;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** One optimistic attempt at a transaction on {@link FakeData}. Reads do not see the transaction's own writes. */
final class FakeTransaction implements Transaction {

    private record Read(Optional<VersionedValue> value, Optional<KeyInfo> info) {}

    private final FakeData data;
    private final Map<Bytes, Read> reads = new HashMap<>();
    private final Batch.Builder commit = Batch.builder();
    private boolean needsCommit;

    /** Reads the declared keys in one atomic step. */
    FakeTransaction(FakeData data, Collection<Bytes> keys) {
        this.data = data;
        synchronized (data) {
            keys.forEach(this::read);
        }
        needsCommit = false;
    }

    private Read read(Bytes key) {
        return reads.computeIfAbsent(key, same -> {
            synchronized (data) {
                Read read = new Read(data.get(key), data.describe(key));
                commit.require(key, read.value.map(Condition::unchanged).orElse(Condition.absent()));
                needsCommit = true;
                return read;
            }
        });
    }

    /** Returns whether the transaction has written a key, or has read a key that it did not list in advance. */
    boolean needsCommit() {
        return needsCommit;
    }

    /** Returns false after a conflict. */
    boolean commit() {
        return data.execute(commit.build()).applied();
    }

    @Override
    public Optional<VersionedValue> getVersioned(Bytes key) {
        return read(key).value;
    }

    @Override
    public Optional<KeyInfo> metadata(Bytes key) {
        return read(key).info;
    }

    @Override
    public boolean expire(Bytes key, Expiry expiry) {
        needsCommit = true;
        commit.expire(key, expiry);
        return metadata(key).isPresent();
    }

    @Override
    public void put(Bytes key, Bytes value, Expiry expiry) {
        needsCommit = true;
        commit.put(key, value, PutOptions.defaults().expiry(expiry));
    }

    @Override
    public <K, V> void put(DistributedMap<K, V> map, K key, V value) {
        throw notUsed();
    }

    @Override
    public void delete(Bytes key) {
        needsCommit = true;
        commit.delete(key);
    }

    @Override
    public <K, V> Optional<V> get(DistributedMap<K, V> map, K key) {
        throw notUsed();
    }

    @Override
    public Map<Bytes, Bytes> getAll(Collection<Bytes> keys) {
        Map<Bytes, Bytes> values = new HashMap<>();
        keys.forEach(key -> read(key).value.ifPresent(found -> values.put(key, found.value())));
        return values;
    }

    @Override
    public void require(Fence fence) {
        throw notUsed();
    }

    private static UnsupportedOperationException notUsed() {
        return new UnsupportedOperationException("the adapter does not use this method");
    }
}
