package io.elastickv.embedded.internal.routing;

import io.elastickv.api.MemoryInfo;
import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.files.FileErrors;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.shared.FullNode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the nodes that have reported that their memory is full. This class is thread-safe.
 *
 * <p>A full replica cannot reject a log entry that is already committed, so writes must be stopped earlier. If a shard
 * has a replica on a full node, the caller's node sends a write to that shard only if the write does not make the data
 * grow (ADR 0072).
 */
public final class FullNodes {
    private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

    /** Limits the commands that a {@link FullNodeWrite} holds back. */
    final HeapAccount held = HeapAccount.open(HeapUse.REQUESTS, MemoryLimits.HERE.pendingBytes());

    private final Map<String, MemoryReserve> full = new ConcurrentHashMap<>();

    private final AtomicLong shortages = new AtomicLong();
    private volatile BooleanSupplier expectsRoom = () -> false;
    private volatile Function<String, CompletableFuture<Optional<MemoryInfo>>> reports =
            node -> CompletableFuture.completedFuture(Optional.empty());
    private volatile String self = "";
    private volatile BooleanSupplier lacksDescriptors = () -> false;

    /** Also refuses the writes that begin on this node while {@code shortage} reports a lack of file descriptors. */
    public void watchDescriptors(String node, BooleanSupplier shortage) {
        self = node;
        lacksDescriptors = shortage;
    }

    /** Makes a write that a full node cannot take wait for as long as {@code roomIsExpected} returns true. */
    public void waitWhile(BooleanSupplier roomIsExpected) {
        expectsRoom = roomIsExpected;
    }

    /** Sets the function that asks a node for its memory use. The function's future must not fail. */
    public void askForMemoryWith(Function<String, CompletableFuture<Optional<MemoryInfo>>> memoryOfNode) {
        reports = memoryOfNode;
    }

    public void set(String node, boolean isFull) {
        if (isFull) {
            full.computeIfAbsent(node, name -> {
                shortages.incrementAndGet();
                return new MemoryReserve(name);
            });
        } else {
            full.remove(node);
        }
    }

    /** Returns how often a node has become full. */
    public long shortages() {
        return shortages.get();
    }

    public boolean contains(String node) {
        return full.containsKey(node);
    }

    public boolean isEmpty() {
        return full.isEmpty();
    }

    /** Returns the full nodes among the nodes that hold the replicas of a shard. */
    public List<String> among(ShardRoute shard) {
        return shard.replicas().stream().filter(this::contains).toList();
    }

    /** Takes bytes from the memory that a node may use beyond its limit. The result is false if they do not fit. */
    public CompletableFuture<Boolean> takeReserve(String node, long bytes, long nowNanos) {
        MemoryReserve reserve = full.get(node);
        return reserve == null ? CompletableFuture.completedFuture(true) : reserve.take(bytes, nowNanos, reports);
    }

    /** Returns whether a write that a full node cannot take should wait. */
    public boolean expectsRoom() {
        return expectsRoom.getAsBoolean();
    }

    /** Returns the reason for refusing the command if this node lacks file descriptors, and null otherwise. */
    public @Nullable OverloadedException descriptorRefusal(Command command) {
        return lacksDescriptors.getAsBoolean() && stores(command)
                ? new OverloadedException(
                        "node " + self + " refuses writes for now. " + FileErrors.DESCRIPTOR_ADVICE + ".", RETRY_AFTER)
                : null;
    }

    /**
     * Returns the reason for refusing the command if the command turns out to add data. Returns null if the command may
     * be sent to the shard in any case.
     */
    public @Nullable OverloadedException refusal(ShardRoute shard, Command command) {
        if (full.isEmpty() || !stores(command)) {
            return null;
        }
        List<String> nodes = among(shard);
        return nodes.isEmpty() ? null : FullNode.refusal(shard.id(), nodes);
    }

    private static boolean stores(Command command) {
        return command.keyUse().batches().stream().anyMatch(FullNodes::leavesValue);
    }

    /** Returns whether the batch writes a value that no later step of the batch deletes. */
    private static boolean leavesValue(Command.AtomicBatch batch) {
        Set<ByteBuffer> written = new HashSet<>();
        for (Command.Step step : batch.steps()) {
            if (step.addsData() && Growth.counts(step.key())) {
                written.add(ByteBuffer.wrap(step.key()));
            } else if (step instanceof Command.Delete delete && delete.condition() instanceof Precondition.Always) {
                written.remove(ByteBuffer.wrap(step.key()));
            }
        }
        return !written.isEmpty();
    }
}
