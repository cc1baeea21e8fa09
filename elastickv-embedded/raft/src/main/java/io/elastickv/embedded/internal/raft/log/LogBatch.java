package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The records that one event-loop iteration needs to make durable, for any number of groups. The records are written
 * atomically and in the order in which they were added.
 *
 * <p>A single thread builds the batch and then passes the batch to {@link NodeLog#submit}, exactly once. The batch must
 * not be modified afterwards. The log owns the entries' payloads until the batch's {@link Completion} is called.
 */
public final class LogBatch {

    /**
     * Receives the outcome of a batch. This callback is called on the thread that wrote the batch, which is either the
     * log's writer thread or a caller of {@link NodeLog#commitHere}. An implementation must not block or throw.
     *
     * <p>The callback is normally called exactly once. If the callback runs out of memory before it has had any effect,
     * it may throw the {@link OutOfMemoryError}. In that case the log calls the callback again.
     */
    public interface Completion {

        /**
         * Called when this batch and all batches submitted before it are durable. With {@link SyncMode#MEMORY}, only
         * terms, votes, configurations and group removals are guaranteed to survive an operating system crash.
         */
        void durable();

        /**
         * Called when the log has failed or is closed. The batch may or may not be present after a restart, and no
         * later batch will become durable.
         */
        void failed(Throwable cause);
    }

    private final Completion completion;
    private int size;
    private int[] groupIds = new int[8];
    /** Each item is a LogEntry, HardState, Base, MemoryLost, Control or NodeRecord, or null for a commit index. */
    private @Nullable Object[] items = new @Nullable Object[8];

    private int[] payloadLengths = new int[8];
    private long[] commitIndexes = new long[0];
    private long recordsLength;
    private int largestPayload;
    private boolean mustSync;
    private boolean mayFree;
    private boolean submitted;

    /**
     * The log of each record's Raft group. An element is null if the record belongs to the node as a whole. Only the
     * thread with the right to write to the log (the {@link WriterRole}) accesses this field and the following fields.
     */
    @Nullable
    GroupLog[] groups = new @Nullable GroupLog[0];

    /** The number of records that have passed validation. */
    int accepted;
    /**
     * The number of this batch's records that are already visible to readers. {@link #position} is the log position of
     * the first record that is not visible yet.
     */
    int published;

    long position;

    /** The completion for batches whose outcome is not needed. */
    public static final Completion UNAWAITED = new Completion() {
        @Override
        public void durable() {}

        @Override
        public void failed(Throwable cause) {}
    };

    public LogBatch(Completion completion) {
        this.completion = completion;
    }

    /** Adds a group's term and vote as a single record. */
    public LogBatch add(int groupId, HardState hardState) {
        String vote = hardState.votedFor();
        append(groupId, hardState, vote == null ? 0 : vote.getBytes(StandardCharsets.UTF_8).length);
        mustSync = true;
        return this;
    }

    /** Adds an entry of a group. The entry replaces any existing entries from its index onward. */
    public LogBatch add(int groupId, LogEntry entry) {
        append(groupId, entry, entry.payload().length);
        // A configuration entry (a membership change) is synced in every durability mode. Suppose that a group's only
        // voter added members and then lost that entry in a crash. The voter would believe that it is still the only
        // voter, and could become a second leader.
        mustSync |= entry.kind() == EntryKind.CONFIGURATION;
        return this;
    }

    /**
     * Adds a group's commit index, which is only a hint that saves work after a restart. The entries up to that index
     * must already have been added to this batch or to a submitted batch.
     */
    public LogBatch addCommit(int groupId, long commitIndex) {
        append(groupId, null, 0);
        if (commitIndexes.length < groupIds.length) {
            commitIndexes = Arrays.copyOf(commitIndexes, groupIds.length);
        }
        commitIndexes[size - 1] = commitIndex;
        return this;
    }

    /**
     * Adds a record that compacts the group's log up to {@code index}, because a durable checkpoint covers those
     * entries. The last compacted index is called the base.
     *
     * <p>Only committed entries can be compacted, so compacting also raises the group's commit index to at least
     * {@code index}. Nothing changes if the log is already compacted up to {@code index}.
     *
     * <p>{@code index} and {@code term} identify the last entry that the checkpoint covers. There are two cases:
     *
     * <ul>
     *   <li>The log contains that entry. The entries after it are kept.
     *   <li>The log does not contain the checkpoint's last entry, because the checkpoint came from another replica. All
     *       entries are discarded, and the log continues at {@code index + 1}.
     * </ul>
     */
    public LogBatch addBase(int groupId, long index, long term) {
        append(groupId, new Base(index, term), 0);
        mayFree = true;
        return this;
    }

    /**
     * Adds a record that deletes all stored state of a Raft group, because the group's replica has left this node. If
     * the node later gets a replica of the group again, that replica starts without entries, term or vote.
     */
    public LogBatch addRemoved(int groupId) {
        append(groupId, Control.REMOVED, 0);
        mayFree = true;
        mustSync = true;
        return this;
    }

    /**
     * Adds a record which states that the replica may have lost acknowledged entries of terms up to {@code upToTerm};
     * see {@link GroupLog#forgottenUpToTerm}.
     */
    public LogBatch addMemoryLost(int groupId, long upToTerm) {
        append(groupId, new MemoryLost(upToTerm), 0);
        mustSync = true;
        return this;
    }

    /**
     * Adds a record which states that the replica has recovered all acknowledged entries that it may have lost. The
     * record has an effect only if {@link GroupLog#memoryLost} is true.
     */
    public LogBatch addMemoryRecovered(int groupId) {
        append(groupId, Control.MEMORY_RECOVERED, 0);
        return this;
    }

    /**
     * A record which states that the group's log is compacted up to {@code index}; see {@link #addBase}.
     * {@code replacesAll} means that the entries after {@code index} are discarded too. The thread that writes the
     * batch sets that flag.
     */
    public static final class Base {
        public final long index;
        public final long term;
        boolean replacesAll;

        Base(long index, long term) {
            this.index = index;
            this.term = term;
        }
    }

    /** Records that carry no data. */
    public enum Control {
        REMOVED,
        MEMORY_RECOVERED
    }

    /** The record of {@link #addMemoryLost}. */
    public record MemoryLost(long upToTerm) {}

    /**
     * A log record that belongs to the node as a whole instead of one Raft group. There are two kinds:
     *
     * <ul>
     *   <li>{@link LogFormat#RECORD_START} names the oldest segment file of the log that is still needed.
     *   <li>{@link LogFormat#RECORD_MARK} records one of three events: the log was opened, the log was closed, or the
     *       log continues in another segment file.
     * </ul>
     */
    public record NodeRecord(byte kind, byte code, long index, String text) {}

    LogBatch add(NodeRecord item) {
        append(0, item, item.text.getBytes(StandardCharsets.UTF_8).length);
        mayFree |= item.kind == LogFormat.RECORD_START;
        mustSync = true;
        return this;
    }

    /** Returns whether this batch discards entries, which may allow segments to be freed. */
    boolean mayFree() {
        return mayFree;
    }

    /** Returns whether this batch must be synced before its completion is called, even with {@link SyncMode#MEMORY}. */
    boolean mustSync() {
        return mustSync;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    /** Returns the number of records. */
    public int size() {
        return size;
    }

    /** Returns the number of bytes that the records occupy in the log. */
    public long recordsLength() {
        return recordsLength;
    }

    Completion completion() {
        return completion;
    }

    public int groupId(int i) {
        return groupIds[i];
    }

    public @Nullable Object item(int i) {
        return items[i];
    }

    public long commitIndex(int i) {
        return commitIndexes[i];
    }

    long recordBytes(int i) {
        return LogFormat.recordBytes(payloadLengths[i]);
    }

    /** Marks the records before index {@code end} as published. */
    void markPublished(int end) {
        while (published < end) {
            position += recordBytes(published);
            published++;
        }
    }

    int largestPayload() {
        return largestPayload;
    }

    void markSubmitted() {
        if (submitted) {
            throw new IllegalStateException("the batch was submitted before");
        }
        submitted = true;
    }

    private void append(int groupId, @Nullable Object item, int payloadLength) {
        if (submitted) {
            throw new IllegalStateException("the batch was submitted before");
        }
        long length = recordsLength + LogFormat.recordBytes(payloadLength);
        if (length > LogFormat.MAX_BATCH_BYTES) {
            throw new IllegalArgumentException("the batch would have " + length + " bytes, but the limit is "
                    + LogFormat.MAX_BATCH_BYTES + " bytes");
        }
        if (size == items.length) {
            groupIds = Arrays.copyOf(groupIds, size * 2);
            items = Arrays.copyOf(items, size * 2);
            payloadLengths = Arrays.copyOf(payloadLengths, size * 2);
        }
        groupIds[size] = groupId;
        items[size] = item;
        payloadLengths[size] = payloadLength;
        size++;
        recordsLength = length;
        largestPayload = Math.max(largestPayload, payloadLength);
    }
}
