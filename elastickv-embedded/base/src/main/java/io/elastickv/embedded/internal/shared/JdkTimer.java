package io.elastickv.embedded.internal.shared;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the JDK's timer from retaining the application's class loader. The timer runs the timeouts and delays of
 * {@link CompletableFuture}. Its thread never ends, and refers to the class loaders of the code that first used the
 * timer. Thread-safe.
 */
public final class JdkTimer {

    private static final Logger LOG = LoggerFactory.getLogger(JdkTimer.class);
    private static boolean started;

    private JdkTimer() {}

    /** Makes a thread of the JDK start the timer. Call this method before using the timer. May block briefly. */
    public static synchronized void start() {
        if (started) {
            return;
        }
        started = true;
        CompletableFuture<Boolean> trigger = new CompletableFuture<>();
        // The first stage moves to the common pool, where only code of the JDK is on the stack when the second begins.
        // The wrapper keeps the future from replacing a small common pool with a new thread.
        CompletableFuture<?> done = trigger.thenRunAsync(
                        () -> {}, task -> ForkJoinPool.commonPool().execute(task))
                .thenRunAsync(() -> {}, CompletableFuture.delayedExecutor(0, TimeUnit.SECONDS, Runnable::run));
        CountDownLatch ran = new CountDownLatch(1);
        var _ = done.thenRun(ran::countDown);
        trigger.complete(true);
        try {
            // Waiting for the future instead could run the stages on this thread.
            if (!ran.await(1, TimeUnit.SECONDS)) {
                LOG.debug("the common pool is busy, so the JDK's timer may retain the application's class loader");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
