package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.raft.core.model.Candidacy;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A Raft replica in the model.
 *
 * @param adopted whether a pending change of a pair has taken effect
 */
record ModelReplica(String member, long term, Entry log, Entry commit, boolean leads, boolean adopted) {

    /** A log entry, which also stands for the log that ends with it. Equal logs are the same object. */
    static final class Entry {
        final Entry previous;
        final int index;
        final long term;
        final Configuration members;

        /** The entry that has introduced {@link #members}. */
        final Entry change;

        private final Map<List<Object>, Entry> successors = new HashMap<>();

        /** Creates the empty log. */
        Entry() {
            this(null, 0, Configuration.EMPTY);
        }

        private Entry(Entry previous, long term, Configuration members) {
            this.previous = previous;
            this.index = previous == null ? 0 : previous.index + 1;
            this.term = term;
            this.members = members;
            this.change = previous != null && previous.members.equals(members) ? previous.change : this;
        }

        Entry append(long newTerm, Configuration newMembers) {
            return successors.computeIfAbsent(
                    List.of(newTerm, newMembers), key -> new Entry(this, newTerm, newMembers));
        }

        Entry at(int earlier) {
            return index <= earlier ? this : previous.at(earlier);
        }

        boolean contains(Entry other) {
            return at(other.index) == other;
        }

        boolean isBehind(Entry other) {
            return term < other.term || (term == other.term && index < other.index);
        }

        @Override
        public String toString() {
            return index + "/" + term + " v" + members.version() + members.voters() + (members.waits() ? " waits" : "");
        }
    }

    /** Returns the newest change that is known to be committed. */
    Entry committed() {
        return log.change.index <= commit.index ? log.change : log.change.previous.change;
    }

    boolean isPending() {
        Configuration before = committed().members;
        return !adopted
                && committed() != log.change
                && before.voters().size() == 2
                && !before.hasSameVoters(log.members);
    }

    Configuration inEffect() {
        return isPending() ? committed().members : log.members;
    }

    boolean waits() {
        Entry entry = log;
        while (!entry.members.waits() && entry.index > commit.index) {
            entry = entry.previous;
        }
        return entry.members.waits();
    }

    boolean campaigns() {
        return inEffect().contains(member)
                || commit.members.isVoter(member)
                || inEffect().voters().size() == 1;
    }

    Candidacy candidacy() {
        return new Candidacy(
                member,
                term,
                log.term,
                log.index,
                true,
                true,
                campaigns(),
                committed().members,
                log.members,
                isPending());
    }

    /** Returns the pair for which this replica may claim a verdict, or null, as {@code PairRule} does. */
    Pair pair() {
        List<String> voters = inEffect().voters();
        if (voters.size() != 2 || !voters.contains(member) || !log.members.isVoter(member)) {
            return null;
        }
        Configuration before = committed().members;
        boolean settled = before.hasSameVoters(inEffect());
        if (!settled && !before.voters().equals(List.of(member))) {
            return null;
        }
        Set<String> all = new HashSet<>(before.members());
        all.addAll(log.members.members());
        return new Pair(
                (settled ? before : inEffect()).version(),
                member,
                voters.get(1 - voters.indexOf(member)),
                all,
                isPending());
    }

    ModelReplica with(Entry newLog, Entry newCommit) {
        boolean stillAdopted = adopted && newLog.change == log.change && newCommit.index < log.change.index;
        return new ModelReplica(member, term, newLog, newCommit, leads, stillAdopted);
    }

    ModelReplica append(Configuration members) {
        return with(log.append(term, members), commit);
    }

    ModelReplica inTerm(long newTerm, boolean asLeader) {
        return new ModelReplica(member, newTerm, log, commit, asLeader, adopted);
    }

    ModelReplica adopting(boolean value) {
        return new ModelReplica(member, term, log, commit, leads, value);
    }
}
