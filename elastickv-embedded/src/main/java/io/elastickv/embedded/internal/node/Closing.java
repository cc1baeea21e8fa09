package io.elastickv.embedded.internal.node;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.shared.InterruptFlag;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Lets one thread close a node, while other callers wait for a hand-over to end. An application may close the meeting
 * place as soon as its own call returns. Also owns the node's shutdown hook. Thread-safe.
 */
final class Closing {

    private static final Duration AFTER_HAND_OVER = Duration.ofSeconds(5);

    private final NodeConfig.Deployment settings;
    private final Runnable close;
    private final Thread hook;
    private final AtomicReference<@Nullable Thread> closer = new AtomicReference<>();
    private final CountDownLatch closed = new CountDownLatch(1);

    Closing(NodeConfig config, Runnable prepareToStop, Runnable close) {
        this.settings = config.deployment();
        this.close = close;
        this.hook = new Thread(
                () -> {
                    prepareToStop.run(); // The platform may not grant the whole time of a hand-over.
                    run();
                },
                "elastickv-" + config.name() + "-shutdown");
    }

    /** Registers the shutdown hook, if the node is configured to have one. */
    void begin() {
        if (settings.closesOnShutdown()) {
            Runtime.getRuntime().addShutdownHook(hook);
        }
    }

    void run() {
        if (closer.compareAndSet(null, Thread.currentThread())) {
            try (InterruptFlag ignored = InterruptFlag.aside()) {
                close.run();
            } finally {
                closed.countDown();
                removeHook();
            }
        } else if (settings.disposable() && !Uninterruptibly.caller().equals(closer.get())) {
            Uninterruptibly.await(
                    settings.handOverTimeout().plus(AFTER_HAND_OVER).toNanos(), closed::await);
        }
    }

    private void removeHook() {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            // The JVM is already shutting down.
        }
    }
}
