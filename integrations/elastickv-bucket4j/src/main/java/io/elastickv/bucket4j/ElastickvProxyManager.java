package io.elastickv.bucket4j;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.Transaction;
import io.github.bucket4j.distributed.ExpirationAfterWriteStrategy;
import io.github.bucket4j.distributed.proxy.AbstractProxyManagerBuilder;
import io.github.bucket4j.distributed.proxy.generic.compare_and_swap.AbstractCompareAndSwapBasedProxyManager;
import io.github.bucket4j.distributed.proxy.generic.compare_and_swap.AsyncCompareAndSwapOperation;
import io.github.bucket4j.distributed.proxy.generic.compare_and_swap.CompareAndSwapOperation;
import io.github.bucket4j.distributed.remote.CommandResult;
import io.github.bucket4j.distributed.remote.MutableBucketEntry;
import io.github.bucket4j.distributed.remote.RemoteBucketState;
import io.github.bucket4j.distributed.remote.Request;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A Bucket4j proxy manager that stores each rate-limit bucket as an entry of a {@link DistributedMap}. Each update of a
 * bucket is a transaction. Concurrent calls for the same bucket are queued and committed together. This class is
 * thread-safe.
 *
 * <pre>{@code
 * ElastickvProxyManager<String> buckets = ElastickvProxyManager.builder(node, "limits", Codecs.utf8())
 *         .requestTimeout(Duration.ofSeconds(5))
 *         .build();
 * BucketConfiguration perMinute = BucketConfiguration.builder()
 *         .addLimit(limit -> limit.capacity(100).refillGreedy(100, Duration.ofMinutes(1)))
 *         .build();
 * boolean allowed = buckets.getProxy("ann", () -> perMinute).tryConsume(1);
 * }</pre>
 *
 * <p>Exceptions from the store propagate to the caller. An update whose outcome is unknown is not retried, because a
 * retry could consume the tokens twice.
 *
 * @param <K> the type of the keys that identify buckets
 */
public final class ElastickvProxyManager<K> extends AbstractCompareAndSwapBasedProxyManager<K> {
    private final KeyValueStore store;
    private final DistributedMap<K, Bytes> buckets;
    private final ExpirationAfterWriteStrategy expiration;

    private ElastickvProxyManager(Builder<K> builder) {
        super(builder.getClientSideConfig());
        Optional<Duration> timeout = builder.getRequestTimeoutNanos().map(Duration::ofNanos);
        this.store = timeout.map(builder.store::withTimeout).orElse(builder.store);
        this.buckets = timeout.map(builder.buckets::withTimeout).orElse(builder.buckets);
        this.expiration = builder.getExpirationAfterWrite().orElseGet(ExpirationAfterWriteStrategy::none);
    }

    /**
     * Returns a builder for a proxy manager that stores its buckets in the given map.
     *
     * @param <K> the type of the keys that identify buckets
     * @param node the running node
     * @param mapName the name of the map that stores the buckets
     * @param keys the codec for the keys
     * @return a new builder
     */
    public static <K> Builder<K> builder(ElastickvNode node, String mapName, Codec<K> keys) {
        return new Builder<>(
                node.store(), node.map(mapName, keys, Codecs.bytes()).exemptFromDefaultPolicy());
    }

    /**
     * Builds an {@link ElastickvProxyManager} with the standard Bucket4j settings. Buckets never expire unless
     * {@code expirationAfterWrite} is set.
     *
     * @param <K> the type of the keys that identify buckets
     */
    public static final class Builder<K> extends AbstractProxyManagerBuilder<K, ElastickvProxyManager<K>, Builder<K>> {
        private final KeyValueStore store;
        private final DistributedMap<K, Bytes> buckets;

        private Builder(KeyValueStore store, DistributedMap<K, Bytes> buckets) {
            this.store = store;
            this.buckets = buckets;
        }

        @Override
        public ElastickvProxyManager<K> build() {
            return new ElastickvProxyManager<>(this);
        }

        @Override
        public boolean isExpireAfterWriteSupported() {
            return true;
        }
    }

    @Override
    public <T> CommandResult<T> execute(K key, Request<T> request) {
        Bytes at = buckets.storeKey(key);
        return store.transact(List.of(at), tx -> apply(tx, at, request));
    }

    @Override
    public <T> CompletableFuture<CommandResult<T>> executeAsync(K key, Request<T> request) {
        Bytes at = buckets.storeKey(key);
        return store.async().transact(List.of(at), tx -> apply(tx, at, request));
    }

    private <T> CommandResult<T> apply(Transaction tx, Bytes at, Request<T> request) {
        var entry = new MutableBucketEntry(tx.get(at).map(Bytes::toByteArray).orElse(null));
        CommandResult<T> result = request.getCommand().execute(entry, getClientSideTime());
        if (entry.isStateModified()) {
            tx.put(
                    at,
                    Bytes.copyOf(entry.getStateBytes(request.getBackwardCompatibilityVersion())),
                    expiry(entry.get()));
        }
        return result;
    }

    /**
     * Never called. Bucket4j would call this method only from its own {@link #execute}, and this class overrides
     * {@code execute}.
     */
    @Override
    protected CompareAndSwapOperation beginCompareAndSwapOperation(K key) {
        throw new UnsupportedOperationException("Buckets are updated in transactions.");
    }

    /**
     * Never called. Bucket4j would call this method only from its own {@link #executeAsync}, and this class overrides
     * {@code executeAsync}.
     */
    @Override
    protected AsyncCompareAndSwapOperation beginAsyncCompareAndSwapOperation(K key) {
        throw new UnsupportedOperationException("Buckets are updated in transactions.");
    }

    @Override
    public void removeProxy(K key) {
        buckets.remove(key);
    }

    @Override
    protected CompletableFuture<Void> removeAsync(K key) {
        return buckets.async().remove(key).thenRun(() -> {});
    }

    @Override
    public boolean isAsyncModeSupported() {
        return true;
    }

    @Override
    public boolean isExpireAfterWriteSupported() {
        return true;
    }

    private Expiry expiry(RemoteBucketState state) {
        long millis = expiration.calculateTimeToLiveMillis(state, getClientSideTime());
        return millis < 0 ? Expiry.never() : Expiry.after(Duration.ofMillis(Math.max(1, millis)));
    }
}
