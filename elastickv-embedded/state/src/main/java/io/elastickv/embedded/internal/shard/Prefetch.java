package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Loads the data of a request into the cache of a store on disk, so that the event loop can then execute the request
 * without waiting (ADR 0083). The methods must be called on the apply thread. They return null if the request can be
 * executed at once, and otherwise a future that completes when the data has been loaded.
 */
public final class Prefetch {
    /** The number of threads that load the data of one request, or of one run of commands. */
    private static final int MAX_TASKS = 4;

    private static final int MIN_READS_PER_TASK = 8;

    /** No requests compete with a replay, so a replay uses more threads. */
    private static final int MAX_REPLAY_TASKS = 16;

    private Prefetch() {}

    /** Loads the data of a command that the leader is about to propose. */
    public static @Nullable CompletableFuture<?> beforeProposing(AppliedState state, DiskAccess disk, Command command) {
        ExpectedReads reads = new ExpectedReads(state, disk);
        reads.add(command);
        return areCached(reads.all()) ? null : load(disk, reads.all());
    }

    /** Loads the data of a query that only the apply thread may answer. */
    public static @Nullable CompletableFuture<?> beforeAnswering(AppliedState state, DiskAccess disk, Query query) {
        ExpectedReads reads = new ExpectedReads(state, disk);
        reads.add(query);
        return areCached(reads.all()) ? null : load(disk, reads.all());
    }

    /** Implements {@link ShardStateMachine#prepare}. */
    static @Nullable CompletableFuture<?> beforeApplying(
            AppliedState state, byte[] envelope, Supplier<List<byte[]>> following) {
        DiskAccess disk = state.store.disk();
        if (disk == null) {
            return null;
        }
        Command command = CommandCodec.decode(envelope).command();
        CompletableFuture<?> writable = disk.whenWritable();
        if (splitsStore(state, command)) {
            return writable.thenRunAsync(disk::prepareSplit, disk.readers());
        }
        ExpectedReads reads = new ExpectedReads(state, disk);
        reads.add(command);
        if (areCached(reads.all())) {
            return writable.isDone() ? null : writable;
        }
        following.get().forEach(later -> reads.add(CommandCodec.decode(later).command()));
        return writable.thenCompose(ready -> load(disk, reads.all()));
    }

    /**
     * Loads the data of commands that a recovery is about to replay, with many reads in parallel. Blocks. The calling
     * thread reads too, so the method does not depend on a free reader thread.
     */
    public static void beforeReplaying(AppliedState state, DiskAccess disk, List<byte[]> envelopes) {
        ExpectedReads expected = new ExpectedReads(state, disk);
        envelopes.forEach(envelope -> expected.add(CommandCodec.decode(envelope).command()));
        List<Runnable> reads = expected.all();
        AtomicInteger next = new AtomicInteger();
        Semaphore finished = new Semaphore(0);
        Runnable task = () -> {
            for (int i = next.getAndIncrement(); i < reads.size(); i = next.getAndIncrement()) {
                try {
                    reads.get(i).run();
                } catch (StorageException e) {
                    // Applying the command reports the failure.
                } finally {
                    finished.release();
                }
            }
        };
        for (int i = 1; i < Math.min(MAX_REPLAY_TASKS, reads.size() / MIN_READS_PER_TASK); i++) {
            disk.readers().execute(task);
        }
        task.run();
        finished.acquireUninterruptibly(reads.size());
    }

    private static boolean splitsStore(AppliedState state, Command command) {
        return (command instanceof OwnershipCommand.SplitShard split && split.expectedEpoch() == state.epoch)
                || (command instanceof OwnershipCommand.GiveSlots give
                        && give.expectedEpoch() == state.epoch
                        && !state.owned.isEmpty()
                        && give.last() < state.owned.last());
    }

    private static boolean areCached(List<Runnable> reads) {
        try {
            return CachedReads.call(() -> {
                reads.forEach(Runnable::run);
                return true;
            });
        } catch (CachedReads.Miss e) {
            return false;
        } catch (StorageException e) {
            return true; // Executing the request reports the failure.
        }
    }

    private static CompletableFuture<?> load(DiskAccess disk, List<Runnable> reads) {
        CompletableFuture<?>[] tasks =
                new CompletableFuture<?>[Math.min(MAX_TASKS, 1 + reads.size() / MIN_READS_PER_TASK)];
        AtomicInteger next = new AtomicInteger();
        Runnable task = () -> {
            for (int i = next.getAndIncrement(); i < reads.size(); i = next.getAndIncrement()) {
                reads.get(i).run();
            }
        };
        Arrays.setAll(tasks, i -> CompletableFuture.runAsync(task, disk.readers()));
        return CompletableFuture.allOf(tasks);
    }
}
