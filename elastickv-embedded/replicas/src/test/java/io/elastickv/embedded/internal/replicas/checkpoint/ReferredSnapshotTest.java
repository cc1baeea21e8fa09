package io.elastickv.embedded.internal.replicas.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.replicas.checkpoint.TransferFixture.End;
import io.elastickv.embedded.internal.replicas.checkpoint.TransferFixture.Node;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDamagedException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests snapshots that a follower sends in the place of its leader. */
class ReferredSnapshotTest {
    private static final long SECOND = 1_000_000_000L;
    private static final int KEYS = 300;

    private final TransferFixture fixture = new TransferFixture();
    private final Node leader = fixture.node("leader");
    private final Node follower = fixture.node("follower", 50_000);
    private final Node receiver = fixture.node("receiver");

    @BeforeEach
    void fill() {
        for (Node node : List.of(leader, follower)) {
            node.fill(KEYS, 1);
            node.checkpoint();
        }
        leader.sender = Optional.of(follower.member());
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private End fetch(String from, long seconds) {
        End end = new End();
        receiver.checkpoints.fetch(from, leader.index, end);
        fixture.run(seconds * SECOND);
        return end;
    }

    private void assertInstalls(End end, boolean fromLeader) {
        assertThat(end.failure).isNull();
        fixture.install(end);
        assertThat(receiver.machine.appliedIndex()).isEqualTo(leader.index);
        assertThat(receiver.get("key-7")).isEqualTo(leader.get("key-7"));
        assertThat(leader.metrics().snapshotBytesServed() > 0).isEqualTo(fromLeader);
    }

    @Test
    void theLeaderOnlyKeepsItsLogAndSeesTheProgress() {
        leader.fill(1, 2);
        follower.fill(1, 2);
        End end = fetch("leader", 1);
        assertThat(follower.wanted).isNotEmpty();
        follower.checkpoint();
        Set<String> seen = new HashSet<>();
        while (end.incoming == null && end.failure == null) {
            assertThat(leader.checkpoints.pinnedIndex()).isEqualTo(leader.index);
            assertThat(seen.add(leader.checkpoints.readers().progressOf("reader", 0)))
                    .isTrue();
            fixture.run(15 * SECOND);
        }
        assertInstalls(end, false);
        assertThat(leader.wanted).isEmpty();
        assertThat(follower.checkpoints.pinnedIndex()).isEqualTo(Long.MAX_VALUE);
        assertThat(leader.checkpoints.readers().progressOf("reader", 0)).contains("loading");
        leader.checkpoints.follows("reader");
        assertThat(leader.checkpoints.pinnedIndex()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aNewLeaderKeepsItsLogUntilTheReceiverVanishes() {
        Node next = fixture.node("next");
        fetch("leader", 10);
        fetch("next", 15);
        assertThat(next.checkpoints.pinnedIndex()).isEqualTo(KEYS);
        receiver.checkpoints.cancelFetch();
        fixture.nanos += 31 * SECOND;
        assertThat(next.checkpoints.pinnedIndex()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aSenderThatBecomesTheLeaderKeepsItsLogWhileTheSnapshotLoads() {
        fetch("leader", 10);
        assertInstalls(fetch("follower", 100), false);
        assertThat(follower.checkpoints.pinnedIndex()).isEqualTo(KEYS);
        follower.checkpoints.follows("reader");
        assertThat(follower.checkpoints.pinnedIndex()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aLostLastReportIsRepeated() {
        Node fast = fixture.node("fast");
        fast.fill(KEYS, 1);
        fast.checkpoint();
        leader.sender = Optional.of(fast.member());
        fixture.atRead(1, () -> fixture.unreachable.add("leader"));
        assertInstalls(fetch("leader", 2), false);
        fixture.unreachable.clear();
        fixture.run(2 * SECOND);
        assertThat(leader.checkpoints.readers().progressOf("reader", 0)).contains("loading");
    }

    @Test
    void aShortInterruptionDoesNotInvolveTheLeader() {
        fixture.atRead(1, () -> fixture.unreachable.add("follower"));
        End end = fetch("leader", 0);
        fixture.unreachable.clear();
        fixture.run(100 * SECOND);
        assertInstalls(end, false);
    }

    @Test
    void theLeaderReplacesAFollowerThatDies() {
        fixture.atRead(6, () -> fixture.unreachable.add("follower"));
        assertInstalls(fetch("leader", 30), true);
        assertThat(follower.metrics().snapshotBytesServed()).isPositive();
    }

    @Test
    void theLeaderReplacesAFollowerThatStaysBehind() {
        leader.fill(1, 2);
        leader.checkpoint();
        assertInstalls(fetch("leader", 30), true);
        assertThat(follower.wanted).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"22, false", "24, true"})
    void aFollowerGetsMoreTimeForALargerCheckpoint(int writingSeconds, boolean fromLeader) {
        Node large = fixture.node("large");
        large.fill(KEYS + 2_700, 2);
        leader.fill(2_700, 2);
        leader.checkpoint();
        leader.sender = Optional.of(large.member());
        End end = fetch("leader", writingSeconds);
        large.checkpoint();
        fixture.run(SECOND);
        assertInstalls(end, fromLeader);
    }

    @Test
    void anotherReplicaOnTheChosenNodeSendsNothing() {
        leader.sender = Optional.of(MemberId.of("follower", "2"));
        assertInstalls(fetch("leader", 1), true);
        assertThat(follower.metrics().snapshotsServed()).isZero();
    }

    @Test
    void theLeaderReplacesAFollowerWithACorruptCheckpoint() {
        Path file = follower.files.files().stream()
                .filter(one -> one.toString().endsWith(".bucket"))
                .findFirst()
                .orElseThrow();
        follower.files.put(file, new byte[follower.files.content(file).length]);
        assertThat(fetch("leader", 300).failure).isInstanceOf(CheckpointDamagedException.class);
        assertInstalls(fetch("leader", 1), true);
    }

    @Test
    void theLeaderSendsUnderAnEarlierClusterVersion() {
        fixture.direct = false;
        assertInstalls(fetch("leader", 1), true);
    }
}
