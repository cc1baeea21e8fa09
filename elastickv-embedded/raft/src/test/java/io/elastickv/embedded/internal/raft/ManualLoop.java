package io.elastickv.embedded.internal.raft;

import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.internal.raft.log.NodeLog;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** An event loop without a thread. The test runs the loop and advances its clock. */
public final class ManualLoop implements AutoCloseable {

    private static final long STEP_NANOS = 5_000_000;

    private final EventLoop loop;
    private long nanos = 1_000_000_000L;
    private long wallMillis = 1_700_000_000_000L;

    public ManualLoop(@Nullable NodeLog log) {
        loop = new EventLoop("manual", log, () -> nanos, () -> wallMillis, new NoNetwork());
    }

    public EventLoop loop() {
        return loop;
    }

    public long nanos() {
        return nanos;
    }

    public long wallMillis() {
        return wallMillis;
    }

    /** Runs the loop until it has no more work. */
    public void run() {
        boolean more = true;
        while (more) {
            more = loop.iterate();
        }
    }

    /** Runs {@code task} on the loop, and then all work that results from it. */
    public void run(Runnable task) {
        loop.execute(task);
        run();
    }

    /** Advances the clock in small steps, and runs the work that is due after each step. */
    public void advance(Duration time) {
        long end = nanos + time.toNanos();
        while (nanos < end) {
            nanos = Math.min(end, nanos + STEP_NANOS);
            wallMillis += STEP_NANOS / 1_000_000;
            run();
        }
    }

    /**
     * Runs the loop until another thread, such as the log writer, has made {@code condition} true. The clock does not
     * advance.
     */
    public void runUntil(BooleanSupplier condition) {
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofSeconds(20))
                .until(() -> {
                    run();
                    return condition.getAsBoolean();
                });
    }

    @Override
    public void close() {
        loop.close();
    }
}
