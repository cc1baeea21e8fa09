package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.DamagedLogException;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.IoTasks;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogVerifier;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLogWriter;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.StreamSweep;
import io.elastickv.embedded.internal.node.base.Tasks;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the shipper's background work on other threads: the deletion of unused streams, and the verification of the
 * others (ADR 0094). The shipping thread repairs the damage that this work finds. Thread-safe.
 */
final class LogUpkeep {
    private static final Logger LOG = LoggerFactory.getLogger(LogUpkeep.class);
    private static final long SECOND = 1_000_000_000L;
    private static final long FIRST_PAUSE_NANOS = 10 * SECOND;
    private static final long SHORTEST_PAUSE_NANOS = 60 * SECOND;
    private static final long LONGEST_PAUSE_NANOS = 6 * 3_600 * SECOND;
    private static final long RETRY_NANOS = 4 * SECOND;

    /** A task that makes no progress for this time is left to hang, and starts again. */
    private static final long STALL_NANOS = 600 * SECOND;

    private static final int MAX_THREADS = 4;

    /** A verification reads at most 4 MB and 20 streams per second. */
    private static final long NANOS_PER_BYTE = 250;

    private static final long NANOS_PER_STREAM = SECOND / 20;

    /** How long a verification lets the batches use the whole {@link RequestBudget}, before it reads a stream. */
    private static final int YIELD_SECONDS = 10;

    private final NodeContext context;
    private final Environment environment;
    private final ShippingTask task;
    private final Job sweep;
    private final Job verification;
    private volatile boolean needsSweep;
    private volatile boolean stopped;

    LogUpkeep(ShippingTask task) {
        this.context = task.context();
        this.environment = task.environment();
        this.task = task;
        this.sweep = new Job("list and delete the unused parts of", 0);
        this.verification = new Job("verify", Math.min(FIRST_PAUSE_NANOS, intervalNanos()));
    }

    private long intervalNanos() {
        return TimeUnit.MILLISECONDS.toNanos(task.retention().intervalMillis());
    }

    void requestSweep() {
        needsSweep = true;
    }

    /** Starts the work that is due. Is called by the shipping thread. */
    void advance(ShippedLogWriter writer, Supplier<ShippedLogWriter.@Nullable BaseStart> unfinished) {
        if (needsSweep && sweep.isDue()) {
            needsSweep = false;
            StreamSweep streams = writer.sweep();
            sweep.start(() -> {
                streams.run(unfinished);
                return 0L;
            });
        }
        if (writer.log().hasBase() && verification.isDue()) {
            writer.distrustUnusedTail();
            verification.start(this::verify);
        }
    }

    void stop() {
        stopped = true;
    }

    private long verify() throws IOException {
        long beganNanos = environment.nanoTime();
        long beganMillis = task.wallMillis();
        needsSweep = true; // A listing finds missing streams sooner, and the sweep also repairs the copy of the head.
        if (!LogVerifier.inBackground(task.place(), environment, new Throttle(), () -> !stopped)) {
            return RETRY_NANOS;
        }
        task.local().verified(beganMillis);
        task.owner().onVerified(beganMillis);
        return Math.max(
                Math.min(SHORTEST_PAUSE_NANOS, intervalNanos()),
                Math.min(LONGEST_PAUSE_NANOS, 4 * (environment.nanoTime() - beganNanos)));
    }

    private final class Throttle implements LogVerifier.Pace {
        private long owedNanos;

        @Override
        public void beforeStream() throws IOException {
            pause(NANOS_PER_STREAM);
            // Waiting writes ignore the budget, so it may never have room.
            int mostSeconds = task.local().policy().isWaiting() ? 1 : YIELD_SECONDS;
            for (int seconds = 0; seconds < mostSeconds && !task.place().hasRoom(2); seconds++) {
                pause(SECOND);
            }
        }

        @Override
        public void afterBytes(int count) throws IOException {
            owedNanos += count * NANOS_PER_BYTE;
            if (owedNanos >= NANOS_PER_STREAM) {
                pause(owedNanos);
                owedNanos = 0;
            }
        }

        private void pause(long nanos) throws IOException {
            verification.postpone(STALL_NANOS);
            if (stopped || !environment.pause(TimeUnit.NANOSECONDS.toMillis(nanos))) {
                throw new InterruptedIOException("the node no longer ships the log");
            }
        }
    }

    /** Recurring work, of which normally one run is in progress at a time. */
    private final class Job {
        private final String purpose;
        private final AtomicInteger threads = new AtomicInteger();
        private final AtomicInteger failures = new AtomicInteger();
        private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));
        private volatile long dueNanos;

        Job(String purpose, long delayNanos) {
            this.purpose = purpose;
            postpone(delayNanos);
        }

        void postpone(long nanos) {
            dueNanos = environment.nanoTime() + nanos;
        }

        boolean isDue() {
            return environment.nanoTime() - dueNanos >= 0 && threads.get() < MAX_THREADS;
        }

        /** Starts a run, which returns the pause before the next run in nanoseconds. */
        void start(IoTasks.Task<Long> work) {
            postpone(STALL_NANOS);
            threads.incrementAndGet();
            Tasks.tryExecute(task.jobs(), () -> run(work), "the log is not maintained because the node is closing");
        }

        private void run(IoTasks.Task<Long> work) {
            try {
                postpone(work.run());
                failures.set(0);
            } catch (DamagedLogException e) {
                task.damage().set(e);
                needsSweep = true;
                postpone(SECOND);
            } catch (IOException | RuntimeException | Error e) { // The meeting place may be application code.
                needsSweep = true;
                postpone(RETRY_NANOS);
                if (failures.incrementAndGet() > 1 && !stopped && warnings.tryAcquire(environment.nanoTime())) {
                    LOG.warn(
                            "node {} cannot {} the log in the meeting place, and keeps trying: {}",
                            context.config().name(),
                            purpose,
                            e.toString());
                }
            } finally {
                threads.decrementAndGet();
            }
        }
    }
}
