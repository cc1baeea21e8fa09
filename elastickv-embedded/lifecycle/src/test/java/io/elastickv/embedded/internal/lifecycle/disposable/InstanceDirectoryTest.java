package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.meeting.DirectoryMeetingPlace;
import io.elastickv.embedded.internal.node.base.NodeEnvironment;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.replicas.directory.DismissalMark;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InstanceDirectoryTest {

    private static final Member OTHER = new Member("b", "127.0.0.1", 2, "b".repeat(32));

    @TempDir
    Path root;

    private MeetingStore place;
    private Path left;
    private Member crashed;
    private ClusterLayout layout;

    @BeforeEach
    void leaveADirectoryBehind() throws IOException {
        place = new DirectoryMeetingPlace(root.resolve("meeting"));
        left = choose(place);
        try (NodeDirectory directory = NodeDirectory.open(Environment.SYSTEM, left, "a")) {
            crashed = new Member("a", "127.0.0.1", 1, directory.nodeId());
        }
        layout = new ClusterLayout(List.of(OTHER), 1, 3).with(new ClusterLayout.Roster(5, List.of(crashed, OTHER)));
        Files.writeString(left.resolve("layout"), layout.toText());
        RecordStore.standalone(Environment.SYSTEM, place).update(record -> {
            record.start(layout.clusterIdText());
            record.instances.put(crashed.nodeId(), new Instance(crashed.nodeId(), "a", crashed.address(), true, true));
        });
    }

    private Path choose(MeetingStore through) {
        return InstanceDirectory.choose(
                new NodeEnvironment() {
                    @Override
                    public Path temporaryDirectory() {
                        return root;
                    }
                },
                null,
                null,
                through);
    }

    @Test
    void anOldDirectoryOfAnotherClusterIsKept() throws IOException {
        Files.setLastModifiedTime(left, FileTime.fromMillis(0));

        assertThat(choose(new DirectoryMeetingPlace(root.resolve("other")))).isNotEqualTo(left);
        assertThat(left.resolve("layout")).exists();
    }

    @Test
    void aDirectoryThatListsItselfAsDismissedIsDeletedAlthoughTheRecordCountsNoLoss() throws IOException {
        NodeDirectory.arbitratePairs(left);
        RecordStore.standalone(Environment.SYSTEM, place).update(record -> record.instances.clear());
        markAsDismissed(OTHER);
        choose(place);
        assertThat(left).exists();

        markAsDismissed(crashed);
        assertThat(choose(place)).isNotEqualTo(left);
        assertThat(left).doesNotExist();
    }

    @Test
    void aDismissedDirectoryIsDeletedAlthoughTheRecordListsIt() throws IOException {
        NodeDirectory.arbitratePairs(left);
        assertThat(choose(place)).isEqualTo(left);

        markAsDismissed(crashed);
        assertThat(choose(place)).isNotEqualTo(left);
        assertThat(left).doesNotExist();
    }

    private void markAsDismissed(Member member) throws IOException {
        try (NodeDirectory directory = NodeDirectory.open(Environment.SYSTEM, left, "a")) {
            DismissalMark.write(directory, List.of(ReplicaKey.directoryOf(member.nodeId())));
        }
    }

    @Test
    void aDirectoryWhoseClusterHasEndedIsDeleted() throws IOException {
        RecordStore.standalone(Environment.SYSTEM, place).update(record -> record.stop(true));

        assertThat(choose(place)).isNotEqualTo(left);
        assertThat(left).doesNotExist();
    }

    @Test
    void theDirectoryOfANodeWithoutAClusterIsDeletedOnceThatNodeHasEnded() throws IOException {
        Path joining = choose(null);
        try (NodeDirectory running = NodeDirectory.open(Environment.SYSTEM, joining, "c")) {
            choose(null);
            assertThat(NodeDirectory.peek(joining).nodeId()).isEqualTo(running.nodeId());
        }

        choose(null);
        assertThat(joining).doesNotExist();
    }

    @Test
    void aDirectoryThatNoNodeHasOpenedIsDeletedOnlyWhenItIsOld() throws IOException {
        Path old = choose(null);
        Path starting = choose(null);
        Files.setLastModifiedTime(old, FileTime.fromMillis(0));

        InstanceDirectory.discardReplaced(Environment.SYSTEM, left, layout);
        assertThat(old).doesNotExist();
        assertThat(starting).isEmptyDirectory();
    }

    @Test
    void aStartWaitsForTheMeetingPlaceAndResumesTheDirectory() {
        AtomicInteger calls = new AtomicInteger();
        MeetingStore late = Stubs.of(MeetingStore.class, (proxy, method, arguments) -> {
            if (calls.getAndIncrement() == 0) {
                throw new IOException("down");
            }
            return method.invoke(place, arguments);
        });

        assertThat(choose(late)).isEqualTo(left);
    }

    @Test
    void aStartFailsIfTheMeetingPlaceNeverAnswers() {
        Thread starter = Thread.currentThread();
        MeetingStore down = Stubs.of(MeetingStore.class, (proxy, method, arguments) -> {
            starter.interrupt(); // Ends the wait early.
            throw new IOException("down");
        });

        try {
            assertThatThrownBy(() -> choose(down)).hasMessageContaining("only the meeting place can tell");
        } finally {
            Thread.interrupted();
        }
        assertThat(left.resolve("layout")).exists();
    }

    @Test
    void onlyALaterMemberListOfTheSameClusterProvesThatADirectoryWasReplaced() {
        Path own = choose(null);
        Member self = new Member("c", "127.0.0.1", 3, "c".repeat(32));
        ClusterLayout.Roster without = new ClusterLayout.Roster(6, List.of(self));
        ClusterLayout earlier = new ClusterLayout(List.of(OTHER), 1, 3);
        ClusterLayout foreign = new ClusterLayout(List.of(OTHER, self), 1, 3).with(without);
        ClusterLayout including = layout.with(new ClusterLayout.Roster(6, List.of(crashed, self)));

        List.of(earlier, foreign, including)
                .forEach(known -> InstanceDirectory.discardReplaced(Environment.SYSTEM, own, known));
        assertThat(left.resolve("layout")).exists();

        InstanceDirectory.discardReplaced(Environment.SYSTEM, own, layout.with(without));
        assertThat(left).doesNotExist();
    }
}
