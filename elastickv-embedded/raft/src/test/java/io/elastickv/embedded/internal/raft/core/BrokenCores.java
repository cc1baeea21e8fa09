package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.core.model.RestoredState;
import java.util.random.RandomGenerator;

/** Creates Raft cores that break one rule, so that simulations in other packages can show that they detect the bug. */
public final class BrokenCores {

    /** The rules that a core can be made to break. */
    public enum Rule {
        /** A leader commits by counting replicas only for entries of its own term. */
        COMMIT_OWN_TERM,
        /** A read needs a ReadIndex round that reaches a majority. */
        READ_QUORUM,
        /**
         * A read is confirmed only by acknowledgements of a ReadIndex heartbeat round that began after the read
         * arrived.
         */
        READ_ROUND,
        /** A leader serves no read before the first entry of its term is committed. */
        READ_AFTER_NOOP,
        /** A follower commits only entries that it has verified against the leader's log. */
        COMMIT_VERIFIED,
        /** A snapshot never replaces a newer state. */
        SNAPSHOTS_GO_FORWARD,
        /** A configuration takes effect as soon as it is appended. */
        CONFIGURATION_ON_APPEND,
        /** Only one membership change is in progress at a time. */
        ONE_CHANGE,
        /** Learners do not count toward majorities. */
        LEARNERS_DO_NOT_COUNT,
        /** A node that may have lost acknowledged entries does not vote. */
        NO_VOTE_WITHOUT_MEMORY,
        /** Only durable entries are read back from the log. */
        READ_BACK_DURABLE
    }

    private BrokenCores() {}

    /** Returns a core that breaks the rule {@code broken}. */
    public static RaftCore create(
            Rule broken,
            RaftConfig config,
            RestoredState restored,
            long nowNanos,
            long wallMillis,
            RandomGenerator random) {
        return new RaftCore(config, restored, nowNanos, wallMillis, random, new Broken(broken));
    }

    private static final class Broken extends SafetyRules {

        private final Rule broken;

        Broken(Rule broken) {
            this.broken = broken;
        }

        @Override
        boolean commitsByCounting(long entryTerm, long currentTerm) {
            return broken == Rule.COMMIT_OWN_TERM || super.commitsByCounting(entryTerm, currentTerm);
        }

        @Override
        long committable(long leaderCommitIndex, long verifiedIndex, long lastIndex) {
            return broken == Rule.COMMIT_VERIFIED
                    ? Math.min(leaderCommitIndex, lastIndex)
                    : super.committable(leaderCommitIndex, verifiedIndex, lastIndex);
        }

        @Override
        boolean servesReads(long commitIndex, long termStartIndex) {
            return broken == Rule.READ_AFTER_NOOP || super.servesReads(commitIndex, termStartIndex);
        }

        @Override
        int readQuorum(int quorum) {
            return broken == Rule.READ_QUORUM ? 1 : super.readQuorum(quorum);
        }

        @Override
        long answeredRound(long roundInAnswer, long currentRound) {
            return broken == Rule.READ_ROUND ? currentRound : super.answeredRound(roundInAnswer, currentRound);
        }

        @Override
        Configuration inEffect(Configurations configurations, long commitIndex) {
            return broken == Rule.CONFIGURATION_ON_APPEND
                    ? configurations.at(commitIndex)
                    : super.inEffect(configurations, commitIndex);
        }

        @Override
        boolean mayChange(long configurationIndex, long commitIndex) {
            return broken == Rule.ONE_CHANGE || super.mayChange(configurationIndex, commitIndex);
        }

        @Override
        boolean learnersCount() {
            return broken == Rule.LEARNERS_DO_NOT_COUNT || super.learnersCount();
        }

        @Override
        boolean votesWithoutMemory() {
            return broken == Rule.NO_VOTE_WITHOUT_MEMORY || super.votesWithoutMemory();
        }

        @Override
        long readable(long durableIndex, long lastIndex) {
            return broken == Rule.READ_BACK_DURABLE ? lastIndex : super.readable(durableIndex, lastIndex);
        }

        @Override
        boolean acceptsSnapshot(long index, long appliedIndex) {
            return broken == Rule.SNAPSHOTS_GO_FORWARD || super.acceptsSnapshot(index, appliedIndex);
        }
    }
}
