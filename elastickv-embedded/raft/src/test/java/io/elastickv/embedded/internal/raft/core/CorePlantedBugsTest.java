package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteResponse;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Breaks one rule of Raft at a time, and checks that the core simulation finds each bug within a bounded number of
 * seeds.
 */
@Tag("simulation")
@Tag("slow")
@Tag("ci")
class CorePlantedBugsTest {

    private static final int SEEDS = Integer.getInteger("sim.bug.seeds", 4_000);

    /**
     * For each rare bug, the seed that most recently exposed the bug. The test tries that seed first. If the bug does
     * not show, the test searches all seeds.
     */
    private static final Map<Broken, Integer> SHOWN_BY = Map.ofEntries(
            Map.entry(Broken.OLD_TERMS_COMMITTED_BY_COUNTING, 136),
            Map.entry(Broken.FOLLOWERS_CONFIRM_WITHOUT_A_MAJORITY, 293),
            Map.entry(Broken.ROUNDS_CONFIRMED_BY_EARLIER_ACKS, 178),
            Map.entry(Broken.VOTES_SENT_BEFORE_THEY_ARE_DURABLE, 517),
            Map.entry(Broken.SUFFIX_KEPT_AFTER_A_SNAPSHOT_THAT_DOES_NOT_MATCH, 109),
            Map.entry(Broken.COMMITTED_TAKEN_FOR_AGREED, 108),
            Map.entry(Broken.PAIRS_LEFT_WITHOUT_THE_PARTNER, 113),
            Map.entry(Broken.UNCOMMITTED_PAIRS_CLAIMED, 146),
            Map.entry(Broken.PENDING_CHANGES_IGNORED_BY_THE_WINNER, 437),
            Map.entry(Broken.VOTES_FORGOTTEN_IN_A_CRASH, 50),
            Map.entry(Broken.OLD_SNAPSHOTS_ROLL_BACK, 61),
            Map.entry(Broken.CONFIGURATIONS_IN_EFFECT_WHEN_COMMITTED, 43),
            Map.entry(Broken.CHANGES_BEFORE_AN_ENTRY_OF_THE_OWN_TERM, 281),
            Map.entry(Broken.WIPED_NODES_COME_BACK_UNDER_THEIR_NAME, 40),
            Map.entry(Broken.PARTNERS_OUTLIVED_DURING_THEIR_LEASE, 179),
            Map.entry(Broken.EARLIER_GRANTS_NOT_AWAITED, 65),
            Map.entry(Broken.GRANTS_FORGOTTEN_BY_A_REOPENED_REPLICA, 101),
            Map.entry(Broken.WALL_CLOCK_IGNORED, 118),
            Map.entry(Broken.CLOCKS_THAT_RUN_TOO_DIFFERENTLY, 45));

    enum Broken {
        /** The leader commits entries of earlier terms by counting replicas (Ongaro, figure 3.7). */
        OLD_TERMS_COMMITTED_BY_COUNTING(new SimMutation(SimCluster.Profile.SHORT_LIVED_LEADERS, new SafetyRules() {
            @Override
            boolean commitsByCounting(long entryTerm, long currentTerm) {
                return true;
            }
        })),
        /** The leader serves a read without a ReadIndex round that reaches a majority. */
        READS_WITHOUT_A_ROUND(new SimMutation(SimCluster.Profile.LATE_DUPLICATES, new SafetyRules() {
            @Override
            int readQuorum(int quorum) {
                return 1;
            }
        })),
        /**
         * The leader skips the ReadIndex round for every read from a follower, and counts the follower's request as
         * confirmation of its leadership. This shortcut is correct only if the leader and that follower together form a
         * majority.
         */
        FOLLOWERS_CONFIRM_WITHOUT_A_MAJORITY(new SimMutation(SimCluster.Profile.LATE_DUPLICATES, new SafetyRules() {
            @Override
            boolean confirmsItsOwnReads(boolean bothVote, int quorum) {
                return true;
            }
        })),
        /** Acknowledgements that were sent before a ReadIndex round confirm that round. */
        ROUNDS_CONFIRMED_BY_EARLIER_ACKS(new SimMutation(SimCluster.Profile.LATE_DUPLICATES, new SafetyRules() {
            @Override
            long answeredRound(long roundInAnswer, long currentRound) {
                return currentRound;
            }
        })),
        /** The acknowledgement of one follower also counts for a second follower. */
        ACKS_COUNTED_TWICE(new SimMutation() {
            @Override
            RaftMessage sent(SimCluster cluster, SimNode from, String to, RaftMessage message) {
                if (message instanceof AppendResponse m && m.matched()) {
                    for (SimNode other : cluster.nodes) {
                        if (other != from && !other.name.equals(to)) {
                            cluster.transmit(other.name, to, m);
                            break;
                        }
                    }
                }
                return message;
            }
        }),
        /** A new leader serves reads before the first entry of its term is committed. */
        READS_BEFORE_THE_NOOP(new SimMutation(null, new SafetyRules() {
            @Override
            boolean servesReads(long commitIndex, long termStartIndex) {
                return true;
            }
        })),
        /** A node forgets its vote in a crash. */
        VOTES_FORGOTTEN_IN_A_CRASH(new SimMutation(SimCluster.Profile.CONTESTED_ELECTIONS) {
            @Override
            HardState restoredHardState(HardState durable) {
                return new HardState(durable.term(), null);
            }
        }),
        /** A node sends its vote before the vote is durable. */
        VOTES_SENT_BEFORE_THEY_ARE_DURABLE(new SimMutation(SimCluster.Profile.CONTESTED_ELECTIONS) {
            @Override
            boolean waitsForDurability() {
                return false;
            }
        }),
        /** A node acknowledges entries before they are durable. */
        APPENDS_ACKNOWLEDGED_BEFORE_THEY_ARE_DURABLE(new SimMutation() {
            @Override
            boolean durableTooEarly() {
                return true;
            }
        }),
        /** The disk loses entries that it reported as synced. */
        LOG_TAIL_LOST(new SimMutation() {
            @Override
            SimLog restoredLog(SimLog durable, RandomGenerator random) {
                durable.truncateTo(Math.max(durable.baseIndex(), durable.lastIndex() - random.nextInt(3)));
                return durable;
            }
        }),
        /**
         * A follower acknowledges the last index of its own log. A correct follower acknowledges only the last index
         * that it has verified against the leader's log.
         */
        ACKS_NAME_THE_LAST_INDEX(new SimMutation() {
            @Override
            RaftMessage sent(SimCluster cluster, SimNode from, String to, RaftMessage message) {
                return message instanceof AppendResponse m && m.matched()
                        ? new AppendResponse(
                                m.term(), m.round(), true, from.core().lastIndex(), m.verifiedIndex(), 0, 0, 0)
                        : message;
            }
        }),
        /** A follower commits entries that it has not verified against the leader's log. */
        FOLLOWERS_COMMIT_WHAT_IS_NOT_VERIFIED(new SimMutation(null, new SafetyRules() {
            @Override
            long committable(long leaderCommitIndex, long verifiedIndex, long lastIndex) {
                return Math.min(leaderCommitIndex, lastIndex);
            }
        })),
        /** The vote of one node also counts for a second node. */
        VOTES_COUNTED_TWICE(new SimMutation() {
            @Override
            RaftMessage sent(SimCluster cluster, SimNode from, String to, RaftMessage message) {
                if (message instanceof VoteResponse m && m.granted()) {
                    for (SimNode other : cluster.nodes) {
                        if (other != from && !other.name.equals(to)) {
                            cluster.transmit(other.name, to, m);
                            break;
                        }
                    }
                }
                return message;
            }
        }),
        /** A node installs a snapshot that is older than its state. */
        OLD_SNAPSHOTS_ROLL_BACK(new SimMutation(SimCluster.Profile.SNAPSHOTS, new SafetyRules() {
            @Override
            boolean acceptsSnapshot(long index, long appliedIndex) {
                return true;
            }
        })),
        /** The entries after a snapshot are kept although the log does not match the snapshot (Ongaro, figure 5.3). */
        SUFFIX_KEPT_AFTER_A_SNAPSHOT_THAT_DOES_NOT_MATCH(
                new SimMutation(SimCluster.Profile.SNAPSHOTS, new SafetyRules() {
                    @Override
                    boolean keepsSuffix(boolean entryMatches) {
                        return true;
                    }
                })),
        /**
         * A node starts to use a new membership configuration only when the entry is committed. Raft requires the node
         * to use the configuration as soon as the entry is appended.
         */
        CONFIGURATIONS_IN_EFFECT_WHEN_COMMITTED(new SimMutation(SimCluster.Profile.MEMBERSHIP, new SafetyRules() {
            @Override
            Configuration inEffect(Configurations configurations, long commitIndex) {
                return configurations.at(commitIndex);
            }
        })),
        /** A membership change starts before the previous change is committed. */
        TWO_CHANGES_AT_ONCE(new SimMutation(SimCluster.Profile.MEMBERSHIP, new SafetyRules() {
            @Override
            boolean mayChange(long configurationIndex, long commitIndex) {
                return true;
            }
        })),
        /** The leader changes the membership before an entry of its own term is committed (errata of Ongaro, 4.1). */
        CHANGES_BEFORE_AN_ENTRY_OF_THE_OWN_TERM(new SimMutation(SimCluster.Profile.MEMBERSHIP, new SafetyRules() {
            @Override
            boolean mayChangeInTerm(long commitIndex, long termStartIndex) {
                return true;
            }
        })),
        /** A node forgets the configuration entries of its log in a crash. */
        CONFIGURATIONS_FORGOTTEN_IN_A_CRASH(new SimMutation(SimCluster.Profile.MEMBERSHIP) {
            @Override
            List<LogEntry> restoredConfigurations(List<LogEntry> durable) {
                return List.of();
            }
        }),
        /** Learners count toward majorities (Ongaro, 4.2.1). */
        LEARNERS_COUNTED(new SimMutation(SimCluster.Profile.MEMBERSHIP, new SafetyRules() {
            @Override
            boolean learnersCount() {
                return true;
            }
        })),
        /** A node whose disk was lost rejoins the group and votes under the old member identity. */
        WIPED_NODES_COME_BACK_UNDER_THEIR_NAME(new SimMutation(SimCluster.Profile.SNAPSHOTS) {
            @Override
            String nameAfterWipe(String before, String fresh) {
                return before;
            }
        }),
        /** A node votes despite having lost the last entries of its log. */
        VOTES_WITHOUT_MEMORY(new SimMutation(SimCluster.Profile.SNAPSHOTS, new SafetyRules() {
            @Override
            boolean votesWithoutMemory() {
                return true;
            }
        })),
        /**
         * A follower assumes, without checking, that its committed entries match the leader's log. The assumption fails
         * after all nodes have lost their last log entries, because the leader may then replace committed entries.
         */
        COMMITTED_TAKEN_FOR_AGREED(new SimMutation(SimCluster.Profile.POWER_CUTS, new SafetyRules() {
            @Override
            boolean takesCommittedForAgreed() {
                return true;
            }
        })),

        /**
         * A promotion takes effect when it is appended, so the leader and the new voter can leave the pair unnoticed.
         */
        PAIRS_LEFT_WITHOUT_THE_PARTNER(new SimMutation(SimCluster.Profile.PAIRS, new SafetyRules() {
            @Override
            boolean delaysChange(Configuration committed, Configuration next) {
                return committed.voters().size() == 2 && next.voters().size() == 1;
            }
        })),
        /** A voter claims a pair that results from an uncommitted removal, although the other two may continue. */
        UNCOMMITTED_PAIRS_CLAIMED(new SimMutation(SimCluster.Profile.PAIRS, new SafetyRules() {
            @Override
            boolean claimsUncommittedPair(boolean wasOnlyVoter) {
                return true;
            }
        })),
        /** The winner of a verdict removes its partner, although the partner may have committed a pending change. */
        PENDING_CHANGES_IGNORED_BY_THE_WINNER(new SimMutation(SimCluster.Profile.PAIRS, new SafetyRules() {
            @Override
            boolean adoptsPendingChange() {
                return false;
            }
        })),
        /** The winner of a verdict commits while its partner still reads under a lease. */
        PARTNERS_OUTLIVED_DURING_THEIR_LEASE(new SimMutation.Leasing(
                SimCluster.Profile.PAIRS,
                new SafetyRules() {
                    @Override
                    boolean awaitsEarlierGrants() {
                        return false;
                    }
                },
                100)),
        /** An entry is committed before a lease holder has received it. */
        HOLDERS_NOT_AWAITED(new SimMutation.Leasing(
                null,
                new SafetyRules() {
                    @Override
                    boolean awaitsHolders() {
                        return false;
                    }
                },
                100)),
        /** A grantor helps to commit in a new term while its grant of an earlier term lasts. */
        EARLIER_GRANTS_NOT_AWAITED(new SimMutation.Leasing(
                null,
                new SafetyRules() {
                    @Override
                    boolean awaitsEarlierGrants() {
                        return false;
                    }
                },
                100)),
        /** A follower commits an entry that the leader has not synced. */
        ENTRIES_RELEASED_BEFORE_THE_SYNC(new SimMutation.Leasing(
                null,
                new SafetyRules() {
                    @Override
                    long releasable(long durableIndex, long lastIndex) {
                        return lastIndex;
                    }
                },
                0)),
        /** The read index omits the entries that a follower may have committed. */
        RELEASED_ENTRIES_NOT_READ(new SimMutation.Leasing(
                null,
                new SafetyRules() {
                    @Override
                    long readIndex(long commitIndex, long releasedIndex) {
                        return commitIndex;
                    }
                },
                0)),
        /** A process restarts while the node leases of its predecessor last. */
        RESTARTS_WITHOUT_A_WAIT(new SimMutation.Leasing(null, SafetyRules.RAFT, 100) {
            @Override
            boolean waitsAtRestart() {
                return false;
            }
        }),
        /** A reopened replica ignores the grants of its predecessor. */
        GRANTS_FORGOTTEN_BY_A_REOPENED_REPLICA(new SimMutation.Leasing(null, SafetyRules.RAFT, 100) {
            @Override
            boolean handsOverGrants() {
                return false;
            }
        }),
        /** A holder trusts a monotonic clock that has stopped. */
        WALL_CLOCK_IGNORED(new SimMutation.Leasing(null, SafetyRules.RAFT, 100) {
            @Override
            boolean checksWallClock() {
                return false;
            }
        }),
        /** Clock rates differ by more than node leases assume. */
        CLOCKS_THAT_RUN_TOO_DIFFERENTLY(new SimMutation.Leasing(null, SafetyRules.RAFT, 100) {
            @Override
            double clockDrift() {
                return 0.5;
            }
        });

        @SuppressWarnings("ImmutableEnumChecker") // Mutations are stateless.
        final SimMutation mutation;

        Broken(SimMutation mutation) {
            this.mutation = mutation;
        }
    }

    @ParameterizedTest
    @EnumSource
    void aBrokenRuleIsFound(Broken rule) {
        String found = null;
        int seed = SHOWN_BY.getOrDefault(rule, 1);
        int next = seed == 1 ? 2 : 1;
        while (true) {
            try {
                new SimCluster(seed, rule.mutation).run();
            } catch (IllegalStateException | SimOracle.Violation e) {
                // A cluster that merely gets stuck does not count as detecting the bug. The simulation must find a
                // safety violation.
                String message = String.valueOf(e.getMessage());
                found = message.startsWith("liveness") ? null : message;
            }
            if (found != null || next > SEEDS) {
                break;
            }
            seed = next++;
        }
        assertThat(found).as("%s in %d seeds", rule, SEEDS).isNotNull();
        System.out.printf("%s: found by seed %d: %s%n", rule, seed, found);
    }
}
