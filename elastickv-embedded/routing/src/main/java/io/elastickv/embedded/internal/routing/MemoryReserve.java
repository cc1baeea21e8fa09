package io.elastickv.embedded.internal.routing;

import io.elastickv.api.MemoryInfo;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * This node's view of the memory that one full node may still use beyond its limit (ADR 0072). An instance is used only
 * for as long as the node stays full. Thread-safe.
 */
final class MemoryReserve {
    /** The reserve is this fraction of the node's limit. */
    private static final int LIMIT_DIVISOR = 16;

    /** A burst of writes can exceed the whole reserve before the node reports that it is full. This much remains. */
    private static final long MIN_BYTES = 256 << 10;

    private static final long REPORT_VALID_NANOS = 100_000_000L;

    private final String node;
    private final AtomicLong firstStoredBytes = new AtomicLong(-1);

    // The room according to the latest report, minus the bytes that were taken since the report. Guarded by this.
    private @Nullable CompletableFuture<AtomicLong> room;
    private long askedNanos;

    MemoryReserve(String node) {
        this.node = node;
    }

    /**
     * Takes bytes from the reserve. The result is false if the bytes do not fit, or if the node does not answer.
     *
     * @param reports asks a node for its memory use
     */
    synchronized CompletableFuture<Boolean> take(
            long bytes, long nowNanos, Function<String, CompletableFuture<Optional<MemoryInfo>>> reports) {
        if (room == null || (room.isDone() && nowNanos - askedNanos > REPORT_VALID_NANOS)) {
            askedNanos = nowNanos;
            room = reports.apply(node)
                    .thenApply(report -> new AtomicLong(report.map(this::roomOf).orElse(0L)));
        }
        return room.thenApply(left -> left.getAndUpdate(old -> old < bytes ? old : old - bytes) >= bytes);
    }

    private long roomOf(MemoryInfo memory) {
        firstStoredBytes.compareAndSet(-1, memory.storedBytes());
        long limit = memory.limitBytes().orElse(0);
        return Math.max(
                limit + limit / LIMIT_DIVISOR - memory.usedBytes(),
                firstStoredBytes.get() + MIN_BYTES - memory.storedBytes());
    }
}
