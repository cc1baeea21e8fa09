package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.RestoredState;
import io.elastickv.embedded.internal.raft.core.model.TermRun;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The Raft core's in-memory view of the log. The view knows the term of every entry, and stores the terms in run-length
 * encoding. The newest entries are cached in a ring buffer. Older entries exist only in the log on disk.
 *
 * <p>An entry stays in the cache until it is both durable and committed, so no entry leaves memory before it is on
 * disk. Uncommitted entries can therefore be sent to a follower without a disk read. Only uncommitted entries from
 * before the last restart may have to be read from disk.
 */
final class RaftLog {

    /** The value that {@link #termAt} returns for an index that is not in the log. */
    static final long NO_TERM = -1;

    private final long maxCachedBytes;

    private long firstIndex;
    private long lastIndex;
    private long durableIndex;

    private long[] runFirst;
    private long[] runTerm;
    private int runs;

    private @Nullable LogEntry[] ring = new @Nullable LogEntry[64];
    private long cacheFirst;
    private long cachedBytes;

    RaftLog(RestoredState restored, long maxCachedBytes) {
        this.maxCachedBytes = maxCachedBytes;
        firstIndex = restored.firstIndex();
        lastIndex = restored.lastIndex();
        durableIndex = lastIndex;
        List<TermRun> restoredRuns = restored.termRuns();
        runFirst = new long[Math.max(8, restoredRuns.size() + 2)];
        runTerm = new long[runFirst.length];
        if (restoredRuns.isEmpty() || restoredRuns.get(0).firstIndex() == 1) {
            // Index 0 precedes the first entry and has term 0 in every log. This is the base case of log matching.
            pushRun(0, 0);
        }
        for (int i = 0; i < restoredRuns.size(); i++) {
            pushRun(restoredRuns.get(i).firstIndex(), restoredRuns.get(i).term());
        }
        List<LogEntry> tail = restored.cachedTail();
        cacheFirst = lastIndex + 1 - tail.size();
        for (int i = 0; i < tail.size(); i++) {
            LogEntry entry = tail.get(i);
            if (entry.term() != termAt(entry.index())) {
                throw new IllegalArgumentException("cachedTail has term " + entry.term() + " at index " + entry.index()
                        + ", but termRuns has term " + termAt(entry.index()));
            }
            putCached(entry);
        }
        evict(lastIndex);
    }

    long firstIndex() {
        return firstIndex;
    }

    long lastIndex() {
        return lastIndex;
    }

    long lastTerm() {
        return runTerm[runs - 1];
    }

    /** Returns the index up to which the log is durable. */
    long durableIndex() {
        return durableIndex;
    }

    /** Returns the term of the entry at {@code index}, or {@link #NO_TERM} if the entry is not in the log. */
    long termAt(long index) {
        if (index > lastIndex) {
            return NO_TERM;
        }
        int run = runOf(index);
        return run < 0 ? NO_TERM : runTerm[run];
    }

    /**
     * Returns the highest index that is at most {@code index} and whose entry has a term of at most {@code term}.
     *
     * <p>The leader and the follower use this method to skip whole terms when they search for their last common entry
     * (Ongaro, end of 3.5).
     *
     * <p>For example, suppose that member A is searching for the last entry that it shares with member B, and learns
     * that B's entry 10 has term 3. Terms never decrease within a log, so B's entries 1 to 10 all have term 3 or lower.
     * If A's entries 8 to 10 have term 4, none of them can match, and A continues the search at entry 7.
     */
    long lastIndexNotAbove(long index, long term) {
        long at = Math.min(index, lastIndex);
        int run = runOf(at);
        while (run >= 0 && runTerm[run] > term) {
            at = runFirst[run] - 1;
            run--;
        }
        return Math.max(at, 0);
    }

    /** Appends an entry, which must directly follow the last entry. */
    void append(LogEntry entry) {
        if (entry.index() != lastIndex + 1) {
            throw new IllegalStateException("entry " + entry + " does not follow index " + lastIndex);
        }
        if (entry.term() < lastTerm()) {
            throw new IllegalStateException("entry " + entry + " follows an entry of the later term " + lastTerm());
        }
        if (entry.term() > lastTerm()) {
            pushRun(entry.index(), entry.term());
        }
        lastIndex = entry.index();
        putCached(entry);
    }

    /** Removes the entries from {@code index} onward. */
    void truncateFrom(long index) {
        while (runs > 1 && runFirst[runs - 1] >= index) {
            runs--;
        }
        dropCached(Math.max(index, cacheFirst), lastIndex);
        lastIndex = index - 1;
        cacheFirst = Math.min(cacheFirst, index);
        durableIndex = Math.min(durableIndex, lastIndex);
    }

    /**
     * Discards the entries up to and including {@code index}, which must be in the log. The term at {@code index} is
     * kept.
     */
    void compact(long index) {
        int run = runOf(index);
        if (run > 0) {
            System.arraycopy(runFirst, run, runFirst, 0, runs - run);
            System.arraycopy(runTerm, run, runTerm, 0, runs - run);
            runs -= run;
        }
        runFirst[0] = index;
        firstIndex = index + 1;
        durableIndex = Math.max(durableIndex, index);
        dropCached(cacheFirst, index);
        cacheFirst = Math.max(cacheFirst, index + 1);
    }

    /** Discards all entries. The log continues after a snapshot whose last entry has the given index and term. */
    void restartAfter(long index, long term) {
        dropCached(cacheFirst, lastIndex);
        runs = 0;
        pushRun(index, term);
        firstIndex = index + 1;
        lastIndex = index;
        durableIndex = index;
        cacheFirst = index + 1;
    }

    private void dropCached(long from, long to) {
        for (long i = from; i <= Math.min(to, lastIndex); i++) {
            LogEntry dropped = ring[slot(i)];
            if (dropped != null) {
                cachedBytes -= dropped.countedBytes();
            }
            ring[slot(i)] = null;
        }
    }

    /**
     * Records that the log is durable up to the entry with the given index and term. If the entry at {@code index} now
     * has a different term, the call is ignored. The written entry has then been replaced, and the replacement may not
     * be durable yet.
     *
     * @return whether the durable index advanced
     */
    boolean markDurable(long index, long term) {
        if (index <= durableIndex || termAt(index) != term) {
            return false;
        }
        durableIndex = index;
        return true;
    }

    /** Returns whether the entry at {@code index} is in the cache. */
    boolean isCached(long index) {
        return index >= cacheFirst && index <= lastIndex;
    }

    /** Returns the entry at {@code index}, or null if the entry is not in the cache. */
    @Nullable
    LogEntry cached(long index) {
        return isCached(index) ? ring[slot(index)] : null;
    }

    /** Returns the entry at {@code index}, which must be in the cache. */
    LogEntry require(long index) {
        LogEntry entry = cached(index);
        if (entry == null) {
            throw new IllegalStateException(
                    "entry " + index + " is not in memory; the first cached index is " + cacheFirst);
        }
        return entry;
    }

    /**
     * Returns the cached entries from {@code from} to at most {@code to}, within the given limits. The first entry is
     * returned even if it exceeds {@code maxBytes}. The result is empty if the first entry is not in the cache.
     */
    List<LogEntry> slice(long from, long to, int maxEntries, long maxBytes) {
        if (from > to || !isCached(from)) {
            return List.of();
        }
        int count = 0;
        long bytes = 0;
        long end = Math.min(to, lastIndex);
        for (long i = from; i <= end && count < maxEntries; i++) {
            bytes += require(i).countedBytes();
            if (count > 0 && bytes > maxBytes) {
                break;
            }
            count++;
        }
        ArrayList<LogEntry> entries = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            entries.add(require(from + i));
        }
        return entries;
    }

    /**
     * Evicts the oldest entries while the cache exceeds its size limit. Only durable, committed entries are evicted.
     */
    void evict(long commitIndex) {
        long limit = Math.min(durableIndex, commitIndex);
        while (cachedBytes > maxCachedBytes && cacheFirst <= limit) {
            LogEntry dropped = ring[slot(cacheFirst)];
            if (dropped != null) {
                cachedBytes -= dropped.countedBytes();
            }
            ring[slot(cacheFirst)] = null;
            cacheFirst++;
        }
    }

    /** Evicts the durable entries up to {@code index}, which must be committed. */
    void evictUpTo(long index) {
        long last = Math.min(index, durableIndex);
        dropCached(cacheFirst, last);
        cacheFirst = Math.max(cacheFirst, last + 1);
    }

    long cachedBytes() {
        return cachedBytes;
    }

    private void putCached(LogEntry entry) {
        long size = entry.index() - cacheFirst + 1;
        if (size > ring.length) {
            @Nullable LogEntry[] larger = new @Nullable LogEntry[ring.length * 2];
            for (long i = cacheFirst; i < entry.index(); i++) {
                larger[(int) (i & (larger.length - 1))] = ring[slot(i)];
            }
            ring = larger;
        }
        ring[slot(entry.index())] = entry;
        cachedBytes += entry.countedBytes();
    }

    private int slot(long index) {
        return (int) (index & (ring.length - 1));
    }

    private int runOf(long index) {
        if (index >= runFirst[runs - 1]) {
            return runs - 1;
        }
        int low = 0;
        int high = runs - 2;
        while (low <= high) {
            int mid = (low + high) >>> 1;
            if (runFirst[mid] <= index) {
                low = mid + 1;
            } else {
                high = mid - 1;
            }
        }
        return high;
    }

    private void pushRun(long first, long term) {
        if (runs == runFirst.length) {
            runFirst = Arrays.copyOf(runFirst, runs * 2);
            runTerm = Arrays.copyOf(runTerm, runs * 2);
        }
        runFirst[runs] = first;
        runTerm[runs] = term;
        runs++;
    }
}
