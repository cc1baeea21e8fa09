package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.DamagedLogException;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Retention;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * What a node's successive shippers and their helpers share. Thread-safe.
 *
 * @param flushes the futures to complete when a cut that began after their arrival can be restored
 * @param damage the damage that the shipper has yet to handle. A later finding replaces an earlier one, which is then
 *     found again.
 * @param compacts whether a flush also waits for a small base that replaces a much larger one
 * @param compared whether the {@link RollbackCheck} has seen the leaders of all groups, or has no log to compare
 */
record ShippingTask(
        NodeContext context,
        LogSource local,
        LogOwner owner,
        Executor jobs,
        RequestBudget place,
        Queue<CompletableFuture<Boolean>> flushes,
        AtomicReference<@Nullable DamagedLogException> damage,
        AtomicBoolean compacts,
        AtomicBoolean compared,
        RetentionClock retentionClock) {

    /** The amount of data that a stop has the time to read or to write. */
    static final long SMALL_BYTES = 64 << 20;

    ShippingTask(NodeContext context, LogSource local, LogOwner owner, Executor jobs) {
        this(
                context,
                local,
                owner,
                jobs,
                new RequestBudget(
                        Objects.requireNonNull(context.config().deployment().meetingPlace()),
                        context.config().environment()),
                new ConcurrentLinkedQueue<>(),
                new AtomicReference<>(),
                new AtomicBoolean(),
                new AtomicBoolean(),
                new RetentionClock(
                        context.config().wallMillis(), context.config().environment()::nanoTime));
    }

    Environment environment() {
        return context.config().environment();
    }

    long wallMillis() {
        return context.config().wallMillis().getAsLong();
    }

    Retention retention() {
        NodeConfig.Deployment settings = context.config().deployment();
        return Retention.of(settings.backupInterval(), settings.retainedBackups(), settings.retention());
    }
}
