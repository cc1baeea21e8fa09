package io.elastickv.embedded.internal.raft;

import static io.elastickv.embedded.internal.raft.Outcomes.bytes;
import static io.elastickv.embedded.internal.raft.ReplicaFixture.append;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ReadCallback;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteResponse;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(60)
class ReplicaGroupTest {

    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.elastickv.embedded.internal.raft");

    @TempDir
    Path directory;

    @BeforeEach
    void disableLogging() {
        LOGGER.setLevel(Level.OFF);
    }

    @AfterEach
    void restoreLogging() {
        LOGGER.setLevel(null);
    }

    private ReplicaFixture three() {
        return new ReplicaFixture(directory, "n1", "n2", "n3");
    }

    private ReplicaFixture alone() {
        return new ReplicaFixture(directory, "n1");
    }

    private static LogEntry command(long index, long term, String text) {
        return new LogEntry(index, term, EntryKind.COMMAND, bytes(text));
    }

    private static LogEntry noop(long index, long term) {
        return new LogEntry(index, term, EntryKind.NOOP, new byte[0]);
    }

    @Test
    void aLoneVoterAppliesInOrderAndAnswersWithTheResult() {
        try (ReplicaFixture replica = alone()) {
            replica.elect();
            for (int i = 0; i < 5000; i++) {
                replica.propose("c" + i);
            }
            replica.manual.runUntil(() -> replica.outcomes.recorded().size() == 5000);
            for (int i = 0; i < 5000; i++) {
                assertThat(replica.outcomes.recorded().get(i))
                        .isEqualTo("c%d applied result of c%d at %d", i, i, i + 2);
            }
            assertThat(replica.applied).hasSize(5000);
            assertThat(replica.leaders).last().isEqualTo("n1 in 1");
        }
    }

    @Test
    void aVoteIsSentOnlyWhenItIsDurable() {
        try (ReplicaFixture replica = three()) {
            replica.files.shut();
            replica.receive("n2", new VoteRequest(4, 0, 0, true));
            replica.manual.runUntil(replica.files::hasWaiting);
            replica.manual.run();
            assertThat(replica.hasSent("n2", VoteResponse.class)).isFalse();
            replica.files.open();
            assertThat(replica.awaitSent("n2", VoteResponse.class)).isEqualTo(new VoteResponse(4, true));
        }
    }

    @Test
    void aFollowerAcknowledgesOnlyDurableEntries() {
        try (ReplicaFixture replica = three()) {
            replica.receive("n2", append(1, 0, 0, 0));
            replica.awaitSent("n2", AppendResponse.class);
            replica.sent.clear();
            replica.files.shut();
            replica.receive("n2", append(1, 0, 0, 0, noop(1, 1), command(2, 1, "a")));
            replica.manual.runUntil(replica.files::hasWaiting);
            replica.manual.run();
            replica.receive("n2", append(1, 2, 1, 0));
            assertThat(replica.sent).allSatisfy(sent -> {
                assertThat(sent.message()).isInstanceOf(AppendResponse.class);
                assertThat(((AppendResponse) sent.message()).matchIndex()).isZero();
            });
            replica.files.open();
            replica.manual.runUntil(() -> replica.hasSent("n2", AppendResponse.class)
                    && replica.lastSent("n2", AppendResponse.class).matchIndex() == 2);
        }
    }

    @Test
    void aLeaderDoesNotCountItsOwnLogBeforeItIsDurable() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            replica.files.shut();
            replica.manual.run(() -> replica.propose("a"));
            AppendRequest request = replica.awaitSent("n2", AppendRequest.class);
            assertThat(request.entries())
                    .as("entries sent before the leader has synced them")
                    .hasSize(1);
            replica.acknowledge("n2");
            replica.manual.runUntil(replica.files::hasWaiting);
            replica.manual.run();
            assertThat(replica.outcomes.recorded())
                    .as("outcomes while only one of three replicas has synced the entry")
                    .isEmpty();
            replica.files.open();
            replica.manual.runUntil(() -> !replica.outcomes.recorded().isEmpty());
            assertThat(replica.outcomes.recorded()).containsExactly("a applied result of a at 2");
        }
    }

    @Test
    void nothingIsAppliedBeforeAMajorityHasIt() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            replica.manual.run(() -> replica.propose("a"));
            replica.manual.runUntil(
                    () -> replica.log.group(ReplicaFixture.GROUP).lastIndex() == 2);
            replica.manual.run();
            assertThat(replica.outcomes.recorded()).isEmpty();
            replica.acknowledge("n3");
            replica.manual.runUntil(() -> !replica.outcomes.recorded().isEmpty());
            assertThat(replica.outcomes.recorded()).containsExactly("a applied result of a at 2");
        }
    }

    @Test
    void aFollowerRejectsProposalsAndNamesTheLeader() {
        try (ReplicaFixture replica = three()) {
            replica.manual.run(() -> replica.propose("early"));
            replica.receive("n2", append(1, 0, 0, 0));
            replica.manual.run(() -> replica.propose("late"));
            assertThat(replica.outcomes.recorded())
                    .containsExactly("early not proposed NOT_LEADER null", "late not proposed NOT_LEADER n2");
        }
    }

    @Test
    void aDeposedLeaderReportsItsProposalsAsUnknown() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            replica.manual.run(() -> {
                replica.propose("a");
                replica.propose("b");
            });
            assertThat(replica.outcomes.recorded()).isEmpty();
            replica.receive("n2", append(9, 1, 1, 1));
            assertThat(replica.outcomes.recorded()).containsExactly("a unknown", "b unknown");
            replica.manual.run(() -> replica.propose("c"));
            assertThat(replica.outcomes.recorded()).last().isEqualTo("c not proposed NOT_LEADER n2");
            // The proposals receive no second outcome, even if they are committed later.
            replica.receive("n2", append(9, 2, 1, 2, command(3, 9, "x")));
            replica.manual.runUntil(() -> replica.applied.contains("a"));
            assertThat(replica.outcomes.recorded()).hasSize(3);
        }
    }

    @Test
    void proposalsBeyondTheUncommittedLimitAreRejectedAsOverload() {
        try (ReplicaFixture replica = new ReplicaFixture(
                directory,
                config -> withMaxUncommitted(config, 10, config.maxUncommittedBytes()),
                options -> options,
                "n1",
                "n1",
                "n2",
                "n3")) {
            replica.elect();
            for (int i = 0; i < 12; i++) {
                int number = i;
                replica.manual.run(() -> replica.propose("c" + number));
            }
            assertThat(replica.outcomes.recorded())
                    .containsExactly("c10 not proposed OVERLOADED null", "c11 not proposed OVERLOADED null");
            replica.acknowledge("n2");
            replica.manual.runUntil(() -> replica.outcomes.recorded().size() == 12);
            assertThat(replica.outcomes.recorded().stream().filter(recorded -> recorded.contains("applied")))
                    .hasSize(10);
        }
    }

    private static RaftConfig withMaxUncommitted(RaftConfig config, int entries, long bytes) {
        return new RaftConfig(
                config.self(),
                config.electionTimeoutNanos(),
                config.heartbeatIntervalNanos(),
                config.maxEntriesPerAppend(),
                config.maxBytesPerAppend(),
                config.maxInFlightAppends(),
                config.maxInFlightBytes(),
                entries,
                bytes,
                config.maxCachedEntryBytes(),
                config.preferredLeader());
    }

    @Test
    void aSmallProposalIsNotRefusedTogetherWithALargeOneBehindIt() {
        try (ReplicaFixture replica = new ReplicaFixture(
                directory,
                config -> withMaxUncommitted(config, config.maxUncommittedEntries(), 3 << 20),
                options -> options,
                "n1",
                "n1",
                "n2",
                "n3")) {
            replica.elect();
            replica.manual.run(() -> replica.group.propose(new byte[2 << 20], replica.outcomes.proposal("first")));
            replica.manual.run(() -> {
                replica.propose("small");
                replica.group.propose(new byte[2 << 20], replica.outcomes.proposal("large"));
            });
            assertThat(replica.outcomes.recorded())
                    .singleElement()
                    .asString()
                    .startsWith("large not proposed OVERLOADED");
        }
    }

    @Test
    void requestsDuringATransferWaitForTheNextLeader() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            replica.manual.run(() -> replica.group
                    .leadership()
                    .transferTo("n2", replica.group.status().lastIndex()));
            replica.acknowledge("n2");
            replica.manual.run(() -> replica.propose("a"));
            assertThat(replica.hasSent("n2", RaftMessage.TimeoutNow.class)).isTrue();
            replica.receive("n2", new VoteRequest(2, 1, 1, true));
            replica.manual.run(() -> {
                replica.propose("b");
                replica.group.read(replica.outcomes.read("r"));
            });
            assertThat(replica.outcomes.recorded())
                    .as("outcomes before n2 has become the leader")
                    .isEmpty();
            replica.receive("n2", append(2, 1, 1, 1, noop(2, 2)));
            assertThat(replica.outcomes.recorded())
                    .containsExactly("a not proposed NOT_LEADER n2", "b not proposed NOT_LEADER n2");
            assertThat(replica.hasSent("n2", RaftMessage.ReadIndexRequest.class))
                    .isTrue();
        }
    }

    @Test
    void requestsThatWaitForTheNextLeaderFailAfterAShortTime() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            replica.manual.run(() -> replica.group
                    .leadership()
                    .transferTo("n2", replica.group.status().lastIndex()));
            replica.acknowledge("n2");
            replica.receive("n2", new VoteRequest(2, 1, 1, true));
            replica.manual.run(() -> {
                replica.propose("a");
                replica.group.read(replica.outcomes.read("r"));
            });
            replica.manual.advance(Duration.ofMillis(100));
            assertThat(replica.outcomes.recorded()).isEmpty();
            replica.manual.advance(Duration.ofMillis(200));
            assertThat(replica.outcomes.recorded())
                    .containsExactlyInAnyOrder("a not proposed NOT_LEADER null", "r failed NOT_LEADER null");
        }
    }

    @Test
    void leadershipIsNotHandedToAReplicaThatHasStillToApplyItsLog() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            for (int i = 0; i < 2500; i++) {
                replica.propose("c" + i);
            }
            replica.manual.run();
            replica.acknowledge("n2");
            replica.manual.runUntil(() -> replica.outcomes.recorded().size() == 2500);
            long last = replica.group.status().lastIndex();
            List<Boolean> handedOver = new ArrayList<>();
            replica.manual.run(() -> {
                handedOver.add(replica.group.leadership().transferTo("n2", last - 2000));
                handedOver.add(replica.group.leadership().transferTo("n2", -1));
                handedOver.add(replica.group.leadership().transferTo("n2", last - 1999));
            });
            assertThat(handedOver).containsExactly(false, false, true);
        }
    }

    @Test
    void theCandidateOfANewGroupRepeatsItsPreVoteWithinMilliseconds() {
        try (ReplicaFixture replica = three()) {
            replica.manual.run(replica.group.leadership()::campaignAfterSplit);
            replica.awaitSent("n2", RaftMessage.PreVoteRequest.class);
            replica.sent.clear();
            replica.manual.advance(Duration.ofMillis(3));
            assertThat(replica.hasSent("n2", RaftMessage.PreVoteRequest.class)).isTrue();
        }
    }

    @Test
    void leadershipIsNotHandedToAReplicaThatDoesNotAnswer() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            replica.manual.run(() -> {
                // Node n3 has lost its data directory, and therefore returns without its replica.
                replica.group.members().peerReachable("n3", false);
                replica.group.members().peerReachable("n3", true);
                assertThat(replica.group.leadership().transferTo("n3", Long.MAX_VALUE))
                        .isFalse();
                assertThat(replica.group.leadership().transferTo("n9", Long.MAX_VALUE))
                        .isFalse();
            });
            replica.manual.run(() -> replica.propose("a"));
            assertThat(replica.outcomes.recorded()).isEmpty();
        }
    }

    @Test
    void leadershipIsHandedToTheReachableReplicaThatIsFurthest() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            replica.manual.run(() -> replica.group.members().peerReachable("n3", false));
            replica.manual.run(() -> replica.group.leadership().handOver(any -> true));
            assertThat(replica.hasSent("n2", RaftMessage.TimeoutNow.class)).isFalse();
            replica.acknowledge("n2");
            assertThat(replica.hasSent("n2", RaftMessage.TimeoutNow.class)).isTrue();
            assertThat(replica.hasSent("n3", RaftMessage.TimeoutNow.class)).isFalse();
        }
    }

    @Test
    void aReadIsAnsweredOnceALaterRoundIsConfirmed() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            replica.manual.run(() -> {
                replica.group.read(replica.outcomes.read("r1"));
                replica.group.read(replica.outcomes.read("r2"));
            });
            assertThat(replica.outcomes.recorded()).isEmpty();
            assertThat(replica.group.freshAsOfNanos()).isEqualTo(Long.MIN_VALUE);
            long askedAt = replica.manual.nanos();
            AppendRequest round = replica.lastSent("n2", AppendRequest.class);
            replica.receive("n2", new AppendResponse(1, round.round() - 1, true, 1, 1, 0, 0, 0));
            assertThat(replica.outcomes.recorded())
                    .as("outcomes after a response to an earlier ReadIndex round")
                    .isEmpty();
            replica.receive("n2", new AppendResponse(1, round.round(), true, 1, 1, 0, 0, 0));
            assertThat(replica.outcomes.recorded()).containsExactly("r1 ready", "r2 ready");
            assertThat(replica.group.freshAsOfNanos()).isEqualTo(askedAt);
        }
    }

    @Test
    void aReadIsAnsweredOnlyWhenItsPointIsApplied() {
        try (ReplicaFixture replica = three()) {
            replica.receive("n2", append(1, 0, 0, 0, noop(1, 1), command(2, 1, "a")));
            replica.manual.runUntil(() -> replica.hasSent("n2", AppendResponse.class));
            replica.manual.run(() -> replica.group.read(replica.outcomes.read("r")));
            RaftMessage.ReadIndexRequest request = replica.lastSent("n2", RaftMessage.ReadIndexRequest.class);
            replica.receive("n2", new RaftMessage.ReadIndexResponse(1, request.context(), 3, 1234, true));
            assertThat(replica.outcomes.recorded())
                    .as("outcomes before entry 3 has arrived")
                    .isEmpty();
            replica.receive("n2", append(1, 2, 1, 3, command(3, 1, "b")));
            replica.manual.runUntil(() -> !replica.outcomes.recorded().isEmpty());
            assertThat(replica.applied).containsExactly("a", "b");
            assertThat(replica.outcomes.recorded()).containsExactly("r ready");
        }
    }

    @Test
    void aReadWithoutLeaderFailsAtOnce() {
        try (ReplicaFixture replica = three()) {
            replica.manual.run(() -> replica.group.read(replica.outcomes.read("r")));
            assertThat(replica.outcomes.recorded()).containsExactly("r failed NOT_LEADER null");
        }
    }

    @Test
    void readsFailWhenTheLeadershipIsLost() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            replica.manual.run(() -> replica.group.read(replica.outcomes.read("r")));
            replica.receive("n2", append(9, 1, 1, 1));
            assertThat(replica.outcomes.recorded()).containsExactly("r failed NOT_LEADER n2");
        }
    }

    @Test
    void anIsolatedLeaderAnswersNoReadAndStepsDown() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            replica.manual.run(() -> {
                replica.group.read(replica.outcomes.read("r"));
                replica.propose("a");
            });
            replica.manual.advance(Duration.ofSeconds(5));
            assertThat(replica.outcomes.recorded()).containsExactlyInAnyOrder("r failed NOT_LEADER n1", "a unknown");
            assertThat(replica.group.status().role()).isNotEqualTo(Role.LEADER);
        }
    }

    @Test
    void aBrokenDiskFailsAllPendingRequestsAndStopsTheReplica() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            replica.files.shut();
            replica.manual.run(() -> {
                replica.propose("a");
                replica.group.read(replica.outcomes.read("r"));
            });
            replica.manual.runUntil(replica.files::hasWaiting);
            replica.sent.clear();
            replica.files.breakDown();
            replica.manual.runUntil(() -> replica.group.status().failed());
            assertThat(replica.outcomes.recorded()).containsExactlyInAnyOrder("a unknown", "r failed FAILED null");
            assertThat(replica.failures).singleElement().asString().startsWith("the write-ahead log failed: ");
            replica.manual.run(() -> {
                replica.propose("b");
                replica.group.read(replica.outcomes.read("s"));
            });
            assertThat(replica.outcomes.recorded()).contains("b not proposed FAILED null", "s failed FAILED null");
            replica.receive("n2", new VoteRequest(20, 100, 20, true));
            replica.receive("n2", append(21, 0, 0, 0, noop(1, 21)));
            replica.manual.advance(Duration.ofSeconds(5));
            assertThat(replica.sent).as("messages sent by the failed replica").isEmpty();
            assertThat(replica.failures).hasSize(1);
        }
    }

    @Test
    void anAcknowledgementThatWaitedForABrokenDiskIsNeverSent() {
        try (ReplicaFixture replica = three()) {
            replica.receive("n2", append(1, 0, 0, 0));
            replica.awaitSent("n2", AppendResponse.class);
            replica.sent.clear();
            replica.files.shut();
            replica.receive("n2", append(1, 0, 0, 0, noop(1, 1)));
            replica.receive("n3", new VoteRequest(2, 5, 1, true));
            replica.manual.runUntil(replica.files::hasWaiting);
            replica.files.breakDown();
            replica.manual.runUntil(() -> replica.group.status().failed());
            assertThat(replica.hasSent("n3", VoteResponse.class)).isFalse();
            assertThat(replica.sent)
                    .allSatisfy(sent -> assertThat(((AppendResponse) sent.message()).matchIndex())
                            .isZero());
        }
    }

    @Test
    void anEntryThatTheLogRefusesFailsTheReplicaAndNotTheLoop() {
        try (ReplicaFixture replica = new ReplicaFixture(
                directory, config -> config, options -> options.withMaxRecordBytes(1000), "n1", "n1")) {
            replica.elect();
            replica.manual.run(() -> replica.group.propose(new byte[2000], replica.outcomes.proposal("large")));
            assertThat(replica.outcomes.recorded()).containsExactly("large unknown");
            assertThat(replica.failures).singleElement().asString().contains("maxRecordBytes");
            List<String> ran = new ArrayList<>();
            replica.manual.run(() -> ran.add("still alive"));
            assertThat(ran).hasSize(1);
        }
    }

    @Test
    void aFailureOfTheStateMachineStopsTheReplica() {
        try (ReplicaFixture replica = alone()) {
            replica.elect();
            replica.onApply = () -> {
                throw new IllegalStateException("cannot apply");
            };
            replica.manual.run(() -> {
                replica.propose("a");
                replica.propose("b");
            });
            replica.manual.runUntil(() -> replica.group.status().failed());
            assertThat(replica.outcomes.recorded()).containsExactly("a unknown", "b unknown");
            assertThat(replica.failures).containsExactly("the replica failed: cannot apply");
        }
    }

    @Test
    void aFailureOfTheTransportStopsTheReplicaAlsoWhenItMeetsAHeldAcknowledgement() {
        try (ReplicaFixture replica = three()) {
            replica.files.shut();
            replica.receive("n2", new VoteRequest(4, 0, 0, true));
            replica.onSend = () -> {
                throw new IllegalArgumentException("too large");
            };
            replica.files.open();
            replica.manual.runUntil(() -> replica.group.status().failed());
            assertThat(replica.failures).containsExactly("the replica failed: too large");
        }
    }

    @Test
    void aFailingCallbackAffectsNeitherTheReplicaNorOtherCallbacks() {
        try (ReplicaFixture replica = alone()) {
            replica.elect();
            replica.manual.run(() -> {
                replica.group.propose(bytes("a"), new Throwing());
                replica.propose("b");
                replica.group.read(new Throwing());
                replica.group.read(replica.outcomes.read("r"));
            });
            replica.manual.runUntil(() -> replica.outcomes.recorded().size() == 2);
            assertThat(replica.outcomes.recorded()).containsExactlyInAnyOrder("b applied result of b at 3", "r ready");
            assertThat(replica.group.status().failed()).isFalse();
            replica.manual.run(() -> {
                replica.group.propose(bytes("c"), new Throwing());
                replica.propose("d");
                replica.group.close();
            });
            assertThat(replica.outcomes.recorded()).last().isEqualTo("d not proposed FAILED null");
        }
    }

    private static final class Throwing implements ProposalCallback, ReadCallback {
        @Override
        public void applied(Object result) {
            throw new IllegalStateException("applied");
        }

        @Override
        public void notProposed(Refusal reason, String leaderHint) {
            throw new IllegalStateException("not proposed");
        }

        @Override
        public void unknown() {
            throw new IllegalStateException("unknown");
        }

        @Override
        public void ready(long leaderWallMillis) {
            throw new IllegalStateException("ready");
        }

        @Override
        public void failed(Refusal reason, String leaderHint) {
            throw new IllegalStateException("failed");
        }
    }

    @Test
    void closingCompletesEveryPendingRequestExactlyOnce() {
        try (ReplicaFixture replica = three()) {
            replica.elect();
            replica.manual.run(() -> {
                replica.propose("logged");
                replica.group.read(replica.outcomes.read("asked"));
            });
            replica.manual.run(() -> {
                replica.propose("new");
                replica.group.read(replica.outcomes.read("r"));
                replica.group.close();
                replica.group.close();
                replica.propose("late");
                replica.group.read(replica.outcomes.read("s"));
            });
            assertThat(replica.outcomes.recorded())
                    .containsExactlyInAnyOrder(
                            "logged unknown",
                            "asked failed FAILED null",
                            "new not proposed FAILED null",
                            "r failed FAILED null",
                            "late not proposed FAILED null",
                            "s failed FAILED null");
            replica.acknowledge("n2");
            replica.manual.advance(Duration.ofSeconds(3));
            assertThat(replica.outcomes.recorded()).hasSize(6);
            assertThat(replica.failures).isEmpty();
            assertThat(replica.group.members().progress()).isEmpty();
        }
    }

    @Test
    void aCallbackMayProposeAgain() {
        try (ReplicaFixture replica = alone()) {
            replica.elect();
            List<Object> results = new ArrayList<>();
            replica.manual.run(() -> proposeAgain(replica, results, 50));
            replica.manual.runUntil(() -> results.size() == 50);
            assertThat(results).doesNotHaveDuplicates();
            replica.manual.run(() -> {
                proposeAgain(replica, results, 60);
                replica.group.close();
            });
            assertThat(results).hasSize(51).last().isEqualTo("FAILED");
        }
    }

    private static void proposeAgain(ReplicaFixture replica, List<Object> results, int until) {
        replica.group.propose(bytes("c" + results.size()), new ProposalCallback() {
            @Override
            public void applied(Object result) {
                results.add(result);
                if (results.size() < until) {
                    proposeAgain(replica, results, until);
                }
            }

            @Override
            public void notProposed(Refusal reason, String leaderHint) {
                results.add(reason.name());
            }

            @Override
            public void unknown() {
                results.add("unknown");
            }
        });
    }

    @Test
    void aRestartReplaysTheCommittedEntries() {
        try (ReplicaFixture replica = alone()) {
            replica.elect();
            for (int i = 0; i < 3000; i++) {
                replica.propose("c" + i);
            }
            replica.manual.runUntil(() -> replica.outcomes.recorded().size() == 3000);
        }
        try (ReplicaFixture replica = alone()) {
            replica.elect();
            replica.manual.runUntil(() -> replica.applied.size() == 3000);
            assertThat(replica.applied).first().isEqualTo("c0");
            assertThat(replica.applied).last().isEqualTo("c2999");
            assertThat(replica.outcomes.recorded()).isEmpty();
            replica.manual.run(() -> replica.propose("d"));
            replica.manual.runUntil(() -> !replica.outcomes.recorded().isEmpty());
            assertThat(replica.group.status().term()).isEqualTo(2);
        }
    }

    @Test
    void entriesOfADeposedLeaderThatStillStandInTheLogAreNotApplied() {
        try (ReplicaFixture replica = three()) {
            replica.receive("n2", append(1, 0, 0, 0, command(1, 1, "a"), command(2, 1, "b"), command(3, 1, "old")));
            replica.manual.runUntil(
                    () -> replica.log.group(ReplicaFixture.GROUP).lastIndex() == 3);
        }
        try (ReplicaFixture replica = three()) {
            replica.files.shut();
            replica.receive("n3", append(2, 2, 1, 4, command(3, 2, "new"), command(4, 2, "c")));
            replica.manual.runUntil(() -> replica.applied.size() == 4);
            assertThat(replica.applied).containsExactly("a", "b", "new", "c");
            assertThat(replica.failures).isEmpty();
        }
    }

    @Test
    void entriesThatLeftTheMemoryAreAppliedFromTheLog() {
        try (ReplicaFixture replica = new ReplicaFixture(
                directory, config -> withSmallCache(config), options -> options, "n1", "n1", "n2", "n3")) {
            LogEntry[] entries = new LogEntry[500];
            for (int i = 0; i < entries.length; i++) {
                entries[i] = command(i + 1, 1, "c" + i);
            }
            replica.receive("n2", append(1, 0, 0, 0, entries));
            replica.manual.runUntil(
                    () -> replica.log.group(ReplicaFixture.GROUP).lastIndex() == 500);
            replica.receive("n2", append(1, 500, 1, 500));
            replica.manual.runUntil(() -> replica.applied.size() == 500);
            assertThat(replica.applied).doesNotHaveDuplicates().last().isEqualTo("c499");
            assertThat(replica.group.status().appliedIndex()).isEqualTo(500);
        }
    }

    @Test
    void aFailureOfTheStateMachineIsNotBlamedOnTheCoreIfTheEntryCameFromTheLog() {
        try (ReplicaFixture replica = new ReplicaFixture(
                directory, config -> withSmallCache(config), options -> options, "n1", "n1", "n2", "n3")) {
            replica.receive("n2", append(1, 0, 0, 0, command(1, 1, "a"), command(2, 1, "b"), command(3, 1, "c")));
            replica.manual.runUntil(() -> replica.hasSent("n2", AppendResponse.class)
                    && replica.lastSent("n2", AppendResponse.class).matchIndex() == 3);
            replica.onApply = () -> {
                throw new IllegalStateException("cannot apply");
            };
            replica.receive("n2", append(1, 3, 1, 3));
            replica.manual.runUntil(() -> replica.group.status().failed());
            assertThat(replica.failures).containsExactly("the replica failed: cannot apply");
        }
    }

    private static RaftConfig withSmallCache(RaftConfig config) {
        return new RaftConfig(
                config.self(),
                config.electionTimeoutNanos(),
                config.heartbeatIntervalNanos(),
                config.maxEntriesPerAppend(),
                config.maxBytesPerAppend(),
                config.maxInFlightAppends(),
                config.maxInFlightBytes(),
                config.maxUncommittedEntries(),
                config.maxUncommittedBytes(),
                1,
                config.preferredLeader());
    }

    @Test
    void aPreferredLeaderThatCameBackGetsTheLeadershipAfterAWhile() {
        try (ReplicaFixture replica =
                new ReplicaFixture(directory, config -> config, options -> options, "n2", "n1", "n2", "n3")) {
            replica.elect();
            replica.manual.run(() -> {
                replica.group.members().peerReachable("n2", false);
                replica.group.members().peerReachable("n2", true);
            });
            for (int i = 0; i < 14; i++) {
                replica.manual.advance(Duration.ofMillis(200));
                replica.acknowledge("n2");
                assertThat(replica.hasSent("n2", RaftMessage.TimeoutNow.class)).isFalse();
            }
            replica.manual.advance(Duration.ofMillis(200));
            replica.acknowledge("n2");
            replica.manual.advance(Duration.ofMillis(200));
            replica.acknowledge("n2");
            assertThat(replica.hasSent("n2", RaftMessage.TimeoutNow.class)).isTrue();
        }
    }

    /**
     * The placement driver transfers a new replica's leadership before that replica learns the new preferred leader.
     */
    @Test
    void aLeadershipThatThePreferredLeaderHasGivenUpIsNotHandedBack() {
        try (ReplicaFixture replica =
                new ReplicaFixture(directory, config -> config, options -> options, "n2", "n1", "n2", "n3")) {
            replica.manual.run(() -> replica.group.members().peerReachable("n2", true));
            replica.receive("n2", append(1, 0, 0, 0));
            replica.manual.advance(Duration.ofMillis(50));
            replica.elect();
            for (int i = 0; i < 20; i++) {
                replica.manual.advance(Duration.ofMillis(200));
                replica.acknowledge("n2");
            }
            assertThat(replica.hasSent("n2", RaftMessage.TimeoutNow.class)).isFalse();
            assertThat(replica.group.status().role()).isEqualTo(Role.LEADER);
        }
    }

    @Test
    void aPreferredLeaderThatComesAndGoesGetsNothing() {
        try (ReplicaFixture replica =
                new ReplicaFixture(directory, config -> config, options -> options, "n2", "n1", "n2", "n3")) {
            replica.elect();
            for (int i = 0; i < 20; i++) {
                replica.manual.run(() -> replica.group.members().peerReachable("n2", false));
                replica.manual.advance(Duration.ofMillis(100));
                replica.manual.run(() -> replica.group.members().peerReachable("n2", true));
                replica.manual.advance(Duration.ofMillis(400));
                replica.acknowledge("n2");
                replica.acknowledge("n3");
            }
            assertThat(replica.hasSent("n2", RaftMessage.TimeoutNow.class)).isFalse();
            assertThat(replica.group.status().role()).isEqualTo(Role.LEADER);
        }
    }

    /**
     * A node that is closing is still reachable, but must not be made the leader. Clients would soon have to wait for
     * another election.
     */
    @Test
    void aPreferredLeaderThatIsBeingClosedGetsNothing() {
        try (ReplicaFixture replica =
                new ReplicaFixture(directory, config -> config, options -> options, "n2", "n1", "n2", "n3")) {
            replica.elect();
            replica.manual.run(() -> {
                replica.group.members().peerReachable("n2", true);
                replica.group.leadership().leaves("n2");
            });
            for (int i = 0; i < 20; i++) {
                replica.manual.advance(Duration.ofMillis(200));
                replica.acknowledge("n2");
            }
            assertThat(replica.hasSent("n2", RaftMessage.TimeoutNow.class)).isFalse();
            assertThat(replica.group.status().role()).isEqualTo(Role.LEADER);
        }
    }

    @Test
    void aRequestedCampaignContinuesUntilThereIsALeader() {
        try (ReplicaFixture replica = three()) {
            replica.manual.run(replica.group.leadership()::campaign);
            assertThat(replica.hasSent("n2", RaftMessage.PreVoteRequest.class)).isTrue();
            replica.sent.clear();
            replica.manual.advance(Duration.ofMillis(150));
            assertThat(replica.hasSent("n2", RaftMessage.PreVoteRequest.class)).isTrue();
            replica.receive("n3", append(1, 0, 0, 0));
            replica.sent.clear();
            replica.manual.advance(Duration.ofMillis(500));
            assertThat(replica.hasSent("n2", RaftMessage.PreVoteRequest.class)).isFalse();
        }
    }

    private static ReplicaStatus status(Role role, long term, String leader, long index) {
        Configuration members = Configuration.of(List.of("n1", "n2", "n3"));
        return new ReplicaStatus(
                role, term, leader, index, index, index, false, members, 1, List.of(), 32 * index, false, false);
    }

    @Test
    void theStatusReflectsTheReplicasState() {
        try (ReplicaFixture replica = three()) {
            assertThat(replica.group.status()).isEqualTo(status(Role.FOLLOWER, 0, null, 0));
            replica.elect();
            assertThat(replica.group.status()).isEqualTo(status(Role.LEADER, 1, "n1", 1));
            assertThat(replica.group.members().progress()).hasSize(2);
            replica.receive("n2", append(9, 1, 1, 1));
            assertThat(replica.group.status().leader()).isEqualTo("n2");
            assertThat(replica.leaders).endsWith("n2 in 9");
        }
    }
}
