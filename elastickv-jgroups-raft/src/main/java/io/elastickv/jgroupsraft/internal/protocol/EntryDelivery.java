package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.CommittedEntry;
import io.elastickv.embedded.internal.engine.ReplicatedState;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftLog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jgroups.protocols.raft.LogEntry;
import org.jspecify.annotations.Nullable;

/**
 * Hands committed entries to the {@link ReplicatedState}, and matches them with this node's proposals. If the state
 * falls behind, entries wait in the log instead of in memory.
 */
final class EntryDelivery {

    private static final long BATCH_BYTES = 512 << 10;
    private static final long WINDOW_BYTES = 4 << 20;

    private record Proposal(long index, Object value) {}

    private final RaftLog log;
    private final ReplicatedState state;
    private final Deque<Proposal> proposals = new ArrayDeque<>();
    private final Window unapplied = new Window(WINDOW_BYTES);
    private long delivered;
    private boolean paused;
    private volatile long applied;
    private volatile boolean waitsForState;

    EntryDelivery(RaftLog log, ReplicatedState state, long startIndex) {
        this.log = log;
        this.state = state;
        this.delivered = startIndex;
    }

    long delivered() {
        return delivered;
    }

    /** Returns whether the state needs entries that the log no longer has, as happens if a checkpoint was lost. */
    boolean hasGap() {
        return delivered < log.base();
    }

    /**
     * Records that the state machine has applied the entries up to {@code index}. Returns true if the delivery of
     * further entries was paused until the state machine caught up. Thread-safe.
     */
    boolean applied(long index) {
        applied = index;
        return waitsForState;
    }

    void await(long index, Object proposal) {
        proposals.add(new Proposal(index, proposal));
    }

    /**
     * Reports an unknown outcome for this node's proposals whose log index is above {@code index}. Their outcome is
     * unknown because other entries may replace them.
     */
    void abandonAfter(long index) {
        for (Iterator<Proposal> waiting = proposals.iterator(); waiting.hasNext(); ) {
            Proposal proposal = waiting.next();
            if (proposal.index() > index) {
                waiting.remove();
                state.outcomeUnknown(proposal.value());
            }
        }
    }

    void pause() {
        paused = true;
    }

    /**
     * Resumes the paused delivery of entries. After a snapshot has been installed, pass the snapshot's last log index,
     * so that delivery skips the entries that the snapshot covers.
     */
    void resumeAfter(long index) {
        paused = false;
        if (index > delivered) {
            delivered = index;
            unapplied.clear();
            while (!proposals.isEmpty() && proposals.getFirst().index() <= index) {
                state.outcomeUnknown(proposals.removeFirst().value());
            }
        }
    }

    void deliver(long commitIndex) {
        long limit = Math.min(commitIndex, log.durable());
        while (delivered < limit && !paused && !hasGap() && hasRoom()) {
            List<CommittedEntry> batch = new ArrayList<>();
            long bytes = 0;
            for (LogEntry entry : log.entries(delivered + 1, limit, BATCH_BYTES)) {
                long index = ++delivered;
                batch.add(new CommittedEntry(index, entry.term(), command(entry), log.membersAt(index), take(index)));
                bytes += RaftLog.weight(entry);
            }
            unapplied.add(delivered, bytes);
            state.committed(batch);
        }
    }

    private boolean hasRoom() {
        // Set waitsForState before reading "applied". If another thread calls applied() concurrently, either this
        // thread sees the new index, or the other thread sees the flag.
        waitsForState = true;
        unapplied.release(applied);
        boolean full = unapplied.isFull();
        waitsForState = full;
        return !full;
    }

    private @Nullable Object take(long index) {
        return !proposals.isEmpty() && proposals.getFirst().index() == index
                ? proposals.removeFirst().value()
                : null;
    }

    private static byte @Nullable [] command(LogEntry entry) {
        if (entry.internal()) {
            return null;
        }
        byte[] bytes = entry.command();
        return bytes.length == entry.length()
                ? bytes
                : Arrays.copyOfRange(bytes, entry.offset(), entry.offset() + entry.length());
    }
}
