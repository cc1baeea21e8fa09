package io.elastickv.jgroupsraft.internal.log;

import io.elastickv.embedded.internal.raft.core.TermRun;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import java.util.List;

/**
 * An immutable description of the entries in a log, which any thread can read while the log waits for the disk.
 *
 * @param base the index of the last compacted entry, or 0
 * @param last the index of the last entry, or {@code base} if the log has no entries
 * @param runs the terms of the entries
 */
record Extent(long base, long last, List<TermRun> runs) {

    static Extent of(GroupLog group, long last) {
        return new Extent(group.firstIndex() - 1, last, group.termRuns());
    }

    /** Returns the index of the first entry, which is the base after a compaction, or 0 if the log is empty. */
    long first() {
        return Math.min(Math.max(1, base), last);
    }

    /**
     * Returns the term at {@code index}: 0 for index 0, and -1 for any other index before the base or after the last
     * entry.
     */
    long termAt(long index) {
        if (index >= base && index <= last) {
            for (int i = runs.size() - 1; i >= 0; i--) {
                if (runs.get(i).firstIndex() <= index) {
                    return runs.get(i).term();
                }
            }
        }
        return index == 0 ? 0 : -1;
    }
}
