package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.LogEntry;
import io.elastickv.embedded.internal.raft.log.EntriesGoneException;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import io.elastickv.embedded.internal.raft.log.LogReadCallback;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads entries of a group that are no longer in memory: what the log's reader thread has found comes to the group's
 * loop.
 */
final class EntryReader {

    private final ReplicaGroup group;
    private final GroupLog log;

    EntryReader(ReplicaGroup group, GroupLog log) {
        this.group = group;
        this.log = log;
    }

    /** Gives the entries to {@code consumer}, on the loop; none if the log has them no more. */
    void read(long fromIndex, long toIndex, int maxEntries, long maxBytes, Consumer<List<LogEntry>> consumer) {
        log.read(fromIndex, toIndex, maxEntries, maxBytes, new LogReadCallback() {
            @Override
            public void entries(List<LogEntry> entries) {
                group.loop().executeUnlessEnded(() -> {
                    if (group.serves()) {
                        group.guarded(() -> consumer.accept(entries));
                    }
                });
            }

            @Override
            public void failed(Throwable cause) {
                if (cause instanceof EntriesGoneException) {
                    // Compacted since they were asked for: the core will see that the peer needs the state.
                    entries(List.of());
                } else if (cause instanceof OutOfMemoryError) {
                    entries(List.of()); // they are asked for again
                } else {
                    group.loop().executeUnlessEnded(() -> group.fail("reading the write-ahead log failed", cause));
                }
            }
        });
    }
}
