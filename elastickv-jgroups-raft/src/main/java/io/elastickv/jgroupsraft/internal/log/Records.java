package io.elastickv.jgroupsraft.internal.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.raft.core.EntryKind;
import io.elastickv.embedded.internal.raft.core.LogEntry;
import java.util.Arrays;
import org.jgroups.Address;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.util.ExtendedUUID;

/** Converts between the objects of jgroups-raft and the records of the write-ahead log. */
final class Records {

    /** The group of the write-ahead log that holds the entries, the term and the vote. */
    static final int GROUP = 0;

    private static final byte[] EMPTY = new byte[0];

    private Records() {}

    /** Returns the record of an entry. The record shares the command's array if the command fills the array. */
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
     * Returns a record which states that the log ends before {@code index}. The write-ahead log removes entries only by
     * replacing them, so a deletion is stored as this record, which the next entry replaces in turn.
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
