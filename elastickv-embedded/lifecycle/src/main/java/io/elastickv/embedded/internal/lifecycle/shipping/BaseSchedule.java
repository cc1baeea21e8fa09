package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.BaseNeed;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLogWriter;
import java.io.IOException;
import java.time.Duration;

/** Decides when a needed base begins, and erases the tail's old batches afterwards. Used by the shipping thread. */
final class BaseSchedule {
    /** The least time between two bases where requests are billed. Each snapshot is written, read and deleted. */
    private static final long BILLED_NANOS_PER_GROUP = 12_000_000_000L;

    /** How long each round may spend on erasing, while waiting writes stall. */
    private static final long ERASE_NANOS = 20_000_000;

    private final ShippingTask task;
    private final Environment environment;
    private final OncePerInterval erasures;

    private BaseNeed need = BaseNeed.NONE;
    private long liveBytes;
    private long begunNanos;
    private boolean followedShrink;
    private boolean wantsErasure;

    BaseSchedule(ShippingTask task) {
        this.task = task;
        this.environment = task.environment();
        this.erasures = new OncePerInterval(Duration.ofMillis(task.retention().intervalMillis()));
        this.begunNanos = environment.nanoTime();
    }

    /** Notes the result of a survey, and returns whether a base should begin unless one is being written. */
    boolean isDue(ShippedLogWriter writer, Standings seen) {
        if (!seen.isWhole()) {
            return false;
        }
        // A base that begins in the middle of a large deletion would soon be replaced again.
        boolean isShrinking = seen.liveBytes() < liveBytes - liveBytes / 100;
        liveBytes = seen.liveBytes();
        need = writer.needOfBase(task.retentionClock().millis(), liveBytes, task.retention());
        boolean hasRested = !task.place().billsRequests()
                || environment.nanoTime() - begunNanos >= seen.groups().size() * BILLED_NANOS_PER_GROUP;
        return switch (need) {
            case NONE -> false;
            case SHRUNK -> delaysFlush() || (!isShrinking && (hasRested || !followedShrink));
            case OLD -> task.flushes().isEmpty();
            case OUTGROWN -> hasRested;
        };
    }

    /** Returns whether a stop should wait for a base, without which a successor could lack memory. */
    boolean delaysFlush() {
        return need == BaseNeed.SHRUNK
                && liveBytes <= ShippingTask.SMALL_BYTES
                && task.compacts().get();
    }

    void onBegun() {
        begunNanos = environment.nanoTime();
        followedShrink = need == BaseNeed.SHRUNK;
    }

    void onPublished() {
        need = BaseNeed.NONE;
        wantsErasure = true;
    }

    /** Continues to erase the tail records beyond the tail, which would otherwise keep deleted values. Blocks. */
    void erase(ShippedLogWriter writer) throws IOException {
        long startNanos = environment.nanoTime();
        if (wantsErasure && erasures.tryAcquire(startNanos)) {
            wantsErasure = false;
            writer.beginErasing();
        }
        boolean continues = true;
        while (continues && environment.nanoTime() - startNanos < ERASE_NANOS) {
            continues = writer.eraseNext();
        }
    }
}
