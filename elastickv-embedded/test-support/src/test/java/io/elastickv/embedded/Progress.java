package io.elastickv.embedded;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.awaitility.Awaitility;

/** Waits for a load to make progress, independently of the machine's speed. */
public final class Progress {

    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private Progress() {}

    /**
     * Waits until {@code count} has grown by {@code more}. The wait also ends if {@code failed} returns true. In that
     * case, the load itself reports the failure when the test stops the load.
     *
     * @return the time waited
     */
    public static Duration await(String what, LongSupplier count, long more, BooleanSupplier failed) {
        long start = System.nanoTime();
        long target = count.getAsLong() + more;
        Awaitility.await(what)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(2))
                .until(() -> count.getAsLong() >= target || failed.getAsBoolean());
        return Duration.ofNanos(System.nanoTime() - start);
    }
}
