package io.elastickv.embedded.internal.client.call;

import io.elastickv.embedded.internal.common.Environment;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs when a {@code clear()} began. To undo a mistake, an operator needs the state from just before that time. */
public final class ClearLog {
    private static final Logger LOG = LoggerFactory.getLogger(ClearLog.class);

    private final Instant began = Instant.ofEpochMilli(Environment.SYSTEM.wallMillis());

    /** Logs that the {@code clear()} concerns the given data, such as "the store". */
    public void report(String data) {
        LOG.info("a clear() of {} began at {}", data, began);
    }
}
