package io.elastickv.jgroupsraft.internal.protocol.model;

import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jgroups.protocols.raft.InternalCommand;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The Raft protocol's view of the durable {@link Log}. New entries stay in memory until {@link #sync}, so that one
 * write and one fsync cover many entries. This class also knows the term and the group's members at every index without
 * reading the disk.
 *
 * <p>The log holds the entries after the index {@link #base()}. The entry at that index itself is no longer available,
 * and only its term is known.
 */
public final class RaftLog {

    private static final int ENTRY_OVERHEAD_BYTES = 96;

    private final Log disk;
    private final NavigableMap<Long, Long> termsByFirstIndex = new TreeMap<>();
    private final NavigableMap<Long, Members> membersByIndex = new TreeMap<>();
    private final List<LogEntry> unsynced = new ArrayList<>();
    private long diskBytes;
    private long base;
    private long durable;
    private long last;

    /**
     * Reads the log from disk. {@code start} is the position of the checkpoint from which the state was restored. If
     * the log does not lead up to that position, the log is discarded.
     */
    public RaftLog(Log disk, SnapshotPoint start, Members founders) {
        this.disk = disk;
        last = durable = disk.lastAppended();
        diskBytes = disk.sizeInBytes();
        base = Math.min(disk.firstAppended(), last);
        if (base == 1 && read(1).internal() && read(1).length() > 0) {
            // The log has never been compacted, so it has base 0, and entry 1 is a real entry. The first index alone
            // does not show that, because compaction up to index 1 leaves an empty placeholder at index 1. The content
            // tells the two cases apart: the real entry 1 lists the group's initial members.
            base = 0;
        }
        termsByFirstIndex.put(base, base == 0 ? 0 : read(base).term());
        for (long index = base + 1; index <= last; index++) {
            record(index, read(index));
        }
        if (start.index() > 0 && start.index() >= base) {
            adopt(start);
        } else {
            membersByIndex.put(0L, start.index() == 0 ? founders : start.members());
        }
    }

    /** Returns an entry that holds the members. jgroups-raft's tools can read the entry as an internal command. */
    public static LogEntry membersEntry(long term, InternalCommand.Type type, @Nullable String name, Members members) {
        ByteArrayDataOutputStream out = new ByteArrayDataOutputStream(128);
        try {
            new InternalCommand(type, name).writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        out.write(members.toBytes());
        return new LogEntry(term, Arrays.copyOf(out.buffer(), out.position())).internal(true);
    }

    /** Returns the approximate memory that an entry occupies. */
    public static long weight(LogEntry entry) {
        return (long) entry.length() + ENTRY_OVERHEAD_BYTES;
    }

    public long base() {
        return base;
    }

    public long last() {
        return last;
    }

    public long durable() {
        return durable;
    }

    public long lastTerm() {
        return termAt(last);
    }

    public long sizeInBytes() {
        return diskBytes;
    }

    /** Returns the term of an entry between the base and the last entry. */
    public long termAt(long index) {
        return termRun(index).getValue();
    }

    /** Returns the lowest known index that has the same term as {@code index}. */
    public long firstIndexOfTermAt(long index) {
        return termRun(index).getKey();
    }

    public boolean contains(long index, long term) {
        return index >= base && index <= last && termAt(index) == term;
    }

    /**
     * Returns the newest list of members in the log. A list takes effect as soon as its entry is appended, even before
     * the entry is committed.
     */
    public Members members() {
        return membersAt(last);
    }

    public Members membersAt(long index) {
        return Objects.requireNonNull(membersByIndex.floorEntry(index)).getValue();
    }

    /** Returns the index of the newest entry that holds members. */
    public long membersIndex() {
        return membersByIndex.lastKey();
    }

    /**
     * Returns whether the node, with its current data directory, is a voting member at {@code index} or at any later
     * index.
     */
    public boolean hasSeatSince(long index, Identity node) {
        return membersAt(index).hasSeat(node)
                || membersByIndex.tailMap(index, false).values().stream().anyMatch(members -> members.hasSeat(node));
    }

    /**
     * Returns the entries that start at {@code from}. The result ends at {@code to}, or earlier once its size has
     * reached {@code maxBytes}. The last entry may take the total size beyond {@code maxBytes}.
     */
    public List<LogEntry> entries(long from, long to, long maxBytes) {
        List<LogEntry> entries = new ArrayList<>();
        long bytes = 0;
        for (long index = from; index <= to && bytes < maxBytes; index++) {
            LogEntry entry = index > durable ? unsynced.get((int) (index - durable - 1)) : read(index);
            entries.add(entry);
            bytes += weight(entry);
        }
        return entries;
    }

    /** Appends an entry in memory, and returns its index. */
    public long append(LogEntry entry) {
        record(last + 1, entry);
        unsynced.add(entry);
        return ++last;
    }

    /** Makes all entries durable. */
    public void sync() {
        if (durable == last) {
            return;
        }
        LogEntry[] entries = unsynced.toArray(new LogEntry[0]);
        if (disk.append(durable + 1, LogEntries.create(entries)) != last) {
            throw new IllegalStateException("The log did not store the entries up to index " + last + ".");
        }
        unsynced.clear();
        durable = last;
        diskBytes = disk.sizeInBytes();
    }

    /** Removes the entry at {@code index} and all later entries. */
    public void deleteFrom(long index) {
        if (index <= durable) {
            disk.deleteAllEntriesStartingFrom(index);
            durable = index - 1;
        }
        unsynced.subList((int) (index - durable - 1), unsynced.size()).clear();
        last = index - 1;
        termsByFirstIndex.tailMap(index, true).clear();
        membersByIndex.tailMap(index, true).clear();
    }

    /** Stores the commit index, which lets a restarted node apply its log before a leader is elected. */
    public void rememberCommit(long index) {
        long storable = Math.min(index, durable);
        if (storable > disk.commitIndex()) {
            disk.commitIndex(storable);
        }
    }

    /** Removes the entries up to {@code index}, which must be covered by a durable checkpoint. */
    public void compact(long index) {
        if (index <= base || index > durable) {
            return;
        }
        rememberCommit(index);
        disk.truncate(index);
        moveBase(index, termAt(index), membersAt(index));
    }

    /**
     * Makes the log consistent with a durable checkpoint. The checkpoint must not be older than the start of the log.
     * If the log contains the checkpoint's last entry, the log is kept, because this node may have acknowledged the
     * entries that follow. If not, the log is discarded.
     */
    public void adopt(SnapshotPoint point) {
        sync();
        if (contains(point.index(), point.term())) {
            membersByIndex.put(point.index(), point.members());
            membersByIndex.putIfAbsent(0L, point.members());
            return;
        }
        try {
            disk.reinitializeTo(point.index(), new LogEntry(point.term(), null));
        } catch (Exception e) {
            throw new IllegalStateException("The log could not be reset to index " + point.index() + ".", e);
        }
        termsByFirstIndex.clear();
        membersByIndex.clear();
        last = durable = point.index();
        moveBase(point.index(), point.term(), point.members());
    }

    private void moveBase(long index, long term, Members members) {
        base = index;
        diskBytes = disk.sizeInBytes();
        termsByFirstIndex.headMap(index, false).clear();
        termsByFirstIndex.put(index, term);
        membersByIndex.headMap(index, false).clear();
        membersByIndex.put(index, members);
    }

    private Map.Entry<Long, Long> termRun(long index) {
        return Objects.requireNonNull(termsByFirstIndex.floorEntry(index));
    }

    private void record(long index, LogEntry entry) {
        if (termAt(index) != entry.term()) {
            termsByFirstIndex.put(index, entry.term());
        }
        if (entry.internal()) {
            int end = entry.offset() + entry.length();
            ByteArrayDataInputStream in = new ByteArrayDataInputStream(entry.command(), entry.offset(), entry.length());
            try {
                new InternalCommand().readFrom(in);
            } catch (IOException e) {
                throw new UncheckedIOException("The log entry at index " + index + " is malformed.", e);
            }
            membersByIndex.put(index, Members.fromBytes(Arrays.copyOfRange(entry.command(), in.position(), end)));
        }
    }

    private LogEntry read(long index) {
        LogEntry entry = disk.get(index);
        if (entry == null) {
            throw new IllegalStateException("The log has lost the entry at index " + index + ".");
        }
        return entry;
    }
}
