package io.elastickv.embedded.internal.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.core.RaftConfigs;
import io.elastickv.embedded.internal.raft.core.model.LeaseTimes;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a leader reads the clock again when it checks its leader lease. The time that was read at the start of
 * the event-loop iteration may be outdated.
 */
class ReplicaLeaseTest {

    private static final Duration LEASE = Duration.ofMillis(500);

    @TempDir
    Path directory;

    private ReplicaFixture replica;
    /** The time for which the process has been paused since the event loop read the clock. */
    private long pausedNanos;

    @BeforeEach
    void aLeaderWithALease() {
        replica = new ReplicaFixture(
                directory,
                config -> RaftConfigs.withLeases(config, new LeaseTimes(LEASE.toNanos(), LEASE.toNanos())),
                options -> options,
                "n1",
                "n1",
                "n2",
                "n3");
        replica.manual.run(() -> replica.group.useLeases(() -> replica.manual.nanos() + pausedNanos));
        replica.elect();
        replica.manual.advance(Duration.ofMillis(200));
        AppendRequest heartbeat = replica.awaitSent("n2", AppendRequest.class);
        long last = replica.group.status().lastIndex();
        replica.receive(
                "n2",
                new AppendResponse(
                        heartbeat.term(), heartbeat.round(), true, last, last, 0, 0, 0, heartbeat.leaseRequest()));
        replica.sent.clear();
    }

    @AfterEach
    void close() {
        replica.close();
    }

    private void read() {
        replica.manual.run(() -> replica.group.read(replica.outcomes.read("it")));
    }

    @Test
    void aReadIsServedInTheSameIterationWithoutMessages() {
        read();
        assertThat(replica.outcomes.recorded()).containsExactly("it ready");
        assertThat(replica.sent).isEmpty();
    }

    @Test
    void aPauseWithinTheIterationForcesAReadIndexRound() {
        pausedNanos = LEASE.toNanos();
        read();
        assertThat(replica.outcomes.recorded()).isEmpty();
        assertThat(replica.sent).hasSize(2);
    }

    @Test
    void aPromiseStartsWhenTheRequestIsProcessed() {
        long term = replica.group.status().term() + 1;
        replica.receive("n3", asking(term, 1));
        replica.manual.runUntil(
                () -> replica.log.group(ReplicaFixture.GROUP).hardState().term() == term);
        pausedNanos = Duration.ofMillis(400).toNanos();
        replica.receive("n3", asking(term, 2));
        assertThat(replica.lastSent("n3", AppendResponse.class).grantedRequest())
                .isEqualTo(2);

        pausedNanos = 0;
        replica.manual.run(() -> replica.group.peerReachable("n3", false));
        replica.manual.advance(Duration.ofMillis(890));
        replica.receive("n2", new VoteRequest(term + 1, 100, term, false));
        assertThat(replica.group.status().term()).isEqualTo(term);
        replica.manual.advance(Duration.ofMillis(10));
        replica.receive("n2", new VoteRequest(term + 1, 100, term, false));
        assertThat(replica.awaitSent("n2", VoteResponse.class).granted()).isTrue();
    }

    private AppendRequest asking(long term, long leaseRequest) {
        long last = replica.group.status().lastIndex();
        return new AppendRequest(term, last, 1, last, 0, List.of(), leaseRequest, LEASE.toNanos() / 1_000);
    }
}
