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
 * Tracks a group's log writes, and holds back acknowledgements and the leader's own match index until they are durable.
 * On the group's loop.
 */
final class LogWrites {

    /** What becomes true for a group when a batch of log writes is durable. */
    static final class DurabilityMark {
        private @Nullable HardState hardState;
        private long lastIndex;
        private long lastTerm;
        private final ArrayList<Outbound> held = new ArrayList<>(2);

        /** Tells the core what is durable. */
        void tell(RaftCore core) {
            if (hardState != null) {
                core.hardStateDurable(hardState);
            }
            if (lastIndex > 0) {
                core.durable(lastIndex, lastTerm);
            }
        }

        /** The messages that waited for it. */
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

    /** Adds the core's state and entries, if there are new ones. */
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
                // A hint only, so it rides along with what is written anyway: it lets a restart replay at once.
                loggedCommitIndex = commitIndex;
                batch.logBatch().addCommit(group.groupId(), commitIndex);
            }
            added(mark, batch);
        }
    }

    /** Entries up to {@code base} are not needed any more. */
    void addBase(Snapshot base, EventLoop.LoopBatch batch) {
        batch.logBatch().addBase(group.groupId(), base.index(), base.term());
        added(new DurabilityMark(), batch);
    }

    /** The log begins anew after {@code snapshot}, all of which is committed. */
    void addInstalled(Snapshot snapshot, EventLoop.LoopBatch batch) {
        addBase(snapshot, batch);
        loggedCommitIndex = Math.max(loggedCommitIndex, snapshot.index());
    }

    /** The group has again what it may have lost with its memory. */
    void addMemoryRecovered(EventLoop.LoopBatch batch) {
        batch.logBatch().addMemoryRecovered(group.groupId());
        added(new DurabilityMark(), batch);
    }

    private void added(DurabilityMark mark, EventLoop.LoopBatch batch) {
        marks.add(mark);
        batch.onDurable(group, mark);
    }

    /** Keeps a message until all that was added is durable; false if it is. */
    boolean hold(Outbound outbound) {
        DurabilityMark last = marks.peekLast();
        return last != null && last.held.add(outbound);
    }

    /** Whether {@code mark} is the next one to become durable, which it now is. */
    boolean complete(DurabilityMark mark) {
        return marks.poll() == mark;
    }

    /** Forgets what waits. */
    void clear() {
        marks.clear();
    }
}
