package io.elastickv.jcache;

import io.elastickv.api.Bytes;
import io.elastickv.api.Coordination;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.embedded.internal.shared.Outages;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.cache.CacheException;

/**
 * Provides a lock for each cache key, so that the writes to a key run one at a time. The locks are not needed for
 * atomicity. The locks only ensure that the application's {@code CacheWriter} and synchronous listeners are called in
 * the order of the writes.
 *
 * <p>If the cache uses write-through, the locks are cluster-wide. Otherwise, they are local to one open cache instance.
 */
final class KeyLocks {
    private record Shared(Lock lock, int users) {}

    private final Map<Bytes, Shared> inUse = new ConcurrentHashMap<>();
    private final Function<Bytes, Lock> newLock;

    /** Throws if the wait for a key's lock would be in vain, because a shard is unavailable. */
    private final Consumer<Bytes> checkAvailable;

    private KeyLocks(Function<Bytes, Lock> newLock, Consumer<Bytes> checkAvailable) {
        this.checkAvailable = checkAvailable;
        this.newLock = newLock;
    }

    static KeyLocks local() {
        return new KeyLocks(key -> new ReentrantLock(), key -> {});
    }

    static KeyLocks clusterWide(Coordination coordination, DistributedMap<Bytes, Bytes> map, Outages outages) {
        Function<Bytes, String> name =
                key -> "jcache|" + UUID.nameUUIDFromBytes(map.storeKey(key).toByteArray());
        return new KeyLocks(key -> coordination.lock(name.apply(key)), key -> {
            outages.check(map.storeKey(key), true);
            outages.check(Bytes.utf8(name.apply(key)), true);
        });
    }

    /** Locks the keys in sorted order, so that operations on many keys cannot deadlock. */
    Held lock(Collection<Bytes> keys) {
        Held held = new Held();
        try {
            new TreeSet<>(keys).forEach(held::add);
            return held;
        } catch (RuntimeException e) {
            held.close();
            throw e;
        }
    }

    final class Held implements AutoCloseable {
        private final Deque<AutoCloseable> releases = new ArrayDeque<>();

        private void add(Bytes key) {
            Calls.run(() -> checkAvailable.accept(key));
            Lock lock = inUse.compute(
                            key,
                            (same, was) -> was == null
                                    ? new Shared(newLock.apply(key), 1)
                                    : new Shared(was.lock(), was.users() + 1))
                    .lock();
            releases.push(() -> inUse.computeIfPresent(
                    key, (same, was) -> was.users() == 1 ? null : new Shared(lock, was.users() - 1)));
            try {
                if (!lock.tryLock(Calls.PATIENCE_SECONDS, TimeUnit.SECONDS)) {
                    throw new CacheException(
                            "Another operation held the lock of a cache key for " + Calls.PATIENCE_SECONDS
                                    + " s. Check for a slow loader, writer, listener or entry processor.");
                }
                releases.push(lock::unlock);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CacheException(e);
            } catch (ElastickvException e) {
                throw new CacheException(e);
            }
        }

        @Override
        public void close() {
            releases.forEach(Calls::close);
        }
    }
}
