package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import java.util.List;

/**
 * The log entry that makes the local replica the only member of its group. All entries before it are committed when the
 * replica leads. The replica needs a new member ID, so that the dropped members never accept its messages again.
 *
 * @param version the version of the new configuration
 * @param leastTerm the lowest term that the entry may have
 * @param lossy whether committed entries may be missing, which the replica records in the log when it first leads
 */
record SoleMember(long version, long leastTerm, boolean waits, boolean lossy) {
    static SoleMember of(Rebuild rebuild) {
        return new SoleMember(rebuild.version(), rebuild.term(), true, rebuild.lossy());
    }

    /** Returns whether the log has this configuration or a later one. */
    boolean isIn(GroupLog log) {
        return log.configurationEntries().stream()
                .anyMatch(entry -> Configuration.decode(entry.payload()).version() >= version);
    }

    /** Appends the entry unless an earlier attempt has done so. The replica must not be running. Blocks. */
    void append(int group, NodeLog log, String member) {
        GroupLog present = log.group(group);
        if (isIn(present)) {
            return;
        }
        long term = Math.max(leastTerm, present.hardState().term() + 1);
        Configuration alone = new Configuration(version, List.of(member), List.of(), waits);
        LogWrite entry = new LogWrite();
        entry.batch
                .add(group, new HardState(term, member))
                .add(group, new LogEntry(present.lastIndex() + 1, term, EntryKind.CONFIGURATION, alone.encode()));
        if (lossy) {
            entry.batch.addMemoryLost(group, term);
        } else if (present.memoryLost()) {
            entry.batch.addMemoryRecovered(group);
        }
        ShardRecovery.submit(group, log, entry);
    }
}
