package io.elastickv.jgroupsraft.internal.log;

import io.elastickv.embedded.internal.raft.core.model.TermRun;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import java.util.List;

/**
 * An immutable description of which entries a log contains. Any thread can read this description, even while another
 * thread is blocked in a disk operation of the log.
 *
 * @param base the index of the last compacted entry, or 0
 * @param last the index of the last entry, or {@code base} if the log has no entries
 * @param runs the terms of the entries
 */
record Extent(long base, long last, List<TermRun> runs) {

    static Extent of(GroupLog group, long last) {
        return new Extent(group.firstIndex() - 1, last, group.termRuns());
    }

    /**
     * Returns the index of the first entry, or 0 if the log is empty. The last compacted entry, whose index is
     * {@code base}, still counts as the first entry. For example, after a compaction up to index 5, the result is 5 and
     * not 6.
     */
    long first() {
        return Math.min(Math.max(1, base), last);
    }

    /**
     * Returns the term of the entry at {@code index}. The result is 0 for index 0. The result is -1 if the entry was
     * removed by compaction or lies beyond the end of the log.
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
