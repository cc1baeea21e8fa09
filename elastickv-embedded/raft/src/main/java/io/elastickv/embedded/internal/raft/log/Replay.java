package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Applies the log's records to their groups during recovery. This class is not thread-safe. */
final class Replay {

    private final IntFunction<GroupLog> newGroup;
    private final boolean unanchored;
    private final Map<Integer, GroupLog> groups = new HashMap<>();
    private @Nullable GroupLog lastGroup;

    // These fields are set by the log records that describe the node's log as a whole, rather than one Raft group.
    private long start = LogFormat.FIRST_SEGMENT;
    private byte mark = LogFormat.MARK_CLOSED;
    private String bootId = "";

    /**
     * Creates the replay of one log.
     *
     * @param newGroup returns the initially empty log of the group with the given ID
     * @param unanchored whether the oldest segments have been freed, so that the replay starts in the middle of the log
     */
    Replay(IntFunction<GroupLog> newGroup, boolean unanchored) {
        this.newGroup = newGroup;
        this.unanchored = unanchored;
    }

    /** Returns the oldest segment that is needed, according to the records replayed so far. */
    long start() {
        return start;
    }

    /**
     * Returns whether the replayed records show that the log was closed cleanly, in which case no write was in
     * progress.
     */
    boolean isClosed() {
        return mark == LogFormat.MARK_CLOSED;
    }

    /**
     * Returns whether the replayed records end with a record which states that the log continues in another segment.
     */
    boolean isContinued() {
        return mark == LogFormat.MARK_CONTINUED;
    }

    /**
     * Returns whether the last writes may have been lost from the page cache because the operating system has
     * restarted.
     *
     * @param currentBootId the identifier of the current boot, or an empty string if it is unknown
     */
    boolean isMemoryLost(String currentBootId) {
        return mark == LogFormat.MARK_OPENED_MEMORY && (bootId.isEmpty() || !bootId.equals(currentBootId));
    }

    Collection<GroupLog> groups() {
        return groups.values();
    }

    /**
     * Applies the records of the frame that {@code frame} has just validated.
     *
     * @param at the offset at which the frame begins
     * @throws LogFormatException if a record has an unknown kind
     */
    void apply(FrameScanner frame, Path path, long sequence, long at) throws IOException {
        long record = at + LogFormat.FRAME_HEADER_BYTES;
        for (int header = 0; record < frame.frameEnd(); header += LogFormat.RECORD_HEADER_BYTES) {
            int length = frame.headers().getInt(header + 4);
            byte kind = frame.headers().get(header + 8);
            if (kind == LogFormat.RECORD_START || kind == LogFormat.RECORD_MARK) {
                node(frame, path, record, header, kind, length);
            } else {
                group(frame, path, sequence, record, header, kind, length);
            }
            record += LogFormat.recordBytes(length);
        }
    }

    private void node(FrameScanner frame, Path path, long record, int header, byte kind, int length)
            throws IOException {
        if (kind == LogFormat.RECORD_START) {
            start = Math.max(start, frame.headers().getLong(header + 16));
            return;
        }
        byte code = frame.headers().get(header + 9);
        if (code < LogFormat.MARK_OPENED_FSYNC || code > LogFormat.MARK_CONTINUED) {
            throw new LogFormatException(path, "the mark at offset " + record + " is of the unknown kind " + code);
        }
        mark = code;
        if (code == LogFormat.MARK_OPENED_FSYNC || code == LogFormat.MARK_OPENED_MEMORY) {
            bootId = new String(payload(frame, record, length), StandardCharsets.UTF_8);
        }
    }

    private void group(FrameScanner frame, Path path, long sequence, long record, int header, byte kind, int length)
            throws IOException {
        ByteBuffer buffer = frame.headers();
        byte code = buffer.get(header + 9);
        GroupLog group = group(buffer.getInt(header + 12));
        long index = buffer.getLong(header + 16);
        long term = buffer.getLong(header + 24);
        long position = SparseIndex.position(sequence, record);
        String refusal = null;
        switch (kind) {
            case LogFormat.RECORD_ENTRY -> {
                EntryKind entryKind = entryKind(path, record, code);
                refusal = group.appended(index, term, position, LogFormat.recordBytes(length));
                if (entryKind == EntryKind.CONFIGURATION) {
                    group.configured(new LogEntry(index, term, entryKind, payload(frame, record, length)));
                }
            }
            case LogFormat.RECORD_HARD_STATE -> {
                String vote = code == LogFormat.VOTE_PRESENT
                        ? new String(payload(frame, record, length), StandardCharsets.UTF_8)
                        : null;
                refusal = group.persisted(new HardState(term, vote), position);
            }
            case LogFormat.RECORD_COMMIT -> group.committed(index, position);
            case LogFormat.RECORD_BASE ->
                refusal = group.based(index, term, code == LogFormat.BASE_REPLACES_ALL, position);
            case LogFormat.RECORD_REMOVED -> group.removed();
            case LogFormat.RECORD_MEMORY -> {
                if (code == LogFormat.MEMORY_LOST) {
                    group.forgot(term, position);
                } else {
                    group.remembers(position);
                }
            }
            default ->
                throw new LogFormatException(
                        path, "the record at offset " + record + " is of the unknown kind " + kind);
        }
        if (refusal != null) {
            throw new LogCorruptException(path, record, GroupName.of(group.groupId()) + ": " + refusal);
        }
    }

    private GroupLog group(int id) {
        GroupLog group = lastGroup;
        if (group == null || group.groupId() != id) {
            group = groups.computeIfAbsent(id, key -> {
                GroupLog made = newGroup.apply(key);
                if (unanchored) {
                    made.setUnanchored();
                }
                return made;
            });
            lastGroup = group;
        }
        return group;
    }

    private static byte[] payload(FrameScanner frame, long record, int length) throws IOException {
        byte[] payload = new byte[length];
        frame.window().copy(record + LogFormat.RECORD_HEADER_BYTES, payload);
        return payload;
    }

    private static EntryKind entryKind(Path path, long record, byte code) {
        try {
            return EntryKind.ofCode(code);
        } catch (IllegalArgumentException e) {
            throw new LogFormatException(path, "the entry at offset " + record + " is of the unknown kind " + code);
        }
    }
}
