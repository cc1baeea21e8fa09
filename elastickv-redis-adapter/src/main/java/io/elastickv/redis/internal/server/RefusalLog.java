package io.elastickv.redis.internal.server;

import io.elastickv.embedded.internal.common.OncePerInterval;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs warnings about rejected clients, with a separate rate limit for each reason. A client that keeps retrying can
 * therefore neither flood the log nor hide a client that fails for a different reason. Thread-safe.
 */
final class RefusalLog {

    private static final Logger LOG = LoggerFactory.getLogger(RefusalLog.class);
    private static final Duration INTERVAL = Duration.ofSeconds(30);
    private static final int MAX_DETAIL_CHARS = 200;

    private final LongSupplier nanoTime;
    private final Map<Refusal, OncePerInterval> warnings = new EnumMap<>(Refusal.class);
    private final Map<Refusal, Long> suppressed = new EnumMap<>(Refusal.class);

    RefusalLog(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Reports a rejected client. {@code detail} may be empty. It may also contain text that the client controls, such
     * as a name in the client's certificate.
     */
    public void refused(String client, Refusal refusal, String detail) {
        Long others;
        synchronized (this) {
            OncePerInterval limiter = warnings.computeIfAbsent(refusal, reason -> new OncePerInterval(INTERVAL));
            if (!limiter.tryAcquire(nanoTime.getAsLong())) {
                suppressed.merge(refusal, 1L, Long::sum);
                return;
            }
            others = suppressed.remove(refusal);
        }
        String printable =
                detail.substring(0, Math.min(detail.length(), MAX_DETAIL_CHARS)).replaceAll("[^ -~]", "?");
        LOG.warn(
                "Redis client {} refused: {}{}. {}{}",
                client,
                refusal.why,
                detail.isEmpty() ? "" : " (" + printable + ")",
                refusal.advice,
                others == null ? "" : " " + others + " more since the last such warning.");
    }
}
