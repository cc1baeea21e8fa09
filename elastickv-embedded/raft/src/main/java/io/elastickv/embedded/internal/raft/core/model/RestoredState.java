package io.elastickv.embedded.internal.raft.core.model;

import java.util.List;

/**
 * The durable state that a member read from its disk at startup.
 *
 * @param hardState the last durable term and vote
 * @param firstIndex the index of the first entry in the log. The value is 1 if the log was never compacted, and
 *     {@code lastIndex + 1} if the log is empty.
 * @param lastIndex the index of the last entry in the log, or 0 if the log has never had an entry
 * @param commitIndex an index that is known to be committed, or 0 if none was recorded; a value beyond the end of the
 *     log is reduced to {@code lastIndex}
 * @param appliedIndex the index of the last applied entry, which must not lie beyond the end of the log. If the index
 *     is below {@code firstIndex - 1}, the entries to apply next are gone, and the member needs a snapshot. Until it
 *     has the snapshot, the member stores entries and votes, but does not campaign.
 * @param termRuns the terms of all entries, as runs of consecutive entries with the same term, in ascending order. If
 *     {@code firstIndex > 1}, the first run must also cover the index {@code firstIndex - 1}. That index belongs to the
 *     last entry of the checkpoint or snapshot.
 * @param cachedTail the newest entries, with which the cache is filled; the list must be empty or end at
 *     {@code lastIndex}
 * @param configuration the configuration as of {@code firstIndex - 1}, or {@link Configuration#EMPTY} if it is unknown
 * @param configurationEntries all entries of kind {@link EntryKind#CONFIGURATION} in the log, in ascending order
 * @param memoryLoss describes the acknowledged entries that may be missing from the tail of the log; see
 *     {@code LogLossRecovery}. The term and the vote are never missing.
 */
public record RestoredState(
        HardState hardState,
        long firstIndex,
        long lastIndex,
        long commitIndex,
        long appliedIndex,
        List<TermRun> termRuns,
        List<LogEntry> cachedTail,
        Configuration configuration,
        List<LogEntry> configurationEntries,
        LogLoss memoryLoss) {

    /** Copies the lists and checks that the values describe a valid log. */
    public RestoredState {
        termRuns = List.copyOf(termRuns);
        cachedTail = List.copyOf(cachedTail);
        configurationEntries = List.copyOf(configurationEntries);
        if (firstIndex < 1) {
            throw new IllegalArgumentException("firstIndex " + firstIndex + " is below 1");
        }
        if (lastIndex < firstIndex - 1) {
            throw new IllegalArgumentException(
                    "lastIndex " + lastIndex + " is below firstIndex " + firstIndex + " - 1");
        }
        if (commitIndex < 0) {
            throw new IllegalArgumentException("commitIndex " + commitIndex + " is negative");
        }
        if (appliedIndex < 0 || appliedIndex > lastIndex) {
            throw new IllegalArgumentException("appliedIndex " + appliedIndex + " is not within the log, which ends at "
                    + lastIndex + ": entries that were applied are missing");
        }
        checkRuns(firstIndex, lastIndex, termRuns);
        checkTail(lastIndex, cachedTail);
        checkConfigurations(firstIndex, lastIndex, configurationEntries);
    }

    /** Returns whether entries that this member has acknowledged may be missing. */
    public boolean memoryLost() {
        return memoryLoss.isLost();
    }

    /**
     * Returns the state of a member that has never run.
     *
     * @param configuration the group's initial members, or {@link Configuration#EMPTY} for a member that joins later
     */
    public static RestoredState empty(Configuration configuration) {
        return new RestoredState(
                HardState.INITIAL, 1, 0, 0, 0, List.of(), List.of(), configuration, List.of(), LogLoss.NONE);
    }

    private static void checkConfigurations(long firstIndex, long lastIndex, List<LogEntry> entries) {
        long previous = firstIndex - 1;
        for (LogEntry entry : entries) {
            if (entry.kind() != EntryKind.CONFIGURATION || entry.index() <= previous || entry.index() > lastIndex) {
                throw new IllegalArgumentException("configurationEntries " + entries
                        + " are not ascending configurations within the log, " + firstIndex + " to " + lastIndex);
            }
            previous = entry.index();
        }
    }

    private static void checkRuns(long firstIndex, long lastIndex, List<TermRun> runs) {
        long covered = firstIndex > 1 ? firstIndex - 1 : firstIndex;
        if (covered <= lastIndex && (runs.isEmpty() || runs.get(0).firstIndex() > covered)) {
            throw new IllegalArgumentException("termRuns " + runs + " do not cover index " + covered);
        }
        long previousIndex = 0;
        long previousTerm = 0;
        for (TermRun run : runs) {
            if (run.firstIndex() <= previousIndex || run.term() <= previousTerm || run.firstIndex() > lastIndex) {
                throw new IllegalArgumentException(
                        "termRuns " + runs + " are not ascending within the log, which ends at " + lastIndex);
            }
            previousIndex = run.firstIndex();
            previousTerm = run.term();
        }
    }

    private static void checkTail(long lastIndex, List<LogEntry> tail) {
        for (int i = 0; i < tail.size(); i++) {
            long expected = lastIndex - tail.size() + 1 + i;
            if (tail.get(i).index() != expected) {
                throw new IllegalArgumentException(
                        "cachedTail has index " + tail.get(i).index() + " where " + expected + " is expected");
            }
        }
    }
}
