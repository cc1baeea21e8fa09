package io.elastickv.embedded.internal.raft.contract;

import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.util.List;

/**
 * Stores and transfers the checkpoints of one group's state machine. The group decides when to write a checkpoint, and
 * when to fetch and install a snapshot from another replica. The implementation decides how.
 */
public interface GroupSnapshots {

    /**
     * Describes a checkpoint or a snapshot.
     *
     * @param index the index of the last included entry
     * @param term the term of the last included entry
     * @param bytes the size in bytes
     * @param keys the number of keys in the state
     */
    record Snapshot(long index, long term, long bytes, long keys) {}

    /**
     * Creates a copy-on-write view of the current state. This method is called on the group's event loop and takes only
     * microseconds. The state machine may continue to apply entries immediately afterwards.
     *
     * @param index the index of the last applied entry
     * @param term the term of the last applied entry
     * @param configuration the configuration as of the last applied entry
     */
    Capture capture(long index, long term, Configuration configuration);

    /**
     * Returns the approximate size in bytes that a checkpoint of the current state would have. May be called from any
     * thread.
     */
    long liveBytes();

    /** Returns whether the state is on disk, so that a checkpoint is much cheaper than a snapshot for another node. */
    default boolean isOnDisk() {
        return false;
    }

    /** Returns whether the checkpoints should be replaced even if the state has not changed. Does not block. */
    default boolean areOutdated() {
        return false;
    }

    /**
     * Makes the next checkpoint write all its files instead of reusing earlier files. May be called from any thread.
     */
    void shareNoFiles();

    /**
     * Verifies a checkpoint. If the checkpoint is intact, deletes all older checkpoints. This method blocks and must
     * therefore run on a background thread.
     *
     * @return the checkpoints that remain usable, newest first; {@code newest} is missing if it is damaged
     * @throws RuntimeException if the files cannot be read or deleted
     */
    List<Snapshot> keepOnly(Snapshot newest);

    /**
     * Starts fetching a snapshot from the replica on {@code node}. The snapshot is made durable locally, but is not
     * loaded. This method is called on the group's event loop and does not block.
     *
     * @param leastIndex the lowest log index that the snapshot must reach. The other replica has compacted its log up
     *     to this index, so it can no longer send those entries.
     * @param callback receives the outcome, on any thread
     */
    void fetch(String node, long leastIndex, FetchCallback callback);

    /** Cancels the fetch in progress, if any, and notifies its callback. Called on the group's event loop. */
    void cancelFetch();

    /**
     * Returns the highest index up to which snapshot transfers allow the log to be compacted. A replica that is
     * fetching a snapshot from this replica, or has just fetched one, still needs the log entries that follow the
     * snapshot. If there is no such replica, the result is {@link Long#MAX_VALUE}. May be called from any thread.
     */
    long pinnedIndex();

    /**
     * Records that the follower on {@code node} is receiving entries from this leader's log again. After a follower has
     * fetched a snapshot, the leader delays log compaction to keep the entries that follow the snapshot. This call ends
     * that delay for the follower.
     */
    void follows(String node);

    /** A copy-on-write view of the state, from which a checkpoint is written. */
    interface Capture extends AutoCloseable {

        /**
         * Writes this copy-on-write view of the state as a durable checkpoint. This method blocks and must therefore
         * run on a background thread. Call this method at most once.
         *
         * @return the stored checkpoints, newest first. The list includes the new checkpoint, and may begin with a
         *     fetched snapshot that has not been installed.
         * @throws RuntimeException if the checkpoint cannot be written; the existing checkpoints remain intact
         */
        List<Snapshot> write();

        /**
         * Releases this copy-on-write view of the state. This method must always be called. It is idempotent and may be
         * called from any thread.
         */
        @Override
        void close();
    }

    /** Receives the outcome of a fetch, exactly once. */
    interface FetchCallback {

        /**
         * Called when the snapshot has been fetched. The callback is responsible for calling {@link Incoming#close()}.
         */
        void fetched(Incoming incoming);

        /** Called if the snapshot could not be fetched. */
        void failed(Throwable cause);
    }

    /** Receives the outcome of {@link Incoming#load}, exactly once and on any thread. */
    interface LoadCallback {

        /** Called when the snapshot is in memory and can be installed. */
        void loaded();

        /** Called if the snapshot could not be loaded. */
        void failed(Throwable cause);
    }

    /** A fetched snapshot that is durable locally, but has not replaced the state machine's state yet. */
    interface Incoming extends AutoCloseable {

        /** Returns the description of the snapshot. */
        Snapshot snapshot();

        /** Returns the configuration as of the snapshot's last entry. */
        Configuration configuration();

        /**
         * Returns whether {@link #load} discards the state machine's state, because the node has no memory for two
         * states. The group must then neither apply entries nor serve reads until it has installed a snapshot.
         */
        boolean discardsState();

        /**
         * Starts to load the snapshot into memory. This method is called at most once, on the group's event loop, and
         * does not block.
         */
        void load(LoadCallback callback);

        /**
         * Makes the loaded snapshot the state machine's state. This method is called on the group's event loop.
         *
         * @throws RuntimeException if the snapshot cannot be installed; the state machine is then unchanged
         */
        void install();

        /**
         * Releases the snapshot unless it was installed. This method is idempotent and may be called from any thread.
         */
        @Override
        void close();
    }
}
