package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * The operations of a {@link ShardStore} whose entries are on disk. An event loop uses them to avoid waiting for the
 * disk (ADR 0083). They affect only timing: a store that has not been prepared gives the same results, but may block.
 * Any thread may call these methods.
 */
public interface DiskAccess {
    /** Returns the threads that may wait for the disk. */
    Executor readers();

    /** Returns the threads for queries that read many keys. They are separate, so that short reads need not wait. */
    default Executor scanners() {
        return readers();
    }

    /** Returns whether the disk is falling behind, so that a leader should refuse new writes. Does not block. */
    boolean isCongested();

    /** Returns a future that completes when a write neither blocks nor exceeds the memory of the write buffers. */
    CompletableFuture<?> whenWritable();

    /** Reads what {@link ShardStore#removeRange} needs to know about an interval. Obeys {@link CachedReads}. */
    void prepareRemoval(int slot, KeyInterval interval);

    /**
     * Reads what {@link ShardStore#put} and {@link ShardStore#remove} need to know about a key, which is less than
     * {@link ShardStore#describe} returns. Obeys {@link CachedReads}.
     */
    void prepareWrite(int slot, byte[] key);

    /** Reads what {@link ShardStore#setExpiry} needs to know about a key. Obeys {@link CachedReads}. */
    void prepareExpiry(int slot, byte[] key);

    /** Does the slow part of a {@link ShardStore#split} in the next command. Blocks. */
    void prepareSplit();

    /** Returns whether earlier checkpoints keep many files that the store no longer needs. Does not block. */
    boolean hasOutdatedCheckpoints();

    /** Makes a loaded store count towards the node's data. A store that is loaded only to be read does not count. */
    void markInstalled();
}
