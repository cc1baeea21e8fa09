package io.elastickv.embedded.internal.replicas.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeConfigs;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.FailedGroups;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.NoNetwork;
import io.elastickv.embedded.internal.raft.ShippingGate;
import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.replicas.directory.HeldReplicas;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.directory.NodeStores;
import io.elastickv.embedded.internal.replicas.directory.ReplicaRecords;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.leader.ServiceGate;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.ChannelListener;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which replicas a node opens at startup, and how it handles concurrent splits, membership changes and failures.
 */
final class LocalReplicasTest {

    private static final String SELF = "a";
    private static final int PARENT = 0;
    private static final int CHILD = 5;
    private static final int BORDER = 8192;

    @TempDir
    private Path path;

    private final Map<Integer, ShardHost> hosts = new ConcurrentHashMap<>();
    private final ShardMembers members = new ShardMembers();
    private final List<String> reportedLeaders = new CopyOnWriteArrayList<>();
    private long nanos = -7;
    private int savesThatFit = Integer.MAX_VALUE;
    private NodeDirectory directory;
    private NodeLog log;
    private NodeThreads threads;
    private EventLoop loop;
    private SplitOffs splitOffs;
    private NodeCheckpoints checkpoints;
    private LocalReplicas replicas;
    private ClusterLayout layout;
    private Configuration alone;
    private List<ShardHost> recovered = List.of();

    @BeforeEach
    void open() {
        directory = NodeDirectory.open(Environment.SYSTEM, path, SELF);
        layout = new ClusterLayout(List.of(new Member(SELF, "127.0.0.1", 1, directory.nodeId())), 1, 1);
        alone = Configuration.of(
                List.of(MemberId.of(SELF, ReplicaKey.initial(directory.nodeId()).text())));
        NodeConfig config = NodeConfigs.of(SELF, path, StorageKind.HEAP, /* acceptMemoryLoss= */ true);
        log = NodeLog.open(NodeLogOptions.of(directory.wal(), SELF));
        threads = new NodeThreads(Environment.SYSTEM, SELF, () -> false);
        ClusterChannel channel = new ClusterChannel(
                ChannelConfig.builder("elastickv", SELF, config.network().address(), 1)
                        .build(),
                new NoOpListener());
        loop = new EventLoop("loop", log, config.wallMillis(), new NoNetwork());
        splitOffs = new SplitOffs(claims -> {});
        checkpoints =
                new NodeCheckpoints(config, log, channel, threads, hosts, new Peers(SELF, () -> 0), feature -> true);
        replicas = new LocalReplicas(
                new RunningReplicas(
                        SELF,
                        hosts,
                        members,
                        new Router(Environment.SYSTEM, SELF, channel.rpc(), 10, 1_000),
                        shard -> {},
                        host -> () -> {},
                        List::of,
                        () -> nanos),
                new Disk(),
                new NodeParts(
                        config,
                        NodeStores.open(config, directory.path(), feature -> true),
                        directory,
                        log,
                        channel,
                        group -> loop,
                        new NoOpListener() {
                            @Override
                            public void leaderChanged(int groupId, long term, @Nullable String leader) {
                                if (leader != null) {
                                    reportedLeaders.add(leader);
                                }
                            }
                        },
                        threads,
                        checkpoints,
                        new ServiceGate(),
                        ShippingGate.Policy.NONE,
                        /* leases= */ null),
                splitOffs,
                new LocalReplicas.Workers(Runnable::run, Runnable::run, Runnable::run),
                () -> nanos);
    }

    @AfterEach
    void close() {
        checkpoints.close();
        threads.close();
        loop.close();
        log.close();
        recovered.forEach(ShardHost::close);
        hosts.values().stream().filter(host -> !recovered.contains(host)).forEach(ShardHost::close);
        splitOffs.close();
        directory.close();
    }

    /**
     * Recovers a node in the middle of a split. The new (child) shard's replica already has its own log, but the parent
     * shard's replica has not applied the split yet.
     */
    private void hold() {
        HeldReplicas held = HeldReplicas.initial(layout, SELF, directory.nodeId())
                .with(
                        new SplitOrigin(CHILD, PARENT, 2, List.of(new SlotRange(BORDER, 16_383)), alone),
                        ReplicaKey.initial(directory.nodeId()));
        directory.saveReplicas(held);
        write(batch -> batch.add(CHILD, new HardState(3, null))
                .add(PARENT, new HardState(1, null))
                .add(PARENT, new LogEntry(1, 1, EntryKind.COMMAND, split())));
        recovered = replicas.recover(layout, true);
        assertThat(recovered).extracting(host -> host.group().groupId()).contains(PARENT, CHILD);
    }

    private void write(Consumer<LogBatch> records) {
        CompletableFuture<Boolean> written = new CompletableFuture<>();
        LogBatch batch = new LogBatch(new LogBatch.Completion() {
            @Override
            public void durable() {
                written.complete(true);
            }

            @Override
            public void failed(Throwable cause) {
                written.completeExceptionally(cause);
            }
        });
        records.accept(batch);
        log.submit(batch);
        written.join();
    }

    private ShardHost host(int shard) {
        return recovered.stream()
                .filter(host -> host.group().groupId() == shard)
                .findFirst()
                .orElseThrow();
    }

    /**
     * A node must never run two replicas of the same shard. Both would write to the same log, and neither would know
     * the other replica's votes and acknowledgements.
     */
    @Test
    void thereIsOneReplicaOfAShardThatIsSplitOffWhileTheNodeOpensTheOneItHas() {
        hold();
        loop.start();
        replicas.start(host(PARENT), group -> group.leadership().campaign());
        Awaitility.await("the split, and what follows from it")
                .until(() ->
                        host(PARENT).stateMachine().unsafeChildren().contains(CHILD) && !splitOffs.isWaiting(CHILD));
        assertThat(hosts).doesNotContainKey(CHILD);

        replicas.start(host(CHILD), group -> {});
        assertThat(hosts.get(CHILD)).isSameAs(host(CHILD));
    }

    /**
     * Tests a follower that applies a split before the split's entry has reached the disk log. A follower can receive
     * and apply an entry in one event-loop iteration, but passes entries to the disk log only at the end of the
     * iteration.
     */
    @Test
    void theLogHasASplitBeforeItIsToldThatTheSplitIsCommitted() {
        directory.saveReplicas(HeldReplicas.initial(layout, SELF, directory.nodeId()));
        byte[] other = CommandCodec.encode(Envelope.of(new Command.AdvanceTime(1)));
        write(batch -> batch.add(PARENT, new HardState(1, null))
                .add(PARENT, new LogEntry(1, 1, EntryKind.COMMAND, other))
                .add(PARENT, new LogEntry(2, 1, EntryKind.COMMAND, other)));
        recovered = replicas.recover(layout, true);
        ShardHost parent = host(PARENT);
        loop.start();
        replicas.start(
                parent,
                group -> group.receive(
                        "b@b",
                        new RaftMessage.AppendRequest(
                                2, 0, 0, 1, 0, List.of(new LogEntry(1, 2, EntryKind.COMMAND, split())))));
        Awaitility.await("the child").until(() -> hosts.containsKey(CHILD));
        write(batch -> {});
        assertThat(log.failure()).isNull();
        assertThat(log.group(PARENT).lastIndex()).isEqualTo(1);
        assertThat(log.group(PARENT).commitIndex()).isEqualTo(1);
    }

    private byte[] split() {
        return split(alone);
    }

    private static byte[] split(Configuration members) {
        OwnershipCommand.SplitShard split = new OwnershipCommand.SplitShard(1, 2, BORDER, CHILD, 2, members.encode());
        return CommandCodec.encode(Envelope.of(split));
    }

    /**
     * A child shard that is created by replaying the parent's log must be saved in the node's replica list. Once the
     * child has a checkpoint, the parent's log may be truncated, and a replay can no longer create the child.
     */
    @Test
    void aChildThatTheReplayCreatesIsSavedInTheReplicaList() {
        directory.saveReplicas(HeldReplicas.initial(layout, SELF, directory.nodeId()));
        write(batch -> batch.add(PARENT, new HardState(1, null))
                .add(PARENT, new LogEntry(1, 1, EntryKind.COMMAND, split()))
                .addCommit(PARENT, 1));
        recovered = replicas.recover(layout, true);
        assertThat(recovered).extracting(host -> host.group().groupId()).contains(CHILD);
        assertThat(Objects.requireNonNull(directory.replicas(layout)).key(CHILD))
                .isNotNull();
    }

    /**
     * Saving a new child shard in the node's replica list must be retried after a disk error. Without a retry, the
     * child would stay unrecorded until the next startup, and the parent shard's log could not be truncated until then.
     */
    @Test
    void savingAChildInTheReplicaListIsRetriedAfterADiskError() {
        directory.saveReplicas(HeldReplicas.initial(layout, SELF, directory.nodeId()));
        write(batch ->
                batch.add(PARENT, new HardState(1, null)).add(PARENT, new LogEntry(1, 1, EntryKind.COMMAND, split())));
        recovered = replicas.recover(layout, true);
        savesThatFit = 0;
        loop.start();
        replicas.start(host(PARENT), group -> group.leadership().campaign());
        Awaitility.await("the child").until(() -> hosts.containsKey(CHILD));
        replicas.checkChildren();
        assertThat(splitOffs.unsafe()).isEmpty();

        savesThatFit = 1;
        replicas.checkChildren();
        assertThat(Objects.requireNonNull(directory.replicas(layout)).key(CHILD))
                .isNotNull();
        assertThat(splitOffs.unsafe()).extracting(SplitOffs.Handed::shard).containsExactly(CHILD);
    }

    /**
     * A replica that is still being opened must be removed only after it has started. If the removal came first, the
     * replica would start anyway and would run without being registered.
     */
    @Test
    void aFormerMemberIsRemovedOnlyOnceItIsOpen() {
        hold();
        Configuration others = new Configuration(9, List.of("b@b"), List.of());
        members.learn(CHILD, others);
        replicas.removeFormerMembers();
        assertThat(replicas.key(CHILD)).isNotNull();

        replicas.start(host(CHILD), group -> {});
        replicas.removeFormerMembers();
        assertThat(replicas.key(CHILD)).isNull();
        assertThat(hosts).doesNotContainKey(CHILD);
    }

    /** The node crashed after a leader had the replica created, and before the leader's first message. */
    @Test
    void anEmptyReplicaThatWasAddedAfterTheSplitIsOpened() {
        SplitOrigin origin =
                new SplitOrigin(CHILD, 4, 2, List.of(new SlotRange(BORDER, 16_383)), Configuration.of(List.of("b@b")));
        directory.saveReplicas(HeldReplicas.initial(layout, SELF, directory.nodeId())
                .with(origin, ReplicaKey.added(directory.nodeId(), 4)));

        recovered = replicas.recover(layout, true);

        assertThat(recovered).extracting(ShardHost::groupId).contains(CHILD);
    }

    /** A leader requested the replica but failed before it could add the replica to the group. */
    @Test
    void aReplicaThatIsNeverAddedIsRemovedAndMayBeCreatedAgain() {
        directory.saveReplicas(HeldReplicas.initial(layout, SELF, directory.nodeId()));
        recovered = replicas.recover(layout, true);
        members.learn(CHILD, new Configuration(3, List.of("b@b"), List.of()));
        ReplicaKey key = ReplicaKey.added(directory.nodeId(), 4);
        SplitOrigin origin =
                new SplitOrigin(CHILD, 4, 2, List.of(new SlotRange(BORDER, 16_383)), Configuration.of(List.of("b@b")));
        loop.start();
        replicas.create(CHILD, key, origin);
        nanos += 9_999_999_999L;
        replicas.removeFormerMembers();
        assertThat(replicas.key(CHILD)).isEqualTo(key);

        nanos += 1;
        replicas.removeFormerMembers();
        assertThat(replicas.key(CHILD)).isNull();
        assertThat(hosts).doesNotContainKey(CHILD);
        Awaitility.await("its data is deleted")
                .ignoreException(IllegalArgumentException.class)
                .until(() -> replicas.create(CHILD, key, origin).equals(key));
    }

    @Test
    void aReplicaThatHasFailedIsOpenedAgainFromWhatItHasOnDisk() {
        directory.saveReplicas(HeldReplicas.initial(layout, SELF, directory.nodeId()));
        byte[] time = CommandCodec.encode(Envelope.of(new Command.AdvanceTime(77)));
        write(batch ->
                batch.add(PARENT, new HardState(1, null)).add(PARENT, new LogEntry(1, 1, EntryKind.COMMAND, time)));
        recovered = replicas.recover(layout, true);
        loop.start();
        ShardHost first = host(PARENT);
        replicas.start(first, group -> group.leadership().campaign());
        Awaitility.await().until(() -> first.stateMachine().logTimeMillis() == 77);
        loop.execute(() -> FailedGroups.fail(first.group()));
        Awaitility.await().until(() -> first.group().status().failed());
        assertThat(first.measureLoad(nanos).caughtUp()).isFalse();

        replicas.reopenFailed();
        nanos += 999_999_999L;
        replicas.reopenFailed();
        write(batch -> {});
        assertThat(hosts).containsEntry(PARENT, first);
        nanos += 1;
        replicas.reopenFailed();
        Awaitility.await("another one that leads").until(() -> {
            ShardHost now = hosts.get(PARENT);
            return now != first && now.group().status().role() == Role.LEADER;
        });
        // The replica becomes the leader before it has applied its log.
        Awaitility.await().until(() -> hosts.get(PARENT).stateMachine().logTimeMillis() == 77);
    }

    /** The group has a second member that never answers, so the reopened replica cannot rejoin on its own. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReopenedReplicaAcceptsDataLossOnlyIfItHadNotRejoined(boolean rejoined) {
        directory.saveReplicas(HeldReplicas.initial(layout, SELF, directory.nodeId()));
        Configuration two = new Configuration(2, List.of(alone.members().get(0), "b@b"), List.of());
        write(batch -> batch.add(PARENT, new HardState(1, null))
                .add(PARENT, new LogEntry(1, 1, EntryKind.CONFIGURATION, two.encode())));
        recovered = replicas.recover(layout, true);
        loop.start();
        ShardHost first = host(PARENT);
        byte[] time = CommandCodec.encode(Envelope.of(new Command.AdvanceTime(77)));
        List<LogEntry> entries = List.of(new LogEntry(2, 2, EntryKind.COMMAND, time));
        long commitIndex = rejoined ? 2 : 1;
        replicas.start(
                first, group -> group.receive("b@b", new RaftMessage.AppendRequest(2, 1, 1, commitIndex, 0, entries)));
        Awaitility.await().until(() -> first.group().status().appliedIndex() == commitIndex);
        loop.execute(() -> FailedGroups.fail(first.group()));
        Awaitility.await().until(() -> first.group().status().failed());

        replicas.reopenFailed();
        nanos += 1_000_000_000L;
        replicas.reopenFailed();
        Awaitility.await("another one").until(() -> hosts.get(PARENT) != first);

        assertThat(CompletableFuture.supplyAsync(hosts.get(PARENT).group()::acceptsLoss, loop)
                        .join())
                .isEqualTo(!rejoined);
    }

    /**
     * If the replica of a newly split shard fails before its first checkpoint, it must fetch its state from other
     * replicas. Rebuilding the state locally would need the parent shard's log, and would force the node to keep that
     * log until the next startup.
     */
    @Test
    void aReplicaThatFailsBeforeItsFirstCheckpointIsOpenedToGetTheStateOfOthers() {
        directory.saveReplicas(HeldReplicas.initial(layout, SELF, directory.nodeId()));
        Configuration two = Configuration.of(List.of(alone.members().get(0), "b@b"));
        write(batch -> batch.add(PARENT, new HardState(1, null))
                .add(PARENT, new LogEntry(1, 1, EntryKind.COMMAND, split(two))));
        recovered = replicas.recover(layout, true);
        loop.start();
        replicas.start(host(PARENT), group -> group.leadership().campaign());
        Awaitility.await("the child").until(() -> hosts.containsKey(CHILD));
        ShardHost first = hosts.get(CHILD);
        loop.execute(() -> FailedGroups.fail(first.group()));
        Awaitility.await().until(() -> first.group().status().failed());
        HardState promised = log.group(CHILD).hardState();

        replicas.reopenFailed();
        nanos += 1_000_000_000L;
        replicas.reopenFailed();
        Awaitility.await("another one").until(() -> hosts.get(CHILD) != first);
        ReplicaStatus now = hosts.get(CHILD).group().status();
        assertThat(now.failed()).isFalse();
        assertThat(now.stateLost()).as("it serves nothing and cannot lead").isTrue();
        assertThat(log.group(CHILD).hardState()).isEqualTo(promised);
        replicas.checkChildren();
        assertThat(host(PARENT).stateMachine().unsafeChildren())
                .as("until it has a state, the next start may still make it from the parent's log")
                .contains(CHILD);
    }

    /** The parent's log is the only source of the child's state. */
    @Test
    void aReplicaWithoutOthersThatFailsBeforeItsFirstCheckpointIsMadeAgainWithItsParent() {
        directory.saveReplicas(HeldReplicas.initial(layout, SELF, directory.nodeId()));
        byte[] time = CommandCodec.encode(Envelope.of(new Command.AdvanceTime(77)));
        write(batch -> batch.add(PARENT, new HardState(1, null))
                .add(PARENT, new LogEntry(1, 1, EntryKind.COMMAND, time))
                .add(PARENT, new LogEntry(2, 1, EntryKind.COMMAND, split())));
        recovered = replicas.recover(layout, true);
        loop.start();
        ShardHost parent = host(PARENT);
        replicas.start(parent, group -> group.leadership().campaign());
        Awaitility.await("the child").until(() -> hosts.containsKey(CHILD));
        ShardHost first = hosts.get(CHILD);
        loop.execute(() -> FailedGroups.fail(first.group()));
        Awaitility.await().until(() -> first.group().status().failed());

        replicas.reopenFailed();
        nanos += 1_000_000_000L;
        replicas.reopenFailed();
        Awaitility.await("another child that leads").until(() -> {
            ShardHost now = hosts.get(CHILD);
            return now != first && now.group().status().role() == Role.LEADER;
        });
        Awaitility.await("another parent that leads").until(() -> {
            ShardHost now = hosts.get(PARENT);
            return now != parent && now.group().status().role() == Role.LEADER;
        });
        assertThat(hosts.get(CHILD).group().status().stateLost()).isFalse();
        assertThat(hosts.get(CHILD).stateMachine().logTimeMillis()).isGreaterThanOrEqualTo(77);
        assertThat(hosts.get(PARENT).stateMachine().unsafeChildren()).containsExactly(CHILD);
    }

    /** A request that is refused before the replica serves makes the router forget the leader. */
    @Test
    void theLeaderIsReportedAgainWhenRequestsMayUseTheReplica() {
        directory.saveReplicas(HeldReplicas.initial(layout, SELF, directory.nodeId()));
        recovered = replicas.recover(layout, true);
        loop.start();
        replicas.start(host(PARENT), group -> group.leadership().campaign());
        Awaitility.await("the election").until(() -> reportedLeaders.contains(SELF));
        reportedLeaders.clear();

        members.learn(PARENT, alone);
        replicas.refresh(PARENT);

        Awaitility.await().untilAsserted(() -> assertThat(reportedLeaders).containsExactly(SELF));
    }

    /** The leader that requested the replica does not request it again. */
    @Test
    void aReplicaWhoseCreationAndRollbackFailedIsRemovedLater() throws IOException {
        directory.saveReplicas(HeldReplicas.initial(layout, SELF, directory.nodeId()));
        recovered = replicas.recover(layout, true);
        members.learn(CHILD, new Configuration(3, List.of("b@b"), List.of()));
        ReplicaKey key = ReplicaKey.added(directory.nodeId(), 4);
        Path inTheWay = directory.checkpoints(CHILD);
        Files.createDirectories(inTheWay.getParent());
        Files.createFile(inTheWay);
        savesThatFit = 1;
        SplitOrigin origin =
                new SplitOrigin(CHILD, 4, 2, List.of(new SlotRange(BORDER, 16_383)), Configuration.of(List.of("b@b")));
        assertThatThrownBy(() -> replicas.create(CHILD, key, origin)).isInstanceOf(UncheckedIOException.class);
        assertThat(replicas.key(CHILD)).isEqualTo(key);

        savesThatFit = 1;
        replicas.removeFormerMembers();
        assertThat(replicas.key(CHILD)).isNull();
    }

    /** A disk on which the replica list can be saved only {@code savesThatFit} more times. */
    private final class Disk implements ReplicaRecords {

        @Override
        public String nodeId() {
            return directory.nodeId();
        }

        @Override
        public Path path() {
            return directory.path();
        }

        @Override
        public @Nullable HeldReplicas replicas(ClusterLayout known) {
            return directory.replicas(known);
        }

        @Override
        public void saveReplicas(HeldReplicas held) {
            if (savesThatFit == 0) {
                throw new UncheckedIOException(new IOException("No space left on device"));
            }
            savesThatFit--;
            directory.saveReplicas(held);
        }
    }

    /** A listener that ignores all events. */
    static class NoOpListener implements ChannelListener, GroupListener {

        @Override
        public void groupMessage(String from, int groupId, ByteBuffer payload) {}

        @Override
        public void viewChanged(Set<String> joined, Set<String> left, Set<String> members) {}

        @Override
        public void peerReachable(String peer, boolean reachable) {}

        @Override
        public void leaderChanged(int groupId, long term, @Nullable String leader) {}

        @Override
        public void failed(int groupId, String reason, Throwable cause) {}
    }
}
