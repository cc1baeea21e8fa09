package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.log.EntriesGoneException;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import io.elastickv.embedded.internal.raft.log.LogReadCallback;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads a group's log entries from disk when the entries are no longer in memory. The disk read runs on a thread of the
 * write-ahead log. This class then passes the entries to the group's event loop.
 */
final class EntryReader {

    private final ReplicaGroup group;
    private final GroupLog log;

    EntryReader(ReplicaGroup group, GroupLog log) {
        this.group = group;
        this.log = log;
    }

    /**
     * Reads entries and passes them to {@code consumer} on the event loop. The list is empty if the entries have been
     * compacted or the read ran out of memory.
     */
    void read(long fromIndex, long toIndex, int maxEntries, long maxBytes, Consumer<List<LogEntry>> consumer) {
        log.read(fromIndex, toIndex, maxEntries, maxBytes, new LogReadCallback() {
            @Override
            public void entries(List<LogEntry> entries) {
                group.loop().executeUnlessEnded(() -> group.guarded(() -> consumer.accept(entries)));
            }

            @Override
            public void failed(Throwable cause) {
                if (cause instanceof EntriesGoneException) {
                    // Compaction removed the entries after the read was requested. A follower that lacks these entries
                    // now needs a snapshot, which the Raft core will notice by itself.
                    entries(List.of());
                } else if (cause instanceof OutOfMemoryError) {
                    entries(List.of()); // The caller will retry the read.
                } else {
                    group.loop().executeUnlessEnded(() -> group.fail("reading the write-ahead log failed", cause));
                }
            }
        });
    }
}
