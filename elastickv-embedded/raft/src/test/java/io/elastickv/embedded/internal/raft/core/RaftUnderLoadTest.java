package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.core.ScriptedCluster.Mail;
import io.elastickv.embedded.internal.raft.core.model.Proposal;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.SnapshotRequired;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.TimeoutNow;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests a leader under load. In one case, constant reads keep postponing the leader's heartbeats. In the other case,
 * large append requests are delayed.
 */
final class RaftUnderLoadTest {
    private static final String LARGE = "x".repeat(100_000);

    private final ScriptedCluster c = new ScriptedCluster(3);
    private long nextRead;

    @BeforeEach
    void elect() {
        c.elect("n1");
    }

    /**
     * Issues a read every 10 ms for the given time. Messages of the given type that are addressed to n3 are withheld
     * and returned. All other messages are delivered.
     */
    private List<Mail> readFor(long millis, Class<? extends RaftMessage> withheldType) {
        List<Mail> withheld = new ArrayList<>();
        for (long passed = 0; passed < millis; passed += 10) {
            c.core("n1").read(nextRead++);
            c.drain("n1");
            c.pass(10);
            for (Mail mail : c.take("n1", "n3")) {
                if (withheldType.isInstance(mail.message())) {
                    withheld.add(mail);
                } else {
                    c.deliver(mail);
                }
            }
            c.deliver("n1", "n2");
            c.deliver("n2", "n1");
            c.deliver("n3", "n1");
        }
        return withheld;
    }

    private static List<AppendRequest> withEntries(List<Mail> mail) {
        return mail.stream()
                .map(each -> (AppendRequest) each.message())
                .filter(append -> !append.entries().isEmpty())
                .toList();
    }

    @Test
    void aLostSnapshotNoticeIsRepeatedDuringSteadyReads() {
        c.isolate("n3");
        c.propose("n1", "a", "b", "c");
        c.settle();
        c.compact("n1", 4);
        c.heal("n3");

        assertThat(readFor(500, SnapshotRequired.class)).hasSizeBetween(4, 7);
    }

    @Test
    void aLostRequestToTakeOverIsRepeatedDuringSteadyReads() {
        readFor(100, TimeoutNow.class);
        c.core("n1").transferLeadership("n3");

        assertThat(readFor(500, TimeoutNow.class)).hasSizeBetween(4, 7);
    }

    @Test
    void aTransferToAMemberWithAStalledDiskDoesNotBlockProposals() {
        c.holdWrites("n3");
        c.propose("n1", "a");
        readFor(1_200, TimeoutNow.class);

        c.core("n1").transferLeadership("n3");

        assertThat(c.propose("n1", "b")).isInstanceOf(Proposal.Accepted.class);
    }

    @Test
    void messagesThatOvertakeALargeAppendCauseNoRetransmission() {
        c.propose("n1", LARGE);
        List<Mail> delayed = c.take("n1", "n3");
        assertThat(withEntries(delayed)).hasSize(1);

        c.propose("n1", "small");
        c.core("n1").read(nextRead++);
        c.drain("n1");
        List<Mail> overtaking = c.take("n1", "n3");
        assertThat(overtaking).isNotEmpty();
        overtaking.forEach(c::deliver);
        c.deliver("n3", "n1");
        assertThat(withEntries(c.take("n1", "n3"))).isEmpty();

        delayed.forEach(c::deliver);
        c.deliver("n3", "n1");
        assertThat(withEntries(c.take("n1", "n3")))
                .singleElement()
                .satisfies(append -> assertThat(append.prevIndex()).isEqualTo(2));
    }

    @Test
    void aLostLargeAppendIsSentAgainDuringSteadyReads() {
        c.propose("n1", LARGE);
        assertThat(withEntries(c.take("n1", "n3"))).hasSize(1);

        readFor(300, TimeoutNow.class);

        assertThat(c.core("n3").lastIndex()).isEqualTo(2);
    }
}
