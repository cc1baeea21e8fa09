package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.node.base.Tasks;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.engine.NativeHeap;
import java.util.Collection;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the background maintenance of a node's stores outside the event loops. The maintenance frees the memory of
 * deleted entries and resizes hash tables. Maintenance never changes the result of a read, so the replicas of a shard
 * need not coordinate it.
 */
public final class StorageUpkeep {

    private static final Logger LOG = LoggerFactory.getLogger(StorageUpkeep.class);

    /**
     * The minimum time between two attempts to shrink a hash table whose entries are being deleted. Shrinking is
     * expensive, because it copies the table's entries.
     */
    private static final long COMPACT_EVERY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * The number of maintenance steps that one shard runs before the next shard or another task gets its turn. A step
     * takes about 0.2 ms.
     */
    private static final int STEPS_PER_TURN = 100;

    private final Supplier<Collection<ShardStateMachine>> shards;
    private final DoubleSupplier memoryUse;
    private final Executor executor;
    private final LongSupplier nanos;
    private final AtomicBoolean running = new AtomicBoolean();
    private volatile long compactedNanos;

    /**
     * Creates an instance.
     *
     * @param shards returns the state machines of the node's current replicas; called on the polling thread
     * @param executor runs tasks that may take some milliseconds
     * @param nanos a monotonic clock
     */
    public StorageUpkeep(
            Supplier<Collection<ShardStateMachine>> shards,
            DoubleSupplier memoryUse,
            Executor executor,
            LongSupplier nanos) {
        this.memoryUse = memoryUse;
        this.shards = shards;
        this.executor = executor;
        this.nanos = nanos;
        this.compactedNanos = nanos.getAsLong();
    }

    /** Starts the work that is due. One thread must call this method a few times a second. */
    public void poll() {
        Collection<ShardStateMachine> current = shards.get();
        dropIndexesIfMemoryIsShort(current);
        if (running.get()) {
            return;
        }
        boolean compact = isCompactionDue();
        if (compact) {
            compactedNanos = nanos.getAsLong();
        }
        if (compact || current.stream().anyMatch(ShardStateMachine::needsMaintenance)) {
            running.set(true);
            submit(current, compact);
        }
    }

    /**
     * Drops the indexes without waiting for the next review, because fast writes can fill the node before that review.
     */
    private void dropIndexesIfMemoryIsShort(Collection<ShardStateMachine> current) {
        // Measuring the memory may read a file, which a node without indexes need not do.
        double used = current.stream().anyMatch(ShardStateMachine::hasIndexes) ? memoryUse.getAsDouble() : 0;
        if (used > ShardStore.DROP_INDEXES_ABOVE) {
            execute(() -> current.forEach(shard -> shard.reviewIndexes(used)));
        }
    }

    private boolean isCompactionDue() {
        return nanos.getAsLong() - compactedNanos >= COMPACT_EVERY_NANOS;
    }

    private void submit(Collection<ShardStateMachine> current, boolean compact) {
        execute(() -> work(current, compact));
    }

    private void execute(Runnable task) {
        if (!Tasks.tryExecute(executor, task, "storage upkeep ends because the node is closing")) {
            running.set(false);
        }
    }

    private void work(Collection<ShardStateMachine> current, boolean compact) {
        boolean more = false;
        try {
            more = takeTurns(current, compact);
            if (compact || !more) {
                NativeHeap.trimIfWorthwhile();
            }
        } finally {
            // If maintenance work remains and no compaction is due, submit another run. If a compaction is due, leave
            // the remaining work to the next call of poll(). That call fetches a fresh list of shards, and so notices
            // shards that were added or removed.
            if (more && !isCompactionDue()) {
                submit(current, false);
            } else {
                running.set(false);
            }
        }
    }

    /** Gives each shard one turn, and returns whether any shard had work. */
    private boolean takeTurns(Collection<ShardStateMachine> current, boolean compact) {
        double used = compact ? memoryUse.getAsDouble() : 0;
        boolean more = false;
        for (ShardStateMachine shard : current) {
            try {
                if (compact) {
                    shard.compact();
                    shard.reviewIndexes(used);
                }
                for (int step = 0; step < STEPS_PER_TURN && shard.maintain(); step++) {
                    more = true;
                }
            } catch (RuntimeException | OutOfMemoryError e) {
                LOG.warn("shard {}: could not free or resize storage; the node will try again", shard.shardId(), e);
            }
        }
        return more;
    }
}
