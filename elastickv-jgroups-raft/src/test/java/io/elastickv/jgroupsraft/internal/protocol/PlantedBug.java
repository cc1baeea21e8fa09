package io.elastickv.jgroupsraft.internal.protocol;

import static io.elastickv.jgroupsraft.internal.protocol.SimulatedCluster.withBody;

import io.elastickv.jgroupsraft.internal.protocol.SimulationChecker.Rule;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Accepted;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Append;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Received;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Vote;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntry;

/**
 * Bugs that are injected on purpose, to check that the simulation finds them. Each bug disables one of Raft's safety
 * rules without changing the protocol's code. Most bugs do so by replacing a message with the message that a faulty
 * node would have sent.
 */
enum PlantedBug {
    NONE(0),

    /** A follower acknowledges its whole log, including entries that it has not compared with the leader's log. */
    ACKNOWLEDGE_THE_WHOLE_LOG(13) {
        @Override
        Received distort(Received message, SafeNode from, SafeNode to) {
            return message.body() instanceof Accepted accepted && from.isRunning()
                    ? withBody(
                            message, new Accepted(from.raft.lastAppended(), accepted.commitIndex(), accepted.round()))
                    : message;
        }
    },

    /**
     * A follower skips Raft's consistency check: it does not compare the term of the entry that precedes the new
     * entries.
     */
    SKIP_THE_CONSISTENCY_CHECK(0) {
        @Override
        Received distort(Received message, SafeNode from, SafeNode to) {
            if (message.body() instanceof Append append && !to.disk.hasCrashed()) {
                LogEntry own = to.log().get(append.prevIndex());
                long term = own == null ? append.prevTerm() : own.term();
                return withBody(
                        message,
                        new Append(append.prevIndex(), term, append.entries(), append.commitIndex(), append.round()));
            }
            return message;
        }
    },

    /**
     * A leader treats entries of earlier terms as if they belonged to its own term, both when it commits entries and
     * when it confirms reads.
     */
    TRUST_EARLIER_TERMS(104) {
        @Override
        void beforeStep(SafeNode node) {
            node.safeRaft().execute(new CompletableFuture<>(), consensus -> {
                Leadership leadership = consensus.leadership();
                try {
                    if (leadership != null) {
                        StockDisk.field(leadership, "firstIndex").setLong(leadership, 0);
                    }
                } catch (ReflectiveOperationException e) {
                    throw new LinkageError("Leadership has changed. Adapt this planted bug.", e);
                }
            });
        }
    },

    /** Any response confirms a read, even a response that was sent before the read began. */
    CONFIRM_READS_WITH_OLD_RESPONSES(13) {
        @Override
        Received distort(Received message, SafeNode from, SafeNode to) {
            return message.body() instanceof Accepted accepted
                    ? withBody(message, new Accepted(accepted.index(), accepted.commitIndex(), Long.MAX_VALUE))
                    : message;
        }
    },

    /** A coordinator counts a vote from an earlier term. */
    COUNT_LATE_VOTES(82) {
        @Override
        Received distort(Received message, SafeNode from, SafeNode to) {
            long term = Math.max(message.term(), to.raft.currentTerm());
            return message.body() instanceof Vote
                    ? new Received(message.from(), message.sender(), message.clusterId(), term, message.body())
                    : message;
        }
    },

    /** The node that coordinates an election does not check whether a voter's log is newer than its own log. */
    IGNORE_THE_VOTERS_LOGS(1) {
        @Override
        Received distort(Received message, SafeNode from, SafeNode to) {
            return message.body() instanceof Vote vote
                    ? withBody(message, new Vote(vote.preVote(), 0, 0, vote.members(), false))
                    : message;
        }
    },

    /** A node does not store the term in which it has voted. */
    FORGET_THE_VOTE(88) {
        @Override
        boolean skipsLogCall(String method, Object[] arguments) {
            return method.equals("currentTerm") && arguments != null;
        }
    },

    /** A node that has lost its directory votes as if nothing had happened. */
    KEEP_THE_SEAT_WITHOUT_DATA(11) {
        @Override
        long storageIdAfterWipe(long oldId, long newId) {
            return oldId;
        }
    },

    /** A node acknowledges an entry before the entry is synced. */
    LOSE_THE_LAST_ENTRY_IN_A_CRASH(11) {
        @Override
        void beforeStart(Log log) {
            if (log.lastAppended() > log.commitIndex()) {
                log.deleteAllEntriesStartingFrom(log.lastAppended());
            }
        }
    },

    /** A leader never offers a snapshot, so a follower that needs one never catches up. */
    OFFER_NO_SNAPSHOT(2) {
        @Override
        Received distort(Received message, SafeNode from, SafeNode to) {
            return message.body() instanceof RaftMessage.SnapshotOffer offer
                    ? withBody(message, new Append(offer.index(), offer.term(), List.of(), 0, offer.round()))
                    : message;
        }
    };

    /**
     * The random seed at which the search for this bug starts. This seed has exposed the bug before, so the search is
     * usually short.
     */
    final long promisingSeed;

    PlantedBug(long promisingSeed) {
        this.promisingSeed = promisingSeed;
    }

    /**
     * Returns whether a violation of the given rule is the harm that this bug is expected to cause. The result is false
     * for a violation that is only a side effect.
     */
    boolean isShownBy(Rule rule) {
        return switch (this) {
            case OFFER_NO_SNAPSHOT -> rule == Rule.PROGRESS;
            case CONFIRM_READS_WITH_OLD_RESPONSES -> rule == Rule.NO_STALE_READ;
            case COUNT_LATE_VOTES, FORGET_THE_VOTE -> rule == Rule.ONE_LEADER_PER_TERM;
            default -> rule == Rule.SAME_COMMITTED_ENTRIES || rule == Rule.LEADER_HAS_COMMITTED_ENTRIES;
        };
    }

    /** Returns the message that is delivered instead of {@code message}. */
    Received distort(Received message, SafeNode from, SafeNode to) {
        return message;
    }

    void beforeStart(Log log) {}

    void beforeStep(SafeNode node) {}

    boolean skipsLogCall(String method, Object[] arguments) {
        return false;
    }

    long storageIdAfterWipe(long oldId, long newId) {
        return newId;
    }
}
