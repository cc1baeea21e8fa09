package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.StateMachine;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed entries to the state machine and completes their proposals. The number of entries per event-loop
 * iteration is bounded. Entries that have been evicted from memory are read from the log. This class is used only on
 * the group's event loop.
 */
final class Applying {

    private static final int MAX_ENTRIES_PER_ITERATION = 1024;
    /**
     * The maximum number of entries that a lagging replica reads from disk at once in order to apply them.
     *
     * <p>A replica applies fewer entries at once from disk than from memory. This lower limit keeps a lagging replica
     * from delaying the other Raft groups on its event loop. The lagging replica catches up more slowly as a result,
     * which is acceptable because no request is waiting for that replica.
     */
    private static final int MAX_ENTRIES_FROM_LOG = 256;

    private static final long MAX_BYTES_PER_ITERATION = 8 << 20;
    /** The approximate size of an entry in the log, excluding its payload. */
    private static final int ENTRY_OVERHEAD_BYTES = 32;

    private final RaftCore core;
    private final StateMachine stateMachine;
    private final ProposalQueue proposals;
    private final GroupCheckpoints checkpoints;
    private final EntryReader log;
    private final ApplyGate gate;
    private long commitIndex;
    private long index;
    private long term;
    private boolean readingLog;
    private List<LogEntry> fromLog = List.of();

    Applying(
            RaftCore core,
            StateMachine stateMachine,
            ProposalQueue proposals,
            GroupCheckpoints checkpoints,
            EntryReader log,
            ApplyGate gate,
            long term) {
        this.gate = gate;
        this.core = core;
        this.stateMachine = stateMachine;
        this.proposals = proposals;
        this.checkpoints = checkpoints;
        this.log = log;
        this.commitIndex = core.commitIndex();
        this.index = core.appliedIndex();
        this.term = term;
    }

    /** Records that the entries up to {@code upTo} are committed and may be applied. */
    void committed(long upTo) {
        commitIndex = Math.max(commitIndex, upTo);
    }

    long commitIndex() {
        return commitIndex;
    }

    /** Returns the index of the last applied entry. */
    long index() {
        return index;
    }

    /** Returns the term of the last applied entry, or 0 if no entry has been applied. */
    long term() {
        return term;
    }

    /** Applies a bounded number of committed entries, and returns whether more entries could be applied immediately. */
    boolean some() {
        if (gate.isWaiting()) {
            return false;
        }
        List<LogEntry> read = fromLog;
        fromLog = List.of();
        if (core.stateLost()) {
            return false; // A snapshot must be installed first.
        }
        stateMachine.checkStorage();
        // The entries are outdated if a snapshot was installed during the read.
        if (!read.isEmpty() && read.get(0).index() == index + 1) {
            checkTerms(read);
            apply(read);
            fromLog = List.copyOf(read.subList((int) (index + 1 - read.get(0).index()), read.size()));
        }
        long budget = MAX_ENTRIES_PER_ITERATION;
        while (index < commitIndex && budget > 0 && !readingLog && !gate.isWaiting()) {
            int most = (int) Math.min(budget, commitIndex - index);
            List<LogEntry> entries = core.committedEntries(index + 1, most, MAX_BYTES_PER_ITERATION);
            if (entries.isEmpty()) {
                readLog(most);
                break;
            }
            apply(entries);
            budget = Math.max(0, budget - entries.size());
        }
        core.applied(index);
        return budget == 0 && index < commitIndex;
    }

    /** Starts reading committed entries from the log because they have been evicted from memory. */
    private void readLog(int most) {
        long last = Math.min(commitIndex, core.readableIndex());
        if (last > index) {
            readingLog = true;
            log.read(index + 1, last, Math.min(most, MAX_ENTRIES_FROM_LOG), MAX_BYTES_PER_ITERATION, this::read);
        }
    }

    /**
     * Keeps the entries that were read from the log for the next call of {@link #some}. Applying the entries here would
     * report an error of the state machine as a failure of the Raft core.
     */
    private void read(List<LogEntry> entries) {
        readingLog = false;
        fromLog = entries;
    }

    private void checkTerms(List<LogEntry> entries) {
        for (LogEntry entry : entries) {
            if (entry.term() != core.termAt(entry.index())) {
                throw new IllegalStateException("the log has entry " + entry.index() + " of term " + entry.term()
                        + ", but the committed entry has term " + core.termAt(entry.index()));
            }
        }
    }

    private void apply(List<LogEntry> entries) {
        String leader = core.leader();
        for (int i = 0; i < entries.size(); i++) {
            LogEntry entry = entries.get(i);
            if (stateMachine.usesDisk() && !isAdmitted(entries, i)) {
                return;
            }
            Object result = apply(entry);
            index = entry.index();
            term = entry.term();
            checkpoints.applied(entry.payload().length + ENTRY_OVERHEAD_BYTES);
            proposals.applied(entry, result, leader);
        }
    }

    private boolean isAdmitted(List<LogEntry> entries, int position) {
        LogEntry entry = entries.get(position);
        return entry.kind() != EntryKind.COMMAND
                || gate.admits(
                        entry.index(),
                        entry.payload(),
                        () -> entries.subList(position + 1, entries.size()).stream()
                                .filter(later -> later.kind() == EntryKind.COMMAND)
                                .limit(ApplyGate.READ_AHEAD)
                                .map(LogEntry::payload)
                                .toList());
    }

    boolean isWaitingForDisk() {
        return gate.isWaiting();
    }

    private @Nullable Object apply(LogEntry entry) {
        if (entry.kind() == EntryKind.COMMAND) {
            return stateMachine.apply(entry.index(), entry.payload());
        }
        stateMachine.skip(entry.index());
        // A configuration entry (a membership change) took effect when it was appended, so there is nothing to apply.
        // The result is non-null only so that the proposer is notified that the entry is committed.
        return entry.kind() == EntryKind.CONFIGURATION ? entry.kind() : null;
    }

    /**
     * Records that a snapshot has replaced the state machine's state. The arguments are the index and the term of the
     * last entry that the snapshot includes.
     */
    void installed(long newIndex, long newTerm) {
        index = newIndex;
        term = newTerm;
        commitIndex = Math.max(commitIndex, newIndex);
        proposals.skipped(newIndex);
    }
}
