package io.elastickv.jgroupsraft.internal.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jgroups.Address;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.util.ExtendedUUID;

/** Builds logs on a simulated file system, and their entries. */
final class Logs {

    static final int SEGMENT_BYTES = 8192;

    private Logs() {}

    static NodeLogOptions options(FaultyFiles files) {
        return NodeLogOptions.of(Path.of("wal"), "a")
                .withFiles(files)
                .withSegmentBytes(SEGMENT_BYTES)
                .withPreallocateBytes(1024)
                .withBootId(() -> "boot");
    }

    static LogEntry entry(long term, String command) {
        return new LogEntry(term, command.getBytes(UTF_8));
    }

    static LogEntries entries(long term, String... commands) {
        LogEntries entries = new LogEntries();
        for (String command : commands) {
            entries.add(entry(term, command));
        }
        return entries;
    }

    /** Returns {@code index:term:command}, followed by an exclamation mark if the entry is internal. */
    static String describe(long index, LogEntry entry) {
        return index + ":" + entry.term() + ":" + new String(entry.command(), entry.offset(), entry.length(), UTF_8)
                + (entry.internal() ? "!" : "");
    }

    static List<String> contents(SyncedLog log) {
        List<String> contents = new ArrayList<>();
        log.forEach((entry, index) -> contents.add(describe(index, entry)));
        return contents;
    }

    /** Returns a new address of the member, as the member would get after a restart. */
    static Address address(String raftId) {
        return ExtendedUUID.randomUUID().put(RAFT.raft_id_key, raftId.getBytes(UTF_8));
    }
}
