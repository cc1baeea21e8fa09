package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.core.Effects;
import io.elastickv.embedded.internal.raft.core.Effects.Outbound;
import io.elastickv.embedded.internal.raft.core.HardState;
import io.elastickv.embedded.internal.raft.core.LogEntry;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a group's log writes that are in progress. Until a write is durable, the messages that acknowledge the write
 * are held back, and a leader does not count its own copy of the entries toward a majority. This class is used only on
 * the group's event loop.
 */
final class LogWrites {

    /**
     * Describes one pending log write of a group: the term and vote that the write contains, its last entry, and the
     * messages that may be sent only after the write is durable.
     */
    static final class DurabilityMark {
        private @Nullable HardState hardState;
        private long lastIndex;
        private long lastTerm;
        private final ArrayList<Outbound> held = new ArrayList<>(2);

        /** Reports the durable hard state and entries to the core. */
        void tell(RaftCore core) {
            if (hardState != null) {
                core.hardStateDurable(hardState);
            }
            if (lastIndex > 0) {
                core.durable(lastIndex, lastTerm);
            }
        }

        /** Returns the messages that were held back until this write became durable. */
        List<Outbound> held() {
            return held;
        }
    }

    private final ReplicaGroup group;
    private final ArrayDeque<DurabilityMark> marks = new ArrayDeque<>();
    private long loggedCommitIndex;

    LogWrites(ReplicaGroup group, long loggedCommitIndex) {
        this.group = group;
        this.loggedCommitIndex = loggedCommitIndex;
    }

    /** Adds the new hard state and entries from {@code effects}, if any, to the batch. */
    void add(Effects effects, long commitIndex, EventLoop.LoopBatch batch) {
        DurabilityMark mark = null;
        HardState persist = effects.persist();
        if (persist != null) {
            batch.logBatch().add(group.groupId(), persist);
            mark = new DurabilityMark();
            mark.hardState = persist;
        }
        List<LogEntry> appends = effects.appends();
        if (!appends.isEmpty()) {
            if (mark == null) {
                mark = new DurabilityMark();
            }
            for (int i = 0; i < appends.size(); i++) {
                batch.logBatch().add(group.groupId(), appends.get(i));
            }
            LogEntry last = appends.get(appends.size() - 1);
            mark.lastIndex = last.index();
            mark.lastTerm = last.term();
        }
        if (mark != null) {
            if (commitIndex > loggedCommitIndex) {
                // The commit index is only a hint that lets a restart replay entries immediately, so it is written only
                // together with other records.
                loggedCommitIndex = commitIndex;
                batch.logBatch().addCommit(group.groupId(), commitIndex);
            }
            added(mark, batch);
        }
    }

    /** Adds a record which states that the entries up to {@code base} have been compacted. */
    void addBase(Snapshot base, EventLoop.LoopBatch batch) {
        batch.logBatch().addBase(group.groupId(), base.index(), base.term());
        added(new DurabilityMark(), batch);
    }

    /**
     * Adds a record which states that the log continues after an installed snapshot, whose entries are all committed.
     */
    void addInstalled(Snapshot snapshot, EventLoop.LoopBatch batch) {
        addBase(snapshot, batch);
        loggedCommitIndex = Math.max(loggedCommitIndex, snapshot.index());
    }

    /**
     * Adds a log record which states that the replica again has every entry that it has acknowledged. A replica that
     * acknowledges entries before they are synced can lose them in a power failure.
     */
    void addMemoryRecovered(EventLoop.LoopBatch batch) {
        batch.logBatch().addMemoryRecovered(group.groupId());
        added(new DurabilityMark(), batch);
    }

    private void added(DurabilityMark mark, EventLoop.LoopBatch batch) {
        marks.add(mark);
        batch.onDurable(group, mark);
    }

    /**
     * Holds a message back until all writes added so far are durable. Returns false, without holding the message, if
     * they are already durable.
     */
    boolean hold(Outbound outbound) {
        DurabilityMark last = marks.peekLast();
        return last != null && last.held.add(outbound);
    }

    /** Removes the oldest pending write, and returns whether that write is {@code mark}, as expected. */
    boolean complete(DurabilityMark mark) {
        return marks.poll() == mark;
    }

    /** Discards all pending writes and their held messages. */
    void clear() {
        marks.clear();
    }
}
