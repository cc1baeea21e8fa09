package io.elastickv.embedded.internal.routing;

import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.Patch;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.files.FileErrors;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the nodes that have reported that their memory is full. This class is thread-safe.
 *
 * <p>A full replica cannot reject a log entry that is already committed, so writes must be stopped earlier. If a shard
 * has a replica on a full node, the caller's node rejects the writes to that shard before sending them. Writes that
 * only delete data are still allowed.
 */
public final class FullNodes {
    private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

    private final Set<String> full = ConcurrentHashMap.newKeySet();

    private volatile String self = "";
    private volatile BooleanSupplier lacksDescriptors = () -> false;

    /** Also refuses the writes that begin on this node while {@code shortage} reports a lack of file descriptors. */
    public void watchDescriptors(String node, BooleanSupplier shortage) {
        self = node;
        lacksDescriptors = shortage;
    }

    public void set(String node, boolean isFull) {
        if (isFull) {
            full.add(node);
        } else {
            full.remove(node);
        }
    }

    public boolean contains(String node) {
        return full.contains(node);
    }

    /** Returns the reason for refusing the command, or null if the command may be sent to the shard. */
    @Nullable
    OverloadedException refusal(ShardRoute shard, Command command) {
        if (lacksDescriptors.getAsBoolean() && stores(command)) {
            return new OverloadedException(
                    "node " + self + " refuses writes for now. " + FileErrors.DESCRIPTOR_ADVICE + ".", RETRY_AFTER);
        }
        if (full.isEmpty() || !stores(command)) {
            return null;
        }
        List<String> nodes = shard.replicas().stream().filter(full::contains).toList();
        return nodes.isEmpty()
                ? null
                : new OverloadedException(
                        "shard " + shard.id() + ": the memory of " + nodes
                                + " is full; delete keys, give the nodes more memory, or add nodes (the log"
                                + " of a full node names the limit that it has reached)",
                        RETRY_AFTER);
    }

    private static boolean stores(Object command) {
        if (command instanceof TransactionCommand.PrepareSlots prepare) {
            return prepare.parts().stream().anyMatch(part -> stores(part.batch()));
        }
        if (command instanceof TransactionCommand.CommitSlots commit) {
            return commit.parts().stream().anyMatch(part -> stores(part.batch()));
        }
        if (command instanceof TransactionCommand.Prepare prepare) {
            return stores(prepare.batch());
        }
        if (command instanceof TransactionCommand.Commit commit) {
            return stores(commit.batch());
        }
        if (command instanceof Command.AtomicBatch batch) {
            return leavesValue(batch);
        }
        if (command instanceof Command.Put put) {
            // A put is allowed if its condition ensures that it replaces a longer value. Such a put frees memory, like
            // a delete.
            return !(put.condition() instanceof Precondition.ValueIs old && put.value().length < old.value().length);
        }
        return command instanceof Command.PutAll
                || command instanceof Patch
                || command instanceof CoordinationCommand.PutEphemeral
                || command instanceof Command.Increment
                || command instanceof Command.IncrementOrCreate;
    }

    /** Returns whether the batch writes a value that no later step of the batch deletes. */
    private static boolean leavesValue(Command.AtomicBatch batch) {
        Set<ByteBuffer> written = new HashSet<>();
        for (Command.Step step : batch.steps()) {
            // Ignore the internal entry that stores the result of a function call. The entry is small and expires, and
            // must not prevent a function from deleting keys on a full node.
            if (stores(step) && !ReservedKeys.isServiceState(step.key())) {
                written.add(ByteBuffer.wrap(step.key()));
            } else if (step instanceof Command.Delete delete && delete.condition() instanceof Precondition.Always) {
                written.remove(ByteBuffer.wrap(step.key()));
            }
        }
        return !written.isEmpty();
    }
}
