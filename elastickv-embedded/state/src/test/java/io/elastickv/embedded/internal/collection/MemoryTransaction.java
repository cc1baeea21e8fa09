package io.elastickv.embedded.internal.collection;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Expiry;
import io.elastickv.api.Fence;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;

/** A transaction over a map in memory, which counts its reads and writes. Expiry times are stored but never pass. */
final class MemoryTransaction implements Transaction {
    final Map<Bytes, Bytes> values = new HashMap<>();
    private final Map<Bytes, Instant> expiries = new HashMap<>();
    private final Random ids = new Random(1);
    int requests;
    int reads;
    int writes;

    Keyspace keyspace() {
        return new Keyspace(this, ids::nextLong);
    }

    /** Runs code on a new keyspace and flushes the keyspace. The counters then describe this run. */
    void run(Consumer<Keyspace> code) {
        requests = 0;
        reads = 0;
        writes = 0;
        Keyspace keyspace = keyspace();
        code.accept(keyspace);
        keyspace.flush();
    }

    List<Bytes> keys(byte space) {
        return values.keySet().stream()
                .filter(key -> HiddenKeys.spaceOf(key) == space)
                .sorted()
                .toList();
    }

    /** Deletes the pages that the background sweeper of a real node would delete. */
    void sweep() {
        for (Bytes owner : keys(HiddenKeys.OWNER)) {
            Bytes headKey = Owner.headKey(values.get(owner));
            long id = Owner.idOf(owner);
            if (Head.idOf(headKey, values.getOrDefault(headKey, Bytes.empty())) == id) {
                while (Owner.reclaim(this, owner)) {
                    assertThat(Owner.hasDetachedPages(values.get(owner))).isTrue();
                }
            } else {
                keys(HiddenKeys.PAGE).stream()
                        .filter(page -> Owner.idOf(page) == id)
                        .forEach(this::delete);
                delete(owner);
            }
        }
    }

    /** Asserts that, after a sweep, every stored page is reachable from the head of a key. */
    void assertNoLeakedPages(Bytes key) {
        sweep();
        reads = 0;
        keyspace().copy(key, Bytes.utf8("copy"));
        assertThat(keys(HiddenKeys.PAGE)).hasSize(reads - 1);
    }

    @Override
    public Map<Bytes, Bytes> getAll(Collection<Bytes> keys) {
        requests++;
        reads += keys.size();
        Map<Bytes, Bytes> found = new HashMap<>();
        keys.stream().filter(values::containsKey).forEach(key -> found.put(key, values.get(key)));
        return found;
    }

    @Override
    public Optional<KeyInfo> metadata(Bytes key) {
        return Optional.ofNullable(values.get(key))
                .map(value -> new KeyInfo(1, value.length(), Optional.ofNullable(expiries.get(key)), Optional.empty()));
    }

    @Override
    public void put(Bytes key, Bytes value, Expiry expiry) {
        values.put(key, value);
        expire(key, expiry);
    }

    @Override
    public boolean expire(Bytes key, Expiry expiry) {
        writes++;
        if (expiry instanceof Expiry.At at) {
            expiries.put(key, at.instant());
        } else if (expiry instanceof Expiry.Never) {
            expiries.remove(key);
        }
        return values.containsKey(key);
    }

    @Override
    public void delete(Bytes key) {
        values.remove(key);
        expire(key, Expiry.never());
    }

    @Override
    public <K, V> Optional<V> get(DistributedMap<K, V> map, K key) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <K, V> void put(DistributedMap<K, V> map, K key, V value) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void require(Fence fence) {
        throw new UnsupportedOperationException();
    }
}
