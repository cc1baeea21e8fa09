package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.IoTasks;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLogWriter;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps every second exportable while a {@link LogShipper} takes over a log whose cuts are deferred (ADR 0094). The
 * previous shipper may store its cuts before it is fenced, and the new shipper takes cuts while it opens the log. If
 * either step fails, the next batch has the same entries. Not thread-safe.
 */
final class ShipperHandOver {
    /** How long others wait for a shipper that stores its last cuts. */
    static final long LAST_CUTS_NANOS = 2_000_000_000L;

    private static final RpcMethod<Boolean> HAND_OVER = RpcMethod.confirmed(RpcMethods.LOG_HAND_OVER, LAST_CUTS_NANOS);

    /** The interval is shorter than a round's, because a cut fails while a leadership moves. */
    private static final long CUT_NANOS = 200_000_000L;

    private static final int MAX_CUTS = 25;

    private final ShippingTask task;
    private final Sources sources;
    private final Cutter cutter;
    private final List<Cutter.Cut> earlyCuts = new ArrayList<>();
    private @Nullable String predecessor;

    ShipperHandOver(ShippingTask task, Sources sources, Cutter cutter) {
        this.task = task;
        this.sources = sources;
        this.cutter = cutter;
        this.predecessor = task.local().remoteShipper;
    }

    /** Opens the log for writing. Blocks. */
    ShippedLogWriter open(BooleanSupplier wanted) throws IOException {
        String node = predecessor;
        predecessor = null;
        if (node == null || !task.place().billsRequests() || isUrgent()) {
            return fence();
        }
        if (sources.reachable().contains(node)) {
            cutUntil(HAND_OVER.call(task.context().channel().rpc(), node, new byte[0]));
        }
        if (!wanted.getAsBoolean() || Thread.currentThread().isInterrupted()) {
            throw new IOException("the node has lost the task of shipping");
        }
        CompletableFuture<ShippedLogWriter> opened = IoTasks.start(task.jobs(), this::fence);
        cutUntil(opened);
        return IoTasks.join(task.environment(), opened);
    }

    private ShippedLogWriter fence() throws IOException {
        return ShippedLogWriter.open(task.place(), task.environment(), task.owner(), true);
    }

    private boolean isUrgent() {
        return task.local().policy().isWaiting() || !task.flushes().isEmpty();
    }

    /** Returns early if anything begins to wait for the log. */
    private void cutUntil(CompletableFuture<?> end) {
        Predicate<Standings> suffice = some -> some.hasAllLeaders(Map.of());
        for (int i = 0; i < MAX_CUTS && !end.isDone() && !Thread.currentThread().isInterrupted(); i++) {
            Set<String> nodes = sources.reachable();
            Standings seen = cutter.survey(nodes, sources.shipped(Map.of(), false), suffice);
            if (isUrgent() || seen.anyWaits()) {
                return;
            }
            if (seen.isWhole()) {
                earlyCuts.add(cutter.cut(suffice.test(seen) ? nodes : seen.nodes(), suffice));
            }
            task.environment().await(end, CUT_NANOS);
        }
    }

    /** Removes and returns the cuts that were taken before the log was open, with the oldest first. */
    List<Cutter.Cut> takeEarlyCuts() {
        List<Cutter.Cut> taken = List.copyOf(earlyCuts);
        earlyCuts.clear();
        return taken;
    }
}
