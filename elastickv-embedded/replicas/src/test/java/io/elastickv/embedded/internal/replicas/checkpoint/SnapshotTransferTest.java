package io.elastickv.embedded.internal.replicas.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.elastickv.embedded.internal.replicas.checkpoint.TransferFixture.End;
import io.elastickv.embedded.internal.replicas.checkpoint.TransferFixture.Node;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDamagedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests snapshot transfers between nodes, over simulated RPCs that the test can make fail. */
class SnapshotTransferTest {

    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.elastickv.embedded.internal.replicas");
    private static final long SECOND = 1_000_000_000L;

    private final TransferFixture fixture = new TransferFixture();

    @BeforeEach
    void silence() {
        LOGGER.setLevel(Level.OFF);
    }

    @AfterEach
    void close() {
        LOGGER.setLevel(null);
        fixture.close();
    }

    private static void assertSame(Node one, Node other, int keys) {
        for (int i = 0; i < keys; i++) {
            assertThat(other.get("key-" + i))
                    .as("key-%d", i)
                    .isEqualTo(one.get("key-" + i))
                    .isNotEmpty();
        }
    }

    @Test
    void aSnapshotArrivesCompletelyAndBecomesALocalCheckpoint() {
        Node leader = fixture.node("leader");
        Node follower = fixture.node("follower");
        leader.fill(300, 1);
        leader.checkpoint();
        End end = new End();
        follower.checkpoints.fetch("leader", 10, end);
        fixture.run(SECOND);
        assertThat(end.failure).isNull();
        assertThat(end.incoming.snapshot().index()).isEqualTo(300);
        assertThat(end.incoming.configuration()).isEqualTo(TransferFixture.MEMBERS);
        assertThat(follower.machine.appliedIndex()).as("not installed yet").isZero();
        assertThat(follower.directory.manifests()).hasSize(1);
        fixture.install(end);
        end.incoming.close();
        fixture.run(SECOND);
        assertThat(follower.machine.appliedIndex()).isEqualTo(300);
        assertSame(leader, follower, 300);
        assertThat(follower.metrics().snapshotsInstalled()).isEqualTo(1);
        assertThat(leader.metrics().snapshotsServed()).isEqualTo(1);
        assertThat(leader.metrics().snapshotBytesServed()).isGreaterThan(3_000_000);
    }

    @Test
    void aSourceWithoutARecentCheckpointRequestsANewOne() {
        Node leader = fixture.node("leader");
        Node follower = fixture.node("follower");
        leader.fill(10, 1);
        leader.checkpoint();
        leader.put("key-10", new byte[] {1});
        End end = new End();
        follower.checkpoints.fetch("leader", 11, end);
        fixture.run(SECOND);
        assertThat(leader.wanted).isNotEmpty().containsOnly(TransferFixture.GROUP);
        assertThat(end.incoming).isNull();
        leader.checkpoint();
        fixture.run(SECOND);
        assertThat(end.incoming.snapshot().index()).isEqualTo(11);
        end.incoming.close();
    }

    @Test
    void aTransferResumesAfterALostConnection() {
        Node leader = fixture.node("leader");
        Node follower = fixture.node("follower");
        leader.fill(500, 2);
        leader.checkpoint();
        int[] reads = {0};
        fixture.onRead = () -> {
            if (++reads[0] % 7 == 0) {
                fixture.unreachable.add("leader");
            }
        };
        End end = new End();
        follower.checkpoints.fetch("leader", 1, end);
        for (int i = 0; i < 100 && end.incoming == null; i++) {
            fixture.run(SECOND);
            fixture.unreachable.clear();
        }
        assertThat(end.failure).isNull();
        fixture.install(end);
        assertSame(leader, follower, 500);
        assertThat(leader.metrics().snapshotsServed())
                .as("it went on with the same")
                .isEqualTo(1);
        assertThat(leader.metrics().snapshotBytesServed())
                .as("hardly anything was sent twice")
                .isLessThan(2 * leader.directory.manifests().get(0).totalBytes());
    }

    @Test
    void aTransferSwitchesToTheNewLeaderWhenTheOldLeaderStopsAnswering() {
        Node old = fixture.node("old");
        Node next = fixture.node("next");
        Node follower = fixture.node("follower");
        old.fill(300, 3);
        old.checkpoint();
        next.fill(300, 3);
        next.checkpoint();
        End first = new End();
        End second = new End();
        follower.checkpoints.fetch("old", 1, first);
        int[] reads = {0};
        fixture.onRead = () -> {
            if (++reads[0] == 5) {
                follower.checkpoints.fetch("next", 2, second);
            }
            if (reads[0] == 9) {
                fixture.unreachable.add("old");
            }
        };
        fixture.run(5 * SECOND);
        assertThat(first.failure).hasMessageContaining("another leader");
        assertThat(second.failure).isNull();
        fixture.install(second);
        assertSame(next, follower, 300);
        assertThat(next.metrics().snapshotBytesServed()).isPositive();
        assertThat(old.metrics().snapshotBytesServed()).isPositive();
    }

    @Test
    void aSnapshotThatIsTooOldForTheNewLeaderIsAbandoned() {
        Node old = fixture.node("old");
        Node next = fixture.node("next");
        Node follower = fixture.node("follower");
        old.fill(100, 3);
        old.checkpoint();
        next.fill(100, 3);
        next.put("key-100", new byte[] {1});
        next.checkpoint();
        End first = new End();
        End second = new End();
        follower.checkpoints.fetch("old", 1, first);
        int[] reads = {0};
        fixture.onRead = () -> {
            if (++reads[0] == 2) {
                follower.checkpoints.fetch("next", 101, second);
            }
        };
        fixture.run(5 * SECOND);
        assertThat(first.failure).isNotNull();
        assertThat(second.incoming.snapshot().index()).isEqualTo(101);
        second.incoming.close();
    }

    @Test
    void aTransferFromAnUnreachableSourceFailsAndLeavesNoFiles() {
        Node leader = fixture.node("leader");
        Node follower = fixture.node("follower");
        leader.fill(300, 4);
        leader.checkpoint();
        int[] reads = {0};
        fixture.onRead = () -> {
            if (++reads[0] == 5) {
                fixture.unreachable.add("leader");
            }
        };
        End end = new End();
        follower.checkpoints.fetch("leader", 1, end);
        fixture.run(60 * SECOND);
        assertThat(end.incoming).isNull();
        assertThat(end.failure).hasMessageContaining("leader");
        assertThat(follower.files.files()).isEmpty();
        assertThat(follower.directory.manifests()).isEmpty();
    }

    @Test
    void aFullDiskFailsTheTransferAndLeavesNoFiles() {
        Node leader = fixture.node("leader");
        Node follower = fixture.node("follower");
        leader.fill(300, 5);
        leader.checkpoint();
        follower.files.freeBytes(1_000_000);
        End end = new End();
        follower.checkpoints.fetch("leader", 1, end);
        fixture.run(60 * SECOND);
        assertThat(end.failure).isInstanceOf(IOException.class);
        assertThat(follower.files.files()).isEmpty();
        assertThat(follower.machine.appliedIndex()).isZero();
        follower.files.freeBytes(Long.MAX_VALUE);
        End again = new End();
        follower.checkpoints.fetch("leader", 1, again);
        fixture.run(60 * SECOND);
        assertThat(again.failure).isNull();
        again.incoming.close();
    }

    @Test
    void theCheckpointAndItsLogAreRetainedUntilTheReaderHadTimeToCatchUp() {
        Node leader = fixture.node("leader");
        Node follower = fixture.node("follower");
        leader.fill(100, 6);
        leader.checkpoint();
        End end = new End();
        assertThat(leader.checkpoints.pinnedIndex()).isEqualTo(Long.MAX_VALUE);
        int[] reads = {0};
        fixture.onRead = () -> {
            if (++reads[0] == 2) {
                for (int i = 0; i < 3; i++) {
                    leader.put("other", new byte[] {1});
                    leader.checkpoint();
                }
                assertThat(leader.checkpoints.pinnedIndex()).isEqualTo(100);
            }
        };
        follower.checkpoints.fetch("leader", 1, end);
        fixture.run(SECOND);
        assertThat(end.incoming.snapshot().index()).isEqualTo(100);
        end.incoming.close();
        assertThat(leader.checkpoints.pinnedIndex()).isEqualTo(100);
        fixture.nanos += 60 * SECOND;
        leader.server.expireLeases();
        assertThat(leader.checkpoints.pinnedIndex()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aReaderThatVanishesLosesItsLease() {
        Node leader = fixture.node("leader");
        Node follower = fixture.node("follower");
        leader.fill(300, 7);
        leader.checkpoint();
        End end = new End();
        follower.checkpoints.fetch("leader", 1, end);
        int[] reads = {0};
        fixture.onRead = () -> {
            if (++reads[0] == 3) {
                follower.checkpoints.cancelFetch();
            }
        };
        fixture.run(SECOND);
        assertThat(end.failure).isNotNull();
        assertThat(leader.checkpoints.pinnedIndex()).isEqualTo(300);
        fixture.nanos += 31 * SECOND;
        leader.server.expireLeases();
        assertThat(leader.checkpoints.pinnedIndex()).isEqualTo(Long.MAX_VALUE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCheckpointThatIsReplacedDuringATransferIsDeletedWhenTheTransferEnds(boolean fails) {
        fixture.retained = 1;
        Node leader = fixture.node("leader");
        Node follower = fixture.node("follower");
        leader.fill(300, 8);
        leader.checkpoint();
        fixture.atRead(2, () -> {
            leader.fill(300, 9);
            leader.checkpoint();
            if (fails) {
                follower.files.freeBytes(0);
            }
        });
        End end = new End();
        follower.checkpoints.fetch("leader", 1, end);
        fixture.run(SECOND);
        if (fails) {
            assertThat(end.failure).isInstanceOf(IOException.class);
        } else {
            assertThat(end.incoming.snapshot().index()).isEqualTo(300);
            end.incoming.close();
        }

        assertHasOnlyOneCheckpoint(leader);
    }

    @Test
    void aWriteThatASnapshotOvertakesLeavesNoFiles() throws IOException {
        Node leader = fixture.node("leader");
        Node follower = fixture.node("follower");
        leader.fill(300, 11);
        follower.fill(300, 11);
        leader.checkpoint();
        End end = new End();
        try (var state = follower.machine.beginCheckpoint()) {
            follower.directory.write(state, 1, TransferFixture.MEMBERS.encode(), () -> {
                if (end.incoming == null) {
                    follower.checkpoints.fetch("leader", 1, end);
                    fixture.run(SECOND);
                }
            });
        }
        end.incoming.close();

        assertHasOnlyOneCheckpoint(follower);
    }

    @Test
    void aCheckpointThatASnapshotReplacesDuringItsVerificationLeavesNoFiles() {
        Node leader = fixture.node("leader");
        Node follower = fixture.node("follower");
        follower.fill(300, 12);
        follower.checkpoint();
        var old = ShardCheckpoints.snapshot(follower.directory.manifests().getFirst());
        leader.fill(301, 12);
        leader.checkpoint();
        End end = new End();
        follower.checkpoints.fetch("leader", 301, end);
        fixture.run(SECOND);
        follower.files.beforeRead(() -> {
            follower.files.beforeRead(() -> {});
            fixture.install(end);
            end.incoming.close();
            fixture.run(SECOND);
        });

        follower.checkpoints.keepOnly(old);
        fixture.run(SECOND);

        assertHasOnlyOneCheckpoint(follower);
    }

    private static void assertHasOnlyOneCheckpoint(Node node) {
        assertThat(node.directory.manifests())
                .singleElement()
                .satisfies(newest -> assertThat(node.files.files())
                        .as("the manifest and its files")
                        .hasSize(1 + newest.files().size()));
    }

    @Test
    void aTransferObeysTheRateLimit() {
        Node leader = fixture.node("leader", 1_000_000);
        Node follower = fixture.node("follower");
        leader.fill(300, 8);
        leader.checkpoint();
        End end = new End();
        long start = fixture.nanos;
        follower.checkpoints.fetch("leader", 1, end);
        fixture.run(60 * SECOND);
        assertThat(end.incoming).isNotNull();
        assertThat((fixture.nanos - start) / 1e9)
                .as("seconds for 3 MB at 1 MB/s")
                .isBetween(2.0, 4.0);
        end.incoming.close();
    }

    @Test
    void aTransferFailsIfTheSourceIsUnknownOrWritesNoCheckpoint() {
        fixture.node("leader");
        Node follower = fixture.node("follower");
        for (String nobody : List.of("nobody", "leader")) {
            fixture.nodes.get("leader").wanted.clear();
            End end = new End();
            follower.checkpoints.fetch(nobody, 1, end);
            fixture.run(60 * SECOND);
            assertThat(end.failure).as(nobody).isNotNull();
        }
        assertThat(fixture.nodes.get("leader").wanted).isNotEmpty();
    }

    @Test
    void aCheckpointThatIsCorruptAtTheSourceIsNotOfferedAgain() {
        Node leader = fixture.node("leader");
        Node follower = fixture.node("follower");
        leader.fill(50, 9);
        leader.checkpoint();
        Path file = leader.files.files().stream()
                .filter(one -> one.toString().endsWith(".bucket"))
                .findFirst()
                .orElseThrow();
        byte[] content = leader.files.content(file);
        content[content.length / 2] ^= 1;
        leader.files.put(file, content);
        End end = new End();
        follower.checkpoints.fetch("leader", 1, end);
        fixture.run(60 * SECOND);
        assertThat(end.failure).isInstanceOf(CheckpointDamagedException.class);
        assertThat(leader.wanted).isNotEmpty();
        assertThat(leader.directory.manifests()).isEmpty();
        leader.checkpoint();
        End again = new End();
        follower.checkpoints.fetch("leader", 1, again);
        fixture.run(60 * SECOND);
        assertThat(again.failure).isNull();
        fixture.install(again);
        assertSame(leader, follower, 50);
    }

    @Test
    void aReplicaThatIsClosedStopsFetchingAndLeavesNoFiles() {
        Node leader = fixture.node("leader");
        Node follower = fixture.node("follower");
        leader.fill(300, 10);
        leader.checkpoint();
        int[] reads = {0};
        fixture.onRead = () -> {
            if (++reads[0] == 9) {
                follower.checkpoints.close();
            }
        };
        End end = new End();
        follower.checkpoints.fetch("leader", 1, end);
        fixture.run(60 * SECOND);
        assertThat(end.failure).hasMessageContaining("closing");
        assertThat(follower.files.files()).isEmpty();
    }
}
