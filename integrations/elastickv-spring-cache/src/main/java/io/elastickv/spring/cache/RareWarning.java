package io.elastickv.spring.cache;

import io.elastickv.embedded.internal.common.OncePerInterval;
import java.time.Duration;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/** Logs a recurring problem at most once per minute. Thread-safe. */
final class RareWarning {
    private static final Log LOG = LogFactory.getLog(ElastickvCacheManager.class);

    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));
    private final String message;

    RareWarning(String message) {
        this.message = message;
    }

    void log(@Nullable Throwable cause) {
        if (warnings.tryAcquire(System.nanoTime())) {
            LOG.warn(message, cause);
        }
    }
}
