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
     * The maximum time that an operation waits for other operations on the same key. This time must exceed the
     * 10-second lease of a lock. If a node dies while holding a key's lock, a waiting operation then still gets the
     * lock when the lease expires.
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
