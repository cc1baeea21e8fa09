package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The data of one replica that survives a crash. */
final class SimDisk {

    /**
     * A checkpoint of the state at a log index. The record omits the data, because the committed entries up to that
     * index determine the data.
     */
    record Checkpoint(long index, long term, Configuration configuration) {}

    HardState state = HardState.INITIAL;
    SimLog log = new SimLog();
    long commitIndex;
    /** At most two checkpoints, newest first. */
    final List<Checkpoint> checkpoints = new ArrayList<>();

    /** The configuration with which the replica was created. */
    final Configuration initialConfiguration;
    /**
     * The highest term whose entries may be missing from the end of the log. The value is 0 if nothing is missing. The
     * value is reset to 0 when the Raft core reports that it has recovered.
     */
    long forgottenUpToTerm;
    /** The terms of the lost entries, by index. The replica had acknowledged these entries as durable. */
    final Map<Long, Long> forgotten = new TreeMap<>();

    SimDisk(Configuration initialConfiguration) {
        this.initialConfiguration = initialConfiguration;
    }

    void add(Checkpoint checkpoint) {
        checkpoints.removeIf(c -> c.index == checkpoint.index);
        checkpoints.add(checkpoint);
        checkpoints.sort(Comparator.comparingLong(Checkpoint::index).reversed());
        while (checkpoints.size() > 2) {
            checkpoints.remove(2);
        }
    }

    /** Discards the entries after {@code lastIndex}, and records that the replica may have lost entries. */
    void loseMemory(long lastIndex) {
        forgottenUpToTerm = Math.max(1, state.term());
        for (long i = lastIndex + 1; i <= log.lastIndex(); i++) {
            forgotten.put(i, log.termAt(i));
        }
        log.truncateTo(lastIndex);
        commitIndex = Math.min(commitIndex, lastIndex);
    }

    boolean memoryLost() {
        return forgottenUpToTerm > 0;
    }

    /** Discards the log and the checkpoints, and keeps only the term and the vote. */
    void startOver(long upToTerm) {
        for (LogEntry entry : log.entries()) {
            forgotten.put(entry.index(), entry.term());
        }
        log = new SimLog();
        checkpoints.clear();
        commitIndex = 0;
        forgottenUpToTerm = upToTerm;
    }

    /** Returns whether the replica has the entry, or had it before losing data. */
    boolean hasHad(long index, long term) {
        return log.termAt(index) == term
                || index < log.baseIndex()
                || (!checkpoints.isEmpty() && index <= checkpoints.get(0).index)
                || forgotten.getOrDefault(index, -1L) == term;
    }
}
