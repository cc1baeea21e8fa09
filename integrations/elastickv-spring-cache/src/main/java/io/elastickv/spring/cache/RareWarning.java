package io.elastickv.spring.cache;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/** Logs a recurring problem at most once per minute. Thread-safe. */
final class RareWarning {
    private static final Log LOG = LogFactory.getLog(ElastickvCacheManager.class);
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final AtomicLong nextNanos = new AtomicLong(System.nanoTime());
    private final String message;

    RareWarning(String message) {
        this.message = message;
    }

    void log(@Nullable Throwable cause) {
        long now = System.nanoTime();
        long next = nextNanos.get();
        if (now - next >= 0 && nextNanos.compareAndSet(next, now + PAUSE_NANOS)) {
            LOG.warn(message, cause);
        }
    }
}
