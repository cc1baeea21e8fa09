package io.elastickv.jcache;

import io.elastickv.api.ElastickvException;
import java.util.function.Supplier;
import javax.cache.CacheException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Helper methods that report failures in the way that JCache prescribes. */
final class Calls {
    /**
     * The maximum time to wait for other operations on the same key. If a node dies while it holds the key's lock, the
     * lock is released when its 10-second lock lease expires. This timeout is longer, so a waiting operation still gets
     * the lock.
     */
    static final long PATIENCE_SECONDS = 30;

    private static final Logger LOG = LoggerFactory.getLogger(Calls.class);

    private Calls() {}

    static <T> T get(Supplier<T> callOfStore) {
        try {
            return callOfStore.get();
        } catch (ElastickvException e) {
            throw new CacheException(e);
        }
    }

    static void run(Runnable callOfStore) {
        try {
            callOfStore.run();
        } catch (ElastickvException e) {
            throw new CacheException(e);
        }
    }

    static <T> T unwrap(Object object, Class<T> type) {
        if (!type.isInstance(object)) {
            throw new IllegalArgumentException(
                    "Cannot unwrap a " + object.getClass().getName() + " as " + type.getName() + ".");
        }
        return type.cast(object);
    }

    static void close(@Nullable Object customization) {
        if (customization instanceof AutoCloseable closeable) {
            try {
                closeable.close();
            } catch (Exception e) {
                LOG.warn("Cannot close {}", closeable.getClass().getName(), e);
            }
        }
    }
}
