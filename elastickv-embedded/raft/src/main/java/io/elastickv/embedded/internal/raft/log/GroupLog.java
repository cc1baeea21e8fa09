package io.elastickv.embedded.internal.raft.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.TermRun;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One Raft group's part of the node's log. The accessors reflect only records that are already durable. Records are
 * written in batches, and become visible just before their batch's completion callback is called.
 *
 * <p>In this class, <em>base</em> means the index of the last compacted entry. This class is thread-safe.
 */
public final class GroupLog {

    private final int groupId;
    private final NodeLog log;

    /**
     * The state of the group's log, including the records that are not durable yet. Only the thread that holds the
     * {@link WriterRole} accesses this field.
     */
    private GroupState pending = new GroupState();

    /** The state that results from the durable records. */
    @GuardedBy("this")
    private GroupState durable = new GroupState();

    @GuardedBy("this")
    private final SparseIndex positions;

    @GuardedBy("this")
    private final List<LogEntry> configurations = new ArrayList<>();

    @GuardedBy("this")
    private long forgottenUpToTerm;

    /**
     * The next four fields tell which segment file holds the group's newest record of a certain kind, or are 0 if there
     * is no such record. The kinds are, in order:
     *
     * <ul>
     *   <li>term and vote
     *   <li>commit index
     *   <li>compaction
     *   <li>loss or recovery of entries
     * </ul>
     */
    @GuardedBy("this")
    private long hardStateSegment;

    @GuardedBy("this")
    private long commitSegment;

    @GuardedBy("this")
    private long baseSegment;

    @GuardedBy("this")
    private long memorySegment;

    GroupLog(int groupId, NodeLog log) {
        this.groupId = groupId;
        this.log = log;
        positions = new SparseIndex(log.locations());
    }

    /** Returns whether the node's log {@linkplain NodeLog#isStalled makes no progress}. */
    public boolean isStalled() {
        return log.isStalled();
    }

    /** Returns whether the disk has room for further entries of the given size; see {@link LogQuota#take}. */
    public boolean takeRoom(long bytes, boolean leading) {
        return log.quota().take(bytes, leading);
    }

    /** See {@link NodeLog#isIdle}. */
    public boolean isIdle() {
        return log.isIdle();
    }

    public int groupId() {
        return groupId;
    }

    /** Returns the term and vote. If none were ever written, returns term 0 without a vote. */
    public synchronized HardState hardState() {
        return durable.hardState;
    }

    /**
     * Returns the first index that can be read, which follows the last compacted entry. Returns 1 if the log has never
     * been compacted.
     */
    public synchronized long firstIndex() {
        return durable.firstIndex;
    }

    /** Returns the index of the last entry, or {@code firstIndex() - 1} if there are no entries. */
    public synchronized long lastIndex() {
        return durable.lastIndex;
    }

    /**
     * Returns the highest commit index that was written, which is at most {@link #lastIndex}. The group's actual commit
     * index may be higher.
     */
    public synchronized long commitIndex() {
        return durable.commitIndex;
    }

    /** Returns the term of the entry at {@code firstIndex() - 1}, or 0 if that index is 0. */
    public synchronized long baseTerm() {
        return durable.baseTerm;
    }

    /** Returns the configuration entries from {@link #firstIndex} onward, in ascending order. */
    public synchronized List<LogEntry> configurationEntries() {
        return List.copyOf(configurations);
    }

    /** Returns whether the log has no durable state for this group. */
    public synchronized boolean isUnwritten() {
        return durable.lastIndex == 0 && durable.hardState.equals(HardState.INITIAL);
    }

    /**
     * Returns whether the log may have lost entries that this replica has acknowledged. Only entries can be lost, never
     * the term or the vote. Once true, the result stays true, even across restarts, until a
     * {@link LogBatch#addMemoryRecovered} record is written. If the log has never stored anything for this Raft group,
     * the result is false.
     */
    public synchronized boolean memoryLost() {
        return forgottenUpToTerm > 0;
    }

    /** Returns the highest term whose entries may be missing, or 0 if {@link #memoryLost} is false. */
    public synchronized long forgottenUpToTerm() {
        return forgottenUpToTerm;
    }

    /**
     * Returns the term of every entry, from the last compacted entry onward. Consecutive entries with the same term
     * form one run, and the runs are in ascending order of index. Each run ends where the next run begins, and the last
     * run ends at {@link #lastIndex}.
     */
    public synchronized List<TermRun> termRuns() {
        return durable.terms.toList();
    }

    /**
     * Reads entries asynchronously.
     *
     * <p>If the entries have been compacted, the callback receives an {@link EntriesGoneException}.
     *
     * @param fromIndex the index of the first entry to read; the result is empty if this index is after the last entry
     * @param toIndexInclusive the index of the last entry to read
     * @param maxEntries the maximum number of entries, which must be positive
     * @param maxBytes the maximum total payload size; the first entry is returned even if it is larger
     */
    public void read(long fromIndex, long toIndexInclusive, int maxEntries, long maxBytes, LogReadCallback callback) {
        log.reader().read(this, fromIndex, toIndexInclusive, maxEntries, maxBytes, callback);
    }

    /**
     * Reads entries like {@link #read}, but blocks until they are available. This method is for recovery and tests, and
     * must not be called on an event loop.
     *
     * @throws LogException if the entries cannot be read
     * @throws EntriesGoneException if the entries have been compacted
     */
    public List<LogEntry> readNow(long fromIndex, long toIndexInclusive, int maxEntries, long maxBytes) {
        return log.reader().readNow(this, fromIndex, toIndexInclusive, maxEntries, maxBytes);
    }

    /** Returns the number of entries whose file positions the in-memory {@link SparseIndex} holds. */
    synchronized int indexPoints() {
        return positions.size();
    }

    /**
     * Validates record {@code i} of {@code batch} and applies it to {@link #pending}, the state that includes records
     * that are not durable yet. The caller must hold the {@link WriterRole}.
     *
     * @return null if the record may be written, or otherwise the reason why it is invalid
     */
    @Nullable
    String accept(LogBatch batch, int i) {
        Object item = batch.item(i);
        if (item instanceof LogEntry entry) {
            return pending.append(entry.index(), entry.term());
        }
        if (item instanceof HardState hardState) {
            return pending.hardState(hardState);
        }
        if (item instanceof LogBatch.Base base) {
            base.replacesAll = pending.baseReplacesAll(base.index, base.term);
            return pending.base(base.index, base.term, base.replacesAll);
        }
        if (item == LogBatch.Control.REMOVED) {
            pending = new GroupState();
        } else if (item == null) {
            long index = batch.commitIndex(i);
            if (index > pending.lastIndex) {
                // Write the entries first, and the commit index that covers them second. The entries may replace
                // uncommitted ones that are still on disk. A commit index that was written too early would mark those
                // outdated entries as committed.
                return "commit index " + index + " is beyond the last entry, " + pending.lastIndex;
            }
            pending.commit(index);
        }
        return null;
    }

    /**
     * Makes a range of the batch's durable records visible through this group's accessors. The range starts at record
     * {@link LogBatch#published} and ends at record {@code to - 1}. The caller must hold the {@link WriterRole}, which
     * is the right to write to the log.
     *
     * <p>If this method throws an {@link OutOfMemoryError}, the caller may call it again with the same batch of
     * records. The second call continues with the record that failed, because the batch tracks how many records are
     * done and where the next record is stored ({@link LogBatch#position}).
     */
    synchronized void publish(LogBatch batch, int to) {
        while (batch.published < to) {
            publishOne(batch, batch.published, batch.position);
            batch.markPublished(batch.published + 1);
        }
    }

    private void publishOne(LogBatch batch, int i, long at) {
        Object item = batch.item(i);
        String refusal = null;
        if (item instanceof LogEntry entry) {
            refusal = appended(entry.index(), entry.term(), at, batch.recordBytes(i));
            if (entry.kind() == EntryKind.CONFIGURATION) {
                configured(entry);
            }
        } else if (item instanceof HardState hardState) {
            refusal = persisted(hardState, at);
        } else if (item instanceof LogBatch.Base base) {
            refusal = based(base.index, base.term, base.replacesAll, at);
        } else if (item == LogBatch.Control.REMOVED) {
            removed();
        } else if (item == null) {
            committed(batch.commitIndex(i), at);
        } else if (item instanceof LogBatch.MemoryLost lost) {
            forgot(lost.upToTerm(), at);
        } else {
            remembers(at);
        }
        if (refusal != null) {
            throw new IllegalStateException(GroupName.of(groupId) + ": an invalid record was written: " + refusal);
        }
    }

    /**
     * Updates the group's state for a log entry that is now durable at {@code position}. This method is called after
     * the entry is written, and also when the log is replayed at startup. The methods for the other record kinds are
     * called in the same way.
     *
     * @return null on success, or otherwise the reason why the entry is invalid
     */
    synchronized @Nullable String appended(long index, long term, long position, long bytes) {
        boolean replaces = index <= durable.lastIndex;
        String refusal = durable.append(index, term);
        if (refusal != null) {
            return refusal;
        }
        if (durable.restarted) {
            positions.clear();
            configurations.clear();
        } else if (replaces) {
            configurations.removeIf(entry -> entry.index() >= index);
        }
        positions.add(index, position, bytes, replaces);
        return null;
    }

    /** Records that the entry that was just appended is a configuration. */
    synchronized void configured(LogEntry entry) {
        configurations.add(entry);
    }

    /** Applies a durable term and vote. Returns null on success, or otherwise the reason why they are invalid. */
    synchronized @Nullable String persisted(HardState hardState, long position) {
        hardStateSegment = SparseIndex.sequence(position);
        return durable.hardState(hardState);
    }

    /** Applies a durable commit index record. */
    synchronized void committed(long index, long position) {
        durable.commit(index);
        if (index >= durable.commitIndex) {
            commitSegment = SparseIndex.sequence(position);
        }
    }

    /**
     * Applies a durable record which states that the entries up to {@code index} have been compacted. Returns null on
     * success, or otherwise the reason why the record is invalid.
     */
    synchronized @Nullable String based(long index, long term, boolean replacesAll, long position) {
        String refusal = durable.base(index, term, replacesAll);
        if (refusal == null && index == durable.base) {
            baseSegment = SparseIndex.sequence(position);
            configurations.removeIf(entry -> entry.index() <= index || replacesAll);
            if (replacesAll || !durable.hasEntries()) {
                positions.clear();
            } else if (durable.firstIndex == index + 1) {
                positions.dropBefore(durable.firstIndex);
            }
        }
        return refusal;
    }

    /** Applies a durable record that removes the group. */
    synchronized void removed() {
        durable = new GroupState();
        positions.clear();
        configurations.clear();
        forgottenUpToTerm = 0;
        hardStateSegment = 0;
        commitSegment = 0;
        baseSegment = 0;
        memorySegment = 0;
    }

    /**
     * Applies a durable record which states that the replica may have lost acknowledged entries.
     *
     * @param upToTerm the highest term whose entries may be missing. Records from an earlier release of Elastickv
     *     contain 0 here. For such a record, the group's current term is used instead.
     */
    synchronized void forgot(long upToTerm, long position) {
        forgottenUpToTerm = upToTerm > 0 ? upToTerm : Math.max(1, durable.hardState.term());
        memorySegment = SparseIndex.sequence(position);
    }

    /** Applies a durable record which states that the replica has recovered the entries that it may have lost. */
    synchronized void remembers(long position) {
        forgottenUpToTerm = 0;
        memorySegment = SparseIndex.sequence(position);
    }

    /**
     * Declares that the replay at startup will begin in the middle of the log, because the oldest log files have been
     * freed. Must be called before the first record is replayed.
     */
    synchronized void setUnanchored() {
        durable.setUnanchored();
    }

    /**
     * Finishes the replay of the log at startup, and checks that no entries are missing after the last compacted entry.
     * Returns a description of the missing entries, or null if none are missing. Must be called before the writer
     * thread starts.
     */
    synchronized @Nullable String recovered() {
        String problem = durable.settle();
        pending = durable.copy();
        return problem;
    }

    /** Returns whether the log has any durable state for this group. */
    synchronized boolean isKnown() {
        return durable.lastIndex > 0 || !durable.hardState.equals(HardState.INITIAL);
    }

    /** Returns the segment that contains the first entry, or {@link Long#MAX_VALUE} if there are no entries. */
    synchronized long firstSegment() {
        return durable.hasEntries() ? positions.segmentOf(durable.firstIndex) : Long.MAX_VALUE;
    }

    /**
     * Copies to {@code batch} the group's records that must survive when the segment files before {@code start} are
     * freed. No log write may be in progress. The group needs its newest record of each of these kinds:
     *
     * <ul>
     *   <li>term and vote
     *   <li>compaction
     *   <li>commit index
     *   <li>loss of entries
     * </ul>
     */
    synchronized void carryOver(LogBatch batch, long start) {
        if (hardStateSegment != 0 && hardStateSegment < start) {
            batch.add(groupId, durable.hardState);
        }
        if (baseSegment != 0 && baseSegment < start) {
            batch.addBase(groupId, durable.base, durable.baseTerm);
        }
        if (durable.commitIndex > durable.base && commitSegment < start) {
            batch.addCommit(groupId, durable.commitIndex);
        }
        if (forgottenUpToTerm > 0 && memorySegment < start) {
            batch.addMemoryLost(groupId, forgottenUpToTerm);
        }
    }

    /**
     * Returns the file positions and terms of the requested entries, so that the entries can be read without holding
     * this object's lock. Returns null if the range contains no entries.
     */
    synchronized @Nullable ReadPlan plan(long from, long to, int maxEntries) {
        if (from < durable.firstIndex) {
            throw gone(from);
        }
        if (maxEntries < 1) {
            throw new IllegalArgumentException("maxEntries is " + maxEntries + ", must be positive");
        }
        long last = Math.min(Math.min(to, durable.lastIndex), from - 1 + maxEntries);
        if (last < from) {
            return null;
        }
        return new ReadPlan(groupId, from, last, positions.points(from, last), durable.terms.copy());
    }

    /** Returns the exception which reports that the entry at {@code index} has been compacted. */
    synchronized EntriesGoneException gone(long index) {
        return new EntriesGoneException(groupId, index, durable.firstIndex);
    }

    /**
     * The file locations of the entries {@code from} to {@code to}, as they were when this object was created. Records
     * never change in place, so a location stays valid until its segment is freed. Once the segment is freed, the
     * segment's file may be reused for other data.
     */
    record ReadPlan(int groupId, long from, long to, SparseIndex.Points points, TermRuns terms) {

        /** Returns the first segment to read. */
        long firstSegment() {
            return SparseIndex.sequence(points.positions()[0]);
        }
    }
}
