package io.elastickv.redis.internal.server;

import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of refused clients, once in a while for each reason: a client that keeps trying must neither fill the log nor
 * hide one that fails for another reason. Thread-safe.
 */
final class RefusalLog {

    private static final Logger LOG = LoggerFactory.getLogger(RefusalLog.class);
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final int MAX_DETAIL_CHARS = 200;

    private final LongSupplier nanoTime;
    private final Map<Refusal, Long> lastNanos = new EnumMap<>(Refusal.class);
    private final Map<Refusal, Long> untold = new EnumMap<>(Refusal.class);

    RefusalLog(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** {@code detail} may be empty, and may have text that the client chose, such as a name in its certificate. */
    void refused(String client, Refusal refusal, String detail) {
        Long others;
        synchronized (this) {
            long now = nanoTime.getAsLong();
            Long last = lastNanos.get(refusal);
            if (last != null && now - last < QUIET_NANOS) {
                untold.merge(refusal, 1L, Long::sum);
                return;
            }
            lastNanos.put(refusal, now);
            others = untold.remove(refusal);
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
