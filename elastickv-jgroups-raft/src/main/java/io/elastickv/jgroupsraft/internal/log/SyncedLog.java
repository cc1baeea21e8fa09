package io.elastickv.jgroupsraft.internal.log;

import static io.elastickv.jgroupsraft.internal.log.Records.GROUP;

import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.LogException;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.raft.log.NodeLogStats;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jgroups.Address;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jspecify.annotations.Nullable;

/**
 * A log for jgroups-raft that is checksummed and synced. This class adapts the write-ahead log of the built-in engine.
 *
 * <p>Every method that changes the log writes one atomic batch, and syncs the batch on the calling thread before it
 * returns. The only exception is a change of the commit index, which is stored with the next batch.
 *
 * <p>After an I/O error or a checksum mismatch, the log is unusable. The failing call and all later reads and writes
 * throw a {@link LogException}.
 *
 * <p>The log stores no snapshots, because the state is kept in checkpoint files.
 *
 * <p>After {@link #truncate} or {@link #reinitializeTo}, the log's first entry is a placeholder with the correct term
 * and an empty command. Callers must not apply or replicate the placeholder. The command is dropped because a segment
 * file can be deleted only when none of its entries is needed. On an idle node, the first entry never advances, so
 * keeping its command would keep its whole file forever.
 *
 * <p>This class is thread-safe. Indexes, terms and cached entries can be read while another thread waits for the disk.
 * A thread must not be interrupted during a call, because the interrupt closes the file and stops the log.
 *
 * <p>Callers must not modify a command after appending it, and must not modify the entries that the log returns.
 */
public final class SyncedLog implements Log {

    /** The number of bytes that {@link #get} reads from disk at a time, because callers read entries in order. */
    private static final int READ_AHEAD_BYTES = 256 << 10;

    private static final int READ_AHEAD_ENTRIES = 1024;

    private final BlockingLog disk;
    private final GroupLog group;
    private final EntryCache recent;
    private final EntryCache readAhead = new EntryCache(2 * READ_AHEAD_BYTES);
    private volatile Extent extent;
    private volatile long commitIndex;

    private SyncedLog(BlockingLog disk, long cacheBytes) {
        this.disk = disk;
        group = disk.nodeLog().group(GROUP);
        recent = new EntryCache(cacheBytes);
        long last = group.lastIndex();
        if (last >= group.firstIndex()
                && Records.isEndMarker(disk.read(group, last, last, 1, 1).get(0))) {
            last--;
        }
        extent = Extent.of(group, last);
        commitIndex = Math.min(group.commitIndex(), last);
    }

    /**
     * Opens or creates a log with a cache of 1/64 of the heap, but at most 8 MiB. Pass the result to
     * {@code RAFT.log(Log)}.
     *
     * @throws LogException if the log is damaged or cannot be read or written
     */
    public static SyncedLog open(NodeLogOptions options) {
        return open(options, Math.min(8 << 20, HeapBudget.HEAP_BYTES / 64));
    }

    /** Like {@link #open(NodeLogOptions)}, but keeps up to {@code cacheBytes} of the newest entries in memory. */
    public static SyncedLog open(NodeLogOptions options, long cacheBytes) {
        BlockingLog disk = new BlockingLog(options);
        try {
            return new SyncedLog(disk, cacheBytes);
        } catch (RuntimeException | Error e) {
            disk.close();
            throw e;
        }
    }

    /** Does nothing, because {@link #open} has already opened the log. */
    @Override
    public void init(String name, @Nullable Map<String, String> arguments) {}

    /** Does nothing, because syncing cannot be switched off. */
    @Override
    public Log useFsync(boolean ignored) {
        return this;
    }

    @Override
    public boolean useFsync() {
        return true;
    }

    /**
     * Always throws an exception instead of deleting the log. If a member forgot its entries and its vote, the cluster
     * could lose committed data.
     */
    @Override
    public void delete() {
        throw new UnsupportedOperationException("the Raft log of a running node cannot be deleted; remove the node from"
                + " the cluster, stop it, and then delete its data directory");
    }

    @Override
    public long currentTerm() {
        return group.hardState().term();
    }

    /** Raises the term and clears the vote. Does nothing unless {@code term} is higher than the current term. */
    @Override
    public synchronized Log currentTerm(long term) {
        disk.checkUsable();
        if (term > currentTerm()) {
            disk.write(newBatch().add(GROUP, new HardState(term, null)));
        }
        return this;
    }

    /** Returns the raft ID of the member that this node voted for in the current term, or null. */
    @Nullable
    String votedForId() {
        return group.hardState().votedFor();
    }

    /**
     * Returns a placeholder address for the member that this node voted for. The address contains the member's raft ID
     * ({@link #votedForId}), but is not equal to the real address of any running member.
     */
    @Override
    public @Nullable Address votedFor() {
        String raftId = votedForId();
        return raftId == null ? null : Records.standIn(raftId);
    }

    /**
     * Stores a vote for the member's raft ID. Null does nothing, because only a new term clears the vote.
     *
     * @throws IllegalStateException if the current term already has a vote for another raft ID
     */
    @Override
    public synchronized Log votedFor(@Nullable Address member) {
        disk.checkUsable();
        if (member != null) {
            String raftId = Records.raftId(member);
            String stored = votedForId();
            if (stored == null) {
                disk.write(newBatch().add(GROUP, new HardState(currentTerm(), raftId)));
            } else if (!stored.equals(raftId)) {
                throw new IllegalStateException("cannot vote for " + raftId + " in term " + currentTerm()
                        + ": this member has already voted for " + stored);
            }
        }
        return this;
    }

    /** Returns the commit index. After a crash, the index may be outdated, but is never beyond the last entry. */
    @Override
    public long commitIndex() {
        return commitIndex;
    }

    /**
     * Raises the commit index without any I/O. A lower index is ignored.
     *
     * @throws IllegalArgumentException if the index is beyond the last entry
     */
    @Override
    public synchronized Log commitIndex(long index) {
        if (index > lastAppended()) {
            throw new IllegalArgumentException("cannot commit entry " + index + ": the log ends at " + lastAppended());
        }
        commitIndex = Math.max(commitIndex, index);
        return this;
    }

    /** Returns the index of the first entry, or 0 if the log is empty. */
    @Override
    public long firstAppended() {
        return extent.first();
    }

    /** Returns the index of the last entry, or 0 if the log is empty. */
    @Override
    public long lastAppended() {
        return extent.last();
    }

    /** Returns an entry's term without I/O: 0 for index 0, and -1 if the log does not have the entry. */
    public long termAt(long index) {
        return extent.termAt(index);
    }

    /**
     * Stores entries with one sync, following section 5.3 of the Raft paper:
     *
     * <ul>
     *   <li>An entry is skipped if its index has been compacted, or if the log already has an entry with the same index
     *       and term.
     *   <li>If the log has an entry with the same index but another term, the new entries replace the log from that
     *       index onwards.
     *   <li>If an entry has a higher term than the current term, the current term is raised.
     * </ul>
     *
     * @param index the index of the first of the entries
     * @return the index of the log's last entry, which may be beyond the given entries
     * @throws IllegalStateException if the entries would leave a gap or replace a committed entry
     */
    @Override
    public synchronized long append(long index, LogEntries entries) {
        disk.checkUsable();
        Extent before = extent;
        List<io.elastickv.embedded.internal.raft.core.model.LogEntry> records = new ArrayList<>(entries.size());
        long next = index;
        for (LogEntry entry : entries) {
            if (!records.isEmpty() || (next > before.base() && before.termAt(next) != entry.term())) {
                records.add(Records.toRecord(next, entry));
            }
            next++;
        }
        if (records.isEmpty()) {
            return before.last();
        }
        long first = records.get(0).index();
        if (first > before.last() + 1) {
            throw new IllegalStateException("cannot append entry " + first + ": the log ends at " + before.last());
        }
        requireUncommitted(first);
        LogBatch batch = newBatch(records.get(records.size() - 1).term());
        records.forEach(record -> batch.add(GROUP, record));
        disk.write(batch);
        uncacheFrom(first);
        extent = Extent.of(group, next - 1);
        records.forEach(record -> recent.add(record.index(), Records.toEntry(record)));
        return next - 1;
    }

    /**
     * Deletes the entries from {@code index} onward, and keeps the term and the vote. To replace entries, do not call
     * this method first. {@link #append} replaces conflicting entries by itself, with one sync instead of two.
     *
     * @throws IllegalStateException if the entry at {@code index} is committed
     */
    @Override
    public synchronized void deleteAllEntriesStartingFrom(long index) {
        if (index <= lastAppended()) {
            requireUncommitted(index);
            disk.write(newBatch().add(GROUP, Records.endMarker(index, termAt(index))));
            uncacheFrom(index);
            extent = Extent.of(group, index - 1);
        }
    }

    private void requireUncommitted(long index) {
        if (index <= commitIndex) {
            throw new IllegalStateException(
                    "cannot replace or delete entry " + index + ": the log is committed up to entry " + commitIndex);
        }
    }

    private void uncacheFrom(long index) {
        recent.removeFrom(index);
        readAhead.removeFrom(index);
    }

    /**
     * Returns the entry at {@code index}, or null if the log does not have the entry. An entry that was appended
     * without a command has an empty command.
     */
    @Override
    public @Nullable LogEntry get(long index) {
        disk.checkUsable();
        LogEntry entry = recent.get(index);
        return entry != null ? entry : load(index);
    }

    private synchronized @Nullable LogEntry load(long index) {
        if (index < 1 || index < extent.base() || index > lastAppended()) {
            return null;
        }
        if (index == extent.base()) {
            return Records.withoutCommand(termAt(index));
        }
        LogEntry cached = readAhead.get(index);
        if (cached != null) {
            return cached;
        }
        var records = disk.read(group, index, lastAppended(), READ_AHEAD_ENTRIES, READ_AHEAD_BYTES);
        records.forEach(record -> readAhead.add(record.index(), Records.toEntry(record)));
        return Records.toEntry(records.get(0));
    }

    @Override
    public void forEach(ObjLongConsumer<LogEntry> action, long from, long to) {
        for (long index = Math.max(from, firstAppended()); index <= Math.min(to, lastAppended()); index++) {
            LogEntry entry = get(index);
            if (entry != null) {
                action.accept(entry, index);
            }
        }
    }

    @Override
    public void forEach(ObjLongConsumer<LogEntry> action) {
        forEach(action, 1, lastAppended());
    }

    /**
     * Compacts the log by removing the entries before {@code index}. If the commit index is lower than {@code index},
     * the commit index is used instead.
     *
     * <p>The entry at the compaction index becomes the log's first entry. The log discards that entry's command, so a
     * durable checkpoint must include the command's effect. Segment files that contain no later entries are freed.
     */
    @Override
    public synchronized void truncate(long index) {
        long base = Math.min(index, commitIndex);
        if (base > extent.base()) {
            disk.write(newBatch().addBase(GROUP, base, termAt(base)));
            extent = Extent.of(group, lastAppended());
            recent.removeUpTo(base);
            readAhead.removeUpTo(base);
        }
    }

    /**
     * Atomically replaces the whole log with a single committed entry at {@code index}. Only the entry's term is
     * stored, not its command. A durable checkpoint must therefore cover the entry.
     *
     * @throws IllegalStateException if {@code index} is not after the commit index
     */
    @Override
    public synchronized void reinitializeTo(long index, LogEntry entry) {
        requireUncommitted(index);
        LogBatch batch = newBatch(entry.term()).addBase(GROUP, index, entry.term());
        if (termAt(index) == entry.term() && index < lastAppended()) {
            // The write-ahead log keeps the entries after a base that matches.
            batch.add(GROUP, Records.endMarker(index + 1, termAt(index + 1)));
        }
        disk.write(batch);
        uncacheFrom(0);
        extent = Extent.of(group, index);
        commitIndex = index;
    }

    /**
     * Always throws an exception, because this log stores no snapshots. jgroups-raft passes a snapshot as one buffer,
     * which would limit the store's data to a fraction of the heap.
     */
    @Override
    public void setSnapshot(ByteBuffer snapshot) {
        throw new UnsupportedOperationException("this log stores no snapshots; the state is kept in checkpoint files");
    }

    /** Returns null, because this log stores no snapshots. */
    @Override
    public @Nullable ByteBuffer getSnapshot() {
        return null;
    }

    /**
     * Returns a new write batch. If the commit index has changed since it was last stored, the batch already contains
     * the new commit index.
     */
    private LogBatch newBatch() {
        LogBatch batch = new LogBatch(LogBatch.UNAWAITED);
        return commitIndex > group.commitIndex() ? batch.addCommit(GROUP, commitIndex) : batch;
    }

    /** Returns a batch that also raises the current term to {@code term}, if the current term is lower. */
    private LogBatch newBatch(long term) {
        return term > currentTerm() ? newBatch().add(GROUP, new HardState(term, null)) : newBatch();
    }

    @Override
    public long size() {
        Extent current = extent;
        return current.last() == 0 ? 0 : current.last() - current.first() + 1;
    }

    /** Returns the size of the segment files in use, including preallocated space and compacted entries. */
    @Override
    public long sizeInBytes() {
        return disk.nodeLog().sizeBytes();
    }

    /**
     * Returns the underlying write-ahead log, so that callers can read its sizes and counters. Callers must not write
     * to the returned log or close it. A call of {@link NodeLog#shrink} is allowed, and takes effect with the next
     * write or the next call of {@link #maintain}.
     */
    public NodeLog nodeLog() {
        return disk.nodeLog();
    }

    /**
     * Carries out a pending {@link NodeLog#shrink} request. Such a request normally takes effect with the next write,
     * but an idle log never writes. Call this method periodically for that reason.
     */
    public void maintain() {
        if (disk.nodeLog().hasWrites()) {
            synchronized (this) {
                disk.writeQueued();
            }
        }
    }

    /** Returns the estimated heap size of the cached entries. */
    long cachedBytes() {
        return recent.bytes() + readAhead.bytes();
    }

    /** Returns the counters since the log was opened. */
    public NodeLogStats stats() {
        return disk.nodeLog().stats();
    }

    /** Returns the failure that has stopped the log permanently, or null. */
    public @Nullable Throwable failure() {
        return disk.nodeLog().failure();
    }

    /** Sets the listener that is notified once when the log fails. The listener must not block or throw. */
    public void onFailure(Consumer<Throwable> listener) {
        disk.nodeLog().onFailure(listener);
    }

    /** Waits for a write in progress, stores the commit index and closes the files. Idempotent. */
    @Override
    public synchronized void close() {
        try {
            LogBatch batch = newBatch();
            if (disk.isUsable() && !batch.isEmpty()) {
                disk.write(batch);
            }
        } catch (LogException e) {
            // The failure can be ignored here. The write-ahead log has already reported it, and the commit index that
            // was to be stored is only a hint.
        } finally {
            disk.close();
            recent.clear();
            readAhead.clear();
        }
    }

    @Override
    public String toString() {
        return "SyncedLog[first=" + firstAppended() + ", commit=" + commitIndex + ", last=" + lastAppended() + "]";
    }
}
