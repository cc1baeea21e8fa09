package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks Raft's safety properties (Ongaro, figure 3.2) for all groups after each event, so that a violation is found at
 * the event that causes it. A violation is recorded instead of thrown, because an event loop would catch the exception.
 */
final class Oracle {

    private static final class Facts {

        /** The leader of each term. */
        final Map<Long, String> leaders = new HashMap<>();
        /** The candidate that received each vote, by voter and term. */
        final Map<String, String> votes = new HashMap<>();
        /** A digest of each entry and the term of its predecessor, by index and term. */
        final Map<Long, Long> entries = new HashMap<>();

        // The following arrays describe the first time that any replica applied each log index. They hold the digest of
        // the command and its result, the entry's term, and the term that the replica was in.
        long[] applied = new long[256];
        long[] appliedTerm = new long[256];
        long[] appliedInTerm = new long[256];
        long last;
    }

    private final Map<Integer, Facts> groups = new HashMap<>();

    @Nullable
    Violation violation;

    /** The queue messages that a warning has named. They are compared by identity. */
    final Set<Object> warnedAbout = new HashSet<>();

    long appliedEntries;
    long elections;

    private Facts facts(int group) {
        return groups.computeIfAbsent(group, g -> new Facts());
    }

    void violated(String property, String what) {
        if (violation == null) {
            violation = new Violation(property, what);
        }
    }

    /** Records an exception that correct code never throws. */
    void failed(String what, Throwable cause) {
        Violation found = new Violation("no unexpected exception", what + ": " + cause);
        found.initCause(cause);
        violated(found);
    }

    void violated(Violation found) {
        if (violation == null) {
            violation = found;
        }
    }

    /** Checks election safety and leader completeness. */
    void leads(int group, String member, long term, RaftCore core) {
        Facts facts = facts(group);
        String other = facts.leaders.putIfAbsent(term, member);
        if (other != null && !other.equals(member)) {
            violated("election safety", "group " + group + ": " + other + " and " + member + " both lead term " + term);
        }
        if (other != null) {
            return;
        }
        elections++;
        for (long index = 1; index <= facts.last; index++) {
            long expected = facts.appliedTerm[(int) index];
            if (expected == 0 || facts.appliedInTerm[(int) index] >= term) {
                continue;
            }
            if (index > core.lastIndex() || (knows(core, index) && core.termAt(index) != expected)) {
                violated(
                        "leader completeness",
                        "group " + group + ": " + member + " leads term " + term + " without entry " + index
                                + " of term " + expected + "; its log ends at " + core.lastIndex());
                return;
            }
        }
    }

    private static boolean knows(RaftCore core, long index) {
        return index >= core.firstIndex() - 1 && index <= core.lastIndex();
    }

    /** Checks log matching, and that no member votes for two candidates in one term. */
    void sent(int group, String from, String to, RaftMessage message) {
        if (message instanceof RaftMessage.AppendRequest append) {
            long previousTerm = append.prevTerm();
            for (LogEntry entry : append.entries()) {
                stored(group, from, entry, previousTerm);
                previousTerm = entry.term();
            }
        } else if (message instanceof RaftMessage.VoteResponse vote && vote.granted()) {
            String voteOf = from + " in term " + vote.term();
            String other = facts(group).votes.putIfAbsent(voteOf, to);
            if (other != null && !other.equals(to)) {
                violated("one vote", "group " + group + ": " + voteOf + " votes for " + other + " and for " + to);
            }
        }
    }

    void stored(int group, String member, LogEntry entry, long previousTerm) {
        long digest = entry.kind() == EntryKind.COMMAND
                ? Arrays.hashCode(entry.payload())
                : entry.kind().code();
        digest = mix(digest, previousTerm);
        Long other = facts(group).entries.putIfAbsent(entry.index() << 24 | entry.term(), digest);
        if (other != null && other != digest) {
            violated(
                    "log matching",
                    "group " + group + ": " + member + " and another member disagree about entry " + entry.index()
                            + " of term " + entry.term());
        }
    }

    /**
     * Checks state machine safety: at each index, all replicas apply the same command with the same result.
     *
     * @return whether this replica is the first to apply the entry
     */
    boolean applied(int group, String member, long index, long entryTerm, long inTerm, long digest) {
        Facts facts = facts(group);
        int at = (int) index;
        if (at >= facts.applied.length) {
            facts.applied = Arrays.copyOf(facts.applied, 2 * at);
            facts.appliedTerm = Arrays.copyOf(facts.appliedTerm, 2 * at);
            facts.appliedInTerm = Arrays.copyOf(facts.appliedInTerm, 2 * at);
        }
        if (facts.appliedTerm[at] == 0) {
            facts.applied[at] = digest;
            facts.appliedTerm[at] = Math.max(1, entryTerm);
            facts.appliedInTerm[at] = inTerm;
            facts.last = Math.max(facts.last, index);
            appliedEntries++;
            return true;
        } else if (facts.applied[at] != digest) {
            violated(
                    "state machine safety",
                    "group " + group + ": " + member + " applies entry " + index
                            + " with a different command or result than an earlier application; its term is "
                            + entryTerm
                            + ", and the earlier term was " + facts.appliedTerm[at]);
        }
        return false;
    }

    /** Returns the highest index that any replica of the group has applied. */
    long lastApplied(int group) {
        return facts(group).last;
    }

    static long mix(long digest, long value) {
        long mixed = (digest ^ value) * 0x9E3779B97F4A7C15L;
        return mixed ^ mixed >>> 29;
    }
}
