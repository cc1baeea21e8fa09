package io.elastickv.embedded.internal.backup;

import static io.elastickv.embedded.internal.raft.ReplicaFixture.append;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.backup.BackupProtocol.Fetched;
import io.elastickv.embedded.internal.backup.BackupProtocol.Refusal;
import io.elastickv.embedded.internal.backup.BackupProtocol.Request;
import io.elastickv.embedded.internal.backup.BackupProtocol.Standing;
import io.elastickv.embedded.internal.backup.file.EntryBlock;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.embedded.internal.raft.ReplicaFixture;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendRequest;
import io.elastickv.embedded.internal.storage.checkpoint.EntrySink;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a leader that serves an export. The test simulates both the other voters and the exporting node. */
@Timeout(60)
class ExportServerTest {

    private static final long EXPORT = 0xabcdef;
    private static final int SHARD = 3;
    private static final int LEASE_MILLIS = 500;
    private static final Path SPOOLS = Path.of("/data/export");

    @TempDir
    Path directory;

    private final FaultyFiles files = new FaultyFiles();
    private final ArrayDeque<Runnable> writerTasks = new ArrayDeque<>();
    private final Map<Integer, RpcHandler> handlers = new HashMap<>();
    private final List<TestCapture> captures = new ArrayList<>();
    private long usableBytes = Long.MAX_VALUE;
    private boolean busy;
    private boolean onDisk;
    private ReplicaFixture replica;
    private ExportServer server;

    @BeforeEach
    void lead() {
        replica = new ReplicaFixture(directory, "n1", "n2", "n3");
        server = new ExportServer(
                Environment.SYSTEM,
                shard -> shard == SHARD
                        ? new ExportableShard(
                                replica.group, () -> busy, this::capture, prefix -> Optional.empty(), Set::of, Set::of)
                        : null,
                new ShardExport.SpoolContext(files, SPOOLS, writerTasks::add, () -> usableBytes, 1000));
        server.register(handlers::put);
        replica.elect();
    }

    @AfterEach
    void close() {
        server.close();
        replica.close();
    }

    /** A capture of 2,000 entries, a quarter of which have expired. */
    private final class TestCapture implements CapturedState {
        private int next;
        private boolean closed;

        @Override
        public List<SlotRange> slots() {
            return List.of(new SlotRange(0, 16383));
        }

        @Override
        public long logTimeMillis() {
            return 1000;
        }

        @Override
        public boolean step(EntrySink sink) throws IOException {
            assertThat(closed).isFalse();
            for (int i = 0; i < 100; i++, next++) {
                byte[] key = ("key" + next).getBytes(UTF_8);
                byte[] value = new byte[1000];
                sink.putEntry(key, value, 7, next % 4 == 0 ? 1000 : next % 4 == 1 ? 1001 : 0);
            }
            return next < 2000;
        }

        @Override
        public boolean isOnDisk() {
            return onDisk;
        }

        @Override
        public void rewind() {
            next = 0;
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    private CapturedState capture() {
        if (busy) {
            throw new IllegalStateException("a capture is going on");
        }
        TestCapture capture = new TestCapture();
        captures.add(capture);
        return capture;
    }

    private static final class Answer implements Responder {
        private byte[] bytes;

        @Override
        public void reply(byte[]... parts) {
            ByteBuffer all = ByteBuffer.allocate(
                    java.util.Arrays.stream(parts).mapToInt(part -> part.length).sum());
            for (byte[] part : parts) {
                all.put(part);
            }
            if (bytes == null) {
                bytes = all.array();
            }
        }

        private String reason() {
            Refusal refusal = bytes == null ? null : BackupProtocol.refusal(ByteBuffer.wrap(bytes));
            return refusal == null ? null : refusal.reason();
        }

        private ByteBuffer granted() {
            assertThat(bytes).isNotNull();
            ByteBuffer answer = ByteBuffer.wrap(bytes);
            Refusal refusal = BackupProtocol.refusal(answer);
            assertThat(refusal).isNull();
            return answer;
        }
    }

    private Answer ask(int method, long argument) {
        Answer answer = new Answer();
        handlers.get(method)
                .handle("n9", ByteBuffer.wrap(BackupProtocol.encode(new Request(EXPORT, SHARD, argument))), answer);
        replica.manual.run();
        return answer;
    }

    private void write() {
        Runnable task;
        while ((task = writerTasks.poll()) != null) {
            task.run();
        }
    }

    private Fetched fetch(long first) {
        Answer answer = ask(RpcMethods.BACKUP_FETCH, first);
        write();
        return BackupProtocol.fetched(answer.granted());
    }

    private String fetchRefused() {
        Answer answer = ask(RpcMethods.BACKUP_FETCH, 0);
        write();
        return answer.reason();
    }

    /**
     * Performs the export step that determines the backup's contents: pauses the shard's writes and resumes them.
     * Resuming completes only after n2 has confirmed that n1 is still the leader.
     */
    private void cut() {
        ask(RpcMethods.BACKUP_FREEZE, LEASE_MILLIS).granted();
        Answer released = ask(RpcMethods.BACKUP_RELEASE, 0);
        assertThat(released.bytes).isNull();
        replica.awaitSent("n2", AppendRequest.class);
        replica.acknowledge("n2");
        replica.manual.runUntil(() -> released.bytes != null);
        released.granted();
    }

    @Test
    void aCutIsTakenWrittenAndFetched() {
        Standing standing = BackupProtocol.standing(
                ask(RpcMethods.BACKUP_FREEZE, LEASE_MILLIS).granted());
        assertThat(standing).isEqualTo(new Standing(1, 1, 1000, List.of(new SlotRange(0, 16383))));
        replica.manual.run(() -> replica.propose("a"));
        replica.manual.advance(Duration.ofMillis(100));
        assertThat(replica.group.status().lastIndex()).isEqualTo(1);

        Answer released = ask(RpcMethods.BACKUP_RELEASE, 0);
        assertThat(replica.group.status().lastIndex()).as("goes on at once").isEqualTo(2);
        assertThat(released.bytes).as("only after a round").isNull();
        replica.awaitSent("n2", AppendRequest.class);
        replica.acknowledge("n2");
        replica.manual.runUntil(() -> released.bytes != null);
        released.granted();

        Fetched early = BackupProtocol.fetched(fetchBeforeTheWriter());
        assertThat(early.complete()).isFalse();
        write();
        assertThat(captures.get(0).closed).isTrue();
        List<EntryBlock> blocks = new ArrayList<>();
        Fetched fetched = fetch(0);
        while (!fetched.blocks().isEmpty()) {
            blocks.addAll(fetched.blocks());
            fetched = fetch(blocks.size());
        }
        assertThat(fetched.complete()).isTrue();
        assertThat(fetched.totalBlocks()).isEqualTo(blocks.size());
        assertThat(fetched.totalEntries()).isEqualTo(1500);
        assertThat(blocks).hasSizeGreaterThan(4).allMatch(EntryBlock::isIntact);
        assertThat(blocks.stream().mapToInt(EntryBlock::entries).sum()).isEqualTo(1500);
        assertThat(fetch(2).blocks().get(0).crc()).isEqualTo(blocks.get(2).crc());

        ask(RpcMethods.BACKUP_END, 0);
        write();
        assertThat(files.files()).isEmpty();
        assertThat(server.inProgress()).isZero();
        assertThat(fetchRefused()).contains("unknown or has expired");
    }

    /**
     * Sends a request for backup data. The request arrives when the task that produces the data has completed only its
     * first step.
     */
    private ByteBuffer fetchBeforeTheWriter() {
        Answer answer = ask(RpcMethods.BACKUP_FETCH, 0);
        Runnable begin = writerTasks.poll();
        begin.run();
        Runnable fetch = writerTasks.poll();
        fetch.run();
        return answer.granted();
    }

    @Test
    void aSnapshotOnDiskIsReadOnDemandWithoutAFileAndWithoutDelayingCheckpoints() {
        onDisk = true;
        cut();
        fetch(BackupProtocol.NO_BLOCK);
        assertThat(captures.get(0).next).isZero();
        assertThat(server.isReserved(SHARD)).isFalse();

        Fetched first = fetch(0);
        assertThat(first.complete()).isFalse();
        assertThat(fetch(0)).as("a repeated request").isEqualTo(first);
        List<EntryBlock> blocks = fetchAll();
        assertThat(blocks.stream().mapToInt(EntryBlock::entries).sum()).isEqualTo(1500);
        assertThat(fetchAll()).as("a second pass").isEqualTo(blocks);
        assertThat(fetch(blocks.size() - 1).blocks()).containsExactly(blocks.get(blocks.size() - 1));
        assertThat(files.files()).isEmpty();

        ask(RpcMethods.BACKUP_END, 0);
        assertThat(captures.get(0).closed).isTrue();
    }

    private List<EntryBlock> fetchAll() {
        List<EntryBlock> blocks = new ArrayList<>();
        Fetched fetched;
        do {
            fetched = fetch(blocks.size());
            blocks.addAll(fetched.blocks());
        } while (!fetched.complete() || blocks.size() < fetched.totalBlocks());
        assertThat(fetched.totalEntries()).isEqualTo(1500);
        return blocks;
    }

    @Test
    void aSnapshotOnDiskIsGivenUpBeforeTheLogRunsOutOfSpace() {
        onDisk = true;
        cut();
        fetch(0);
        usableBytes = 999;

        assertThat(fetchRefused()).contains("the node's disk has less than");
        assertThat(captures.get(0).closed).isTrue();
    }

    @Test
    void aLeaderThatWasReplacedWithoutKnowingSpoilsTheCut() {
        ask(RpcMethods.BACKUP_FREEZE, LEASE_MILLIS).granted();
        Answer released = ask(RpcMethods.BACKUP_RELEASE, 0);
        assertThat(released.bytes).isNull();
        // Meanwhile, n2 has been the leader in a later term and has acknowledged writes.
        replica.receive("n2", append(5, 1, 1, 1));
        replica.manual.runUntil(() -> released.bytes != null);
        assertThat(released.reason()).contains("lost its leadership");
        write();
        assertThat(captures.get(0).closed).isTrue();
        assertThat(files.files()).isEmpty();
    }

    @Test
    void aLeadershipLostWhileStandingStillSpoilsTheCut() {
        ask(RpcMethods.BACKUP_FREEZE, LEASE_MILLIS).granted();
        replica.receive("n2", append(5, 1, 1, 1));
        assertThat(ask(RpcMethods.BACKUP_RELEASE, 0).reason()).contains("the freeze ended before");
        write();
        assertThat(captures.get(0).closed).isTrue();
    }

    @Test
    void aFrozenLeaderGoesOnByItselfWhenTheExporterIsGone() {
        ask(RpcMethods.BACKUP_FREEZE, LEASE_MILLIS).granted();
        replica.manual.run(() -> replica.propose("a"));
        replica.manual.advance(Duration.ofMillis(490));
        assertThat(replica.group.status().lastIndex()).isEqualTo(1);
        replica.manual.advance(Duration.ofMillis(50));
        assertThat(replica.group.status().lastIndex()).isEqualTo(2);
        write();
        assertThat(captures.get(0).closed).isTrue();
        assertThat(ask(RpcMethods.BACKUP_RELEASE, 0).reason()).contains("the freeze ended before");
        assertThat(fetchRefused()).contains("the freeze has timed out");

        server.expire(System.nanoTime() + 31_000_000_000L);
        assertThat(server.inProgress()).isZero();
    }

    @Test
    void nobodyIsMadeToWaitForLongerThanASecond() {
        ask(RpcMethods.BACKUP_FREEZE, 3_600_000).granted();
        replica.manual.run(() -> replica.propose("a"));
        replica.manual.advance(Duration.ofMillis(700));
        replica.acknowledge("n2");
        assertThat(replica.group.status().lastIndex()).isEqualTo(1);
        replica.manual.advance(Duration.ofMillis(350));
        assertThat(replica.group.status().lastIndex()).isEqualTo(2);
    }

    @Test
    void aSpoolThatNobodyFetchesIsDeleted() {
        cut();
        write();
        assertThat(files.files()).hasSize(1);
        server.expire(System.nanoTime() + 10_000_000_000L);
        assertThat(server.inProgress()).isEqualTo(1);
        server.expire(System.nanoTime() + 31_000_000_000L);
        replica.manual.run();
        write();
        assertThat(server.inProgress()).isZero();
        assertThat(files.files()).isEmpty();
    }

    @Test
    void aFullDiskIsSaidAndFreesAll() {
        cut();
        files.freeBytes(600_000);
        write();
        assertThat(fetchRefused()).contains("no space left on the device");
        assertThat(captures.get(0).closed).isTrue();
        assertThat(files.files()).isEmpty();
    }

    @Test
    void theLogKeepsItsSpace() {
        usableBytes = 999;
        cut();
        write();
        assertThat(fetchRefused()).contains("the node's disk has less than");
        assertThat(captures.get(0).closed).isTrue();
    }

    @Test
    void theStateIsClaimedFromTheFirstQuestionUntilItIsWritten() {
        assertThat(server.isReserved(SHARD)).isFalse();
        busy = true;
        ask(RpcMethods.BACKUP_PREPARE, 0);
        assertThat(server.isReserved(SHARD)).as("reserved, though it is busy").isTrue();
        assertThat(server.isReserved(SHARD + 1)).isFalse();
    }

    @Test
    void checkpointsHaveTheirTurnBetweenTwoExports() {
        busy = true;
        ask(RpcMethods.BACKUP_PREPARE, 0);
        busy = false;
        cut();
        write();
        ask(RpcMethods.BACKUP_END, 0);
        assertThat(server.isReserved(SHARD)).isFalse();
        await().pollInSameThread().until(() -> {
            ask(RpcMethods.BACKUP_PREPARE, 0);
            return server.isReserved(SHARD);
        });
    }

    @Test
    void aSecondExportGetsItsTurnWhenTheFirstEndsItsTurn() {
        ask(RpcMethods.BACKUP_PREPARE, BackupProtocol.AWAIT_TURN).granted();
        Answer second = new Answer();
        Request request = new Request(EXPORT + 1, SHARD, BackupProtocol.AWAIT_TURN);
        handlers.get(RpcMethods.BACKUP_PREPARE).handle("n8", ByteBuffer.wrap(BackupProtocol.encode(request)), second);
        replica.manual.run();
        assertThat(second.bytes).isNull();

        ask(RpcMethods.BACKUP_END, 0);
        replica.manual.run();
        second.granted();
    }

    @Test
    void theStateIsClaimedWhileItIsHeld() {
        cut();
        assertThat(server.isReserved(SHARD)).isTrue();
        write();
        assertThat(server.isReserved(SHARD)).isFalse();
    }

    @Test
    void aStateThatCannotBeHeldNowIsSaidAndNobodyWaits() {
        busy = true;
        assertThat(ask(RpcMethods.BACKUP_PREPARE, 0).reason()).isEqualTo("a checkpoint is being written");
        Answer answer = ask(RpcMethods.BACKUP_FREEZE, LEASE_MILLIS);
        assertThat(answer.reason()).contains("a capture is going on");
        replica.manual.run(() -> replica.propose("a"));
        assertThat(replica.group.status().lastIndex()).isEqualTo(2);
    }

    @Test
    void anEndThatOvertakesTheStandstillLeavesNothingBehind() {
        replica.manual.run(() -> replica.propose("a"));
        Answer answer = ask(RpcMethods.BACKUP_FREEZE, LEASE_MILLIS);
        assertThat(answer.bytes).isNull();
        ask(RpcMethods.BACKUP_END, 0);
        replica.manual.run(() -> replica.propose("b"));
        replica.acknowledge("n2");
        replica.manual.runUntil(() -> answer.bytes != null);
        assertThat(answer.reason()).contains("was ended");
        replica.manual.runUntil(() -> replica.group.status().lastIndex() == 3);
        assertThat(captures).isEmpty();
    }

    @Test
    void aFollowerAndAnUnknownShardAreRefused() {
        replica.receive("n2", append(5, 1, 1, 1));
        assertThat(ask(RpcMethods.BACKUP_PREPARE, 0).reason()).contains("is not the leader");
        assertThat(ask(RpcMethods.BACKUP_FREEZE, LEASE_MILLIS).reason()).contains("does not lead");
        Answer unknown = new Answer();
        handlers.get(RpcMethods.BACKUP_PREPARE)
                .handle("n9", ByteBuffer.wrap(BackupProtocol.encode(new Request(1, 99, 0))), unknown);
        assertThat(unknown.reason()).contains("has no replica");
    }

    @Test
    void leftoversOfAKilledProcessAreDeletedAndNothingElse() {
        files.put(SPOOLS.resolve("00ff-1.spool"), new byte[3]).put(SPOOLS.resolve("mine.txt"), new byte[3]);
        server.deleteLeftovers();
        assertThat(files.files()).containsExactly(SPOOLS.resolve("mine.txt"));
    }

    @Test
    void closingEndsAll() {
        cut();
        writerTasks.poll().run();
        assertThat(files.files()).hasSize(1);
        server.close();
        replica.manual.run();
        write();
        assertThat(files.files()).isEmpty();
        assertThat(captures.get(0).closed).isTrue();
        assertThat(ask(RpcMethods.BACKUP_FREEZE, LEASE_MILLIS).reason()).isNotNull();
    }
}
