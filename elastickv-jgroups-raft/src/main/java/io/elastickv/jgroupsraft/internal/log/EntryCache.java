package io.elastickv.jgroupsraft.internal.log;

import java.util.ArrayList;
import java.util.List;
import org.jgroups.protocols.raft.LogEntry;
import org.jspecify.annotations.Nullable;

/**
 * Keeps consecutive log entries in memory, up to a limit in bytes. The entries with the lowest indexes are evicted
 * first. This class is thread-safe.
 */
final class EntryCache {

    /** The estimated heap size of an entry without its command. */
    static final int OVERHEAD_BYTES = 64;

    private final long maxBytes;

    /**
     * The cached entries. An evicted entry is first set to null, so the first {@link #evicted} elements are null. The
     * nulls are later removed in bulk, so that an eviction takes constant time.
     */
    private final List<@Nullable LogEntry> entries = new ArrayList<>();

    /** The log index of element 0 of {@link #entries}. */
    private long offset;

    private int evicted;
    private long bytes;

    EntryCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns the entry at {@code index}, or null if the entry is not cached. */
    synchronized @Nullable LogEntry get(long index) {
        long position = index - offset;
        return position < 0 || position >= entries.size() ? null : entries.get((int) position);
    }

    /** Adds an entry. Unless the entry directly follows the cached entries, the cache is cleared first. */
    synchronized void add(long index, LogEntry entry) {
        if (index != offset + entries.size()) {
            clear();
            offset = index;
        }
        entries.add(entry);
        bytes += weight(entry);
        while (bytes > maxBytes) {
            evictFirst();
        }
    }

    /** Removes the entries up to and including {@code index}. */
    synchronized void removeUpTo(long index) {
        while (evicted < entries.size() && offset + evicted <= index) {
            evictFirst();
        }
    }

    /** Removes the entries from {@code index} onward. */
    synchronized void removeFrom(long index) {
        while (evicted < entries.size() && offset + entries.size() > index) {
            bytes -= weight(entries.remove(entries.size() - 1));
        }
    }

    synchronized void clear() {
        entries.clear();
        evicted = 0;
        bytes = 0;
    }

    /** Returns the estimated heap size of the cached entries. */
    synchronized long bytes() {
        return bytes;
    }

    private void evictFirst() {
        bytes -= weight(entries.set(evicted++, null));
        if (evicted > entries.size() / 2) {
            entries.subList(0, evicted).clear();
            offset += evicted;
            evicted = 0;
        }
    }

    private static long weight(@Nullable LogEntry entry) {
        return entry == null ? 0 : (long) entry.length() + OVERHEAD_BYTES;
    }
}
