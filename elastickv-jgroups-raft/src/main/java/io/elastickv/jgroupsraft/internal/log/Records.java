package io.elastickv.jgroupsraft.internal.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import java.util.Arrays;
import org.jgroups.Address;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.util.ExtendedUUID;

/** Converts between the objects of jgroups-raft and the records of the write-ahead log. */
final class Records {

    /** The group number under which this engine stores its entries, its term and its vote in the write-ahead log. */
    static final int GROUP = 0;

    private static final byte[] EMPTY = new byte[0];

    private Records() {}

    /**
     * Converts a jgroups-raft log entry to a record of the write-ahead log. If the entry's command occupies its whole
     * byte array, the record shares that array instead of copying it.
     */
    static LogEntry toRecord(long index, org.jgroups.protocols.raft.LogEntry entry) {
        byte[] command = entry.command();
        if (command == null) {
            command = EMPTY;
        } else if (entry.length() != command.length) {
            command = Arrays.copyOfRange(command, entry.offset(), entry.offset() + entry.length());
        }
        EntryKind kind = entry.internal() ? EntryKind.CONFIGURATION : EntryKind.COMMAND;
        return new LogEntry(index, entry.term(), kind, command);
    }

    static org.jgroups.protocols.raft.LogEntry toEntry(LogEntry record) {
        byte[] command = record.payload();
        return new org.jgroups.protocols.raft.LogEntry(
                record.term(), command, 0, command.length, record.kind() == EntryKind.CONFIGURATION);
    }

    /**
     * Returns a marker record that deletes the entries from {@code index} onwards. The write-ahead log has no delete
     * operation and can only overwrite entries. A deletion therefore overwrites the entry at {@code index} with this
     * marker. The next appended entry overwrites the marker.
     */
    static LogEntry endMarker(long index, long term) {
        return new LogEntry(index, term, EntryKind.NOOP, EMPTY);
    }

    /** Returns an entry of which only the term is known. */
    static org.jgroups.protocols.raft.LogEntry withoutCommand(long term) {
        return new org.jgroups.protocols.raft.LogEntry(term, EMPTY);
    }

    static boolean isEndMarker(LogEntry record) {
        return record.kind() == EntryKind.NOOP;
    }

    /** Returns the raft ID that an address carries. Unlike the address, the raft ID stays the same after a restart. */
    static String raftId(Address address) {
        byte[] id = address instanceof ExtendedUUID extended ? extended.get(RAFT.raft_id_key) : null;
        if (id == null) {
            throw new IllegalArgumentException("cannot store a vote for " + address + ": the address has no raft ID");
        }
        return new String(id, UTF_8);
    }

    /** Returns an address that carries the raft ID, but does not equal the address of any running member. */
    static Address standIn(String raftId) {
        return new ExtendedUUID(0, raftId.hashCode()).put(RAFT.raft_id_key, raftId.getBytes(UTF_8));
    }
}
