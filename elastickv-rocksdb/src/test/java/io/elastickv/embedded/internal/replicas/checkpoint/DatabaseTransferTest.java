package io.elastickv.embedded.internal.replicas.checkpoint;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.replicas.checkpoint.TransferFixture.End;
import io.elastickv.embedded.internal.replicas.checkpoint.TransferFixture.Node;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.storage.DiskStorage;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDamagedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests snapshots that consist of a database's files. */
@Tag("slow")
class DatabaseTransferTest {
    private static final int KEYS = 300;
    private static final int GROUP = TransferFixture.GROUP;

    private final TransferFixture fixture = new TransferFixture();
    private final List<DiskStorage> storages = new ArrayList<>();
    private Node leader;
    private Node receiver;

    @TempDir
    Path root;

    @BeforeEach
    void start() throws IOException {
        leader = filled("leader");
        receiver = onDisk("receiver", NodeFiles.system());
    }

    @AfterEach
    void close() {
        fixture.nodes.values().forEach(node -> node.checkpoints.close());
        fixture.close();
        storages.forEach(DiskStorage::close);
    }

    private Node onDisk(String name, NodeFiles files) throws IOException {
        DiskStorage storage = DiskStorage.provider().open(name, root.resolve(name + "-disk"), 64 << 20);
        storages.add(storage);
        var machine = new ShardStateMachine(
                GROUP, 1, SlotRanges.of(0, 16383), storage.newStore(0, 16383), SessionLimits.FIRST);
        return fixture.node(
                name, 1L << 40, machine, Optional.of(CheckpointDirectory.open(files, root.resolve(name), GROUP)));
    }

    private Node filled(String name) throws IOException {
        Node node = onDisk(name, NodeFiles.system());
        node.fill(KEYS, 1);
        node.checkpoint();
        return node;
    }

    private End fetch() {
        End end = new End();
        receiver.checkpoints.fetch("leader", 1, end);
        return finish(end);
    }

    private End finish(End end) {
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofMinutes(1))
                .until(() -> {
                    fixture.run(200_000_000L);
                    return end.incoming != null || end.failure != null;
                });
        return end;
    }

    private void assertInstalls(End end, boolean asFiles) {
        assertThat(end.failure).isNull();
        assertThat(receiver.directory.manifests().get(0).hasDatabase()).isEqualTo(asFiles);
        fixture.install(end);
        for (int i = 0; i < KEYS; i++) {
            assertThat(receiver.get("key-" + i)).isEqualTo(leader.get("key-" + i));
        }
    }

    private List<Path> files(String node, String pattern) throws IOException {
        try (Stream<Path> all = Files.walk(root.resolve(node))) {
            return all.filter(file -> file.getFileName().toString().matches(pattern))
                    .toList();
        }
    }

    private void corrupt(String node, String pattern) throws IOException {
        Path file = files(node, pattern).get(0);
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
    }

    @Test
    void theReceivedDatabaseAcceptsWritesAndCanBeSentOn() throws IOException {
        assertInstalls(fetch(), true);
        assertThat(receiver.metrics().snapshotBytesInstalled()).isGreaterThan(3_000_000);
        receiver.index = leader.index;
        receiver.fill(10, 2);
        receiver.checkpoint();
        leader.fill(10, 2);
        leader.sender = Optional.of(receiver.member());
        receiver = onDisk("third", NodeFiles.system());
        assertInstalls(fetch(), true);
    }

    @Test
    void slotsThatWereSplitOffDoNotReturn() {
        leader.machine.onSplit((parent, split, child) -> child.close());
        var split = new OwnershipCommand.SplitShard(1, 2, 8192, GROUP + 1, 2, TransferFixture.MEMBERS.encode());
        leader.machine.apply(++leader.index, CommandCodec.encode(Envelope.of(split)));
        leader.machine.childIsSafe(GROUP + 1);
        leader.checkpoint();

        fixture.install(fetch());

        assertThat(receiver.directory.manifests().get(0).hasDatabase()).isTrue();
        assertThat(receiver.machine.size()).isEqualTo(leader.machine.size()).isLessThan(KEYS);
        ShardStore merged = receiver.machine.store().widen(16383);
        for (int i = 0; i < KEYS; i++) {
            byte[] key = ("key-" + i).getBytes(UTF_8);
            int slot = KeySlot.of(key);
            assertThat(merged.get(slot, key) != null).isEqualTo(slot < 8192);
        }
    }

    @Test
    void aReceiverInMemoryGetsEntries() {
        receiver = fixture.node("heap");
        assertInstalls(fetch(), false);
    }

    @Test
    void anEarlierClusterVersionGetsEntries() {
        fixture.direct = false;
        assertInstalls(fetch(), false);
    }

    @Test
    void filesWithMostlyDeadRowsAreNotSent() {
        leader.fill(2_000, 2);
        leader.checkpoint();
        for (int i = 0; i < 2_000; i++) {
            leader.put("key-" + i, new byte[1]);
        }
        leader.checkpoint();
        assertInstalls(fetch(), false);
    }

    @ParameterizedTest
    @ValueSource(strings = {".*sst", "MANIFEST.*", "CURRENT", ".*database"})
    void aCorruptFileNeverBecomesACheckpoint(String pattern) throws IOException {
        leader.sender = Optional.of(filled("follower").member());
        corrupt("follower", pattern);
        assertThat(fetch().failure).isInstanceOf(CheckpointDamagedException.class);
        assertThat(root.resolve("receiver")).isEmptyDirectory();
        assertInstalls(fetch(), false);
    }

    @Test
    void theLeaderReplacesAFollowerWhoseExportKeepsFailing() throws IOException {
        leader.sender = Optional.of(filled("follower").member());
        receiver = fixture.node("heap");
        for (Path file : files("follower", "CURRENT")) {
            Files.delete(file);
        }
        assertInstalls(fetch(), false);
    }

    @Test
    void theFilesOfASourceThatDiesAreReplaced() throws IOException {
        leader.sender = Optional.of(filled("follower").member());
        fixture.atRead(12, () -> fixture.unreachable.add("follower"));
        assertInstalls(fetch(), true);
        assertThat(files("receiver", "CURRENT")).hasSize(1);
    }

    @Test
    void aTransferResumesAfterItsCheckpointWasReplaced() throws IOException {
        fixture.atRead(12, () -> fixture.unreachable.add("leader"));
        End end = new End();
        receiver.checkpoints.fetch("leader", 1, end);
        fixture.run(1_000_000_000L);
        for (int i = 0; i < 3; i++) {
            leader.put("other", new byte[1]);
            leader.checkpoint();
        }
        fixture.unreachable.clear();
        assertInstalls(finish(end), true);
        assertThat(receiver.machine.appliedIndex()).isEqualTo(KEYS);
        assertThat(files("leader", "CURRENT")).hasSize(fixture.retained);
    }

    @Test
    void filesThatDoNotFitAreNotFetched() {
        receiver.physical = MemoryRoom.ofDisk(new MemoryRoom.Pool(1 << 20, 1 << 20));
        assertThat(fetch().failure).hasMessageContaining("does not fit");
        assertThat(leader.metrics().snapshotBytesServed()).isZero();
    }

    @Test
    void aDiskThatFillsUpKeepsNoFiles() throws IOException {
        receiver =
                onDisk("full", failing((method, path) -> method.equals("openForWriting") && path.endsWith("CURRENT")));
        assertThat(fetch().failure).isInstanceOf(IOException.class);
        assertThat(root.resolve("full")).isEmptyDirectory();
    }

    private static NodeFiles failing(BiPredicate<String, Path> fails) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (arguments != null && fails.test(method.getName(), (Path) arguments[0])) {
                throw new IOException("No space left on device");
            }
            return method.invoke(NodeFiles.system(), arguments);
        };
        return (NodeFiles)
                Proxy.newProxyInstance(NodeFiles.class.getClassLoader(), new Class<?>[] {NodeFiles.class}, handler);
    }

    @Test
    void aCrashAtAnyStepLeavesTheWholeSnapshotOrNothing() throws IOException {
        AtomicInteger stepsLeft = new AtomicInteger();
        NodeFiles crashing = failing((method, path) -> stepsLeft.decrementAndGet() < 0);
        for (int steps = 0; steps < 100; steps++) {
            stepsLeft.set(Integer.MAX_VALUE);
            receiver = onDisk("receiver" + steps, crashing);
            stepsLeft.set(steps);
            End end = fetch();
            Path directory = root.resolve(receiver.name);
            CheckpointDirectory restarted = CheckpointDirectory.open(NodeFiles.system(), directory, GROUP);
            assertThat(restarted.damaged()).isEmpty();
            if (restarted.manifests().isEmpty()) {
                assertThat(directory).isEmptyDirectory();
            } else {
                receiver.machine.verify(restarted, restarted.manifests().get(0));
            }
            if (end.failure == null) {
                return;
            }
        }
        throw new AssertionError("the transfer never succeeded");
    }
}
