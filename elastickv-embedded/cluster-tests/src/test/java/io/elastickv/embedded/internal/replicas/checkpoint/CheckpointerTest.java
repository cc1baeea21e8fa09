package io.elastickv.embedded.internal.replicas.checkpoint;

import static io.elastickv.embedded.internal.node.SplitCluster.PATIENCE;
import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.base.CheckpointPolicy;
import io.elastickv.embedded.internal.node.base.DutyCycle;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the order and the throttling of checkpoints. The test creates a separate checkpointer for the Raft groups of a
 * real node. The node's built-in checkpointer has nothing to do.
 */
class CheckpointerTest {

    private static final long WORK_NANOS = 10_000_000;
    private static final int DUE_BYTES = 100_000;

    private final LocalCluster cluster =
            LocalCluster.builder().nodes(1).shards(2).requestTimeout(PATIENCE).startAndAwaitReady();
    private final BlockingQueue<Runnable> writes = new LinkedBlockingQueue<>();
    private final AtomicInteger earlyPolls = new AtomicInteger();
    private long now;
    private long slept;
    private final DutyCycle pace = new DutyCycle(() -> now, nanos -> slept += nanos);
    private List<ReplicaGroup> groups = List.of();
    private Checkpointer checkpointer;

    @BeforeEach
    void open() {
        EmbeddedNode node = nodes(cluster).get(0);
        groups = List.of(group(node, 0), group(node, 1));
        // A group that has applied no entries has no state to write.
        Awaitility.await()
                .atMost(PATIENCE)
                .until(() -> groups.stream().allMatch(group -> group.status().appliedIndex() > 0));
        checkpointer = checkpointer(CheckpointPolicy.DEFAULT);
    }

    private Checkpointer checkpointer(CheckpointPolicy policy) {
        return new Checkpointer(
                Objects.requireNonNull(nodes(cluster).get(0).storage()).log(),
                () -> groups,
                policy,
                pace,
                writes::add,
                earlyPolls::incrementAndGet,
                System::nanoTime);
    }

    @AfterEach
    void close() {
        checkpointer.close();
        cluster.close();
    }

    private static ReplicaGroup group(EmbeddedNode node, int shard) {
        return Objects.requireNonNull(node.hosts().get(shard)).group();
    }

    /**
     * Returns how long the checkpointer currently pauses after a piece of work, as a multiple of the duration of that
     * work.
     */
    private long pauses() {
        slept = 0;
        Runnable step = pace.begin();
        now += WORK_NANOS;
        step.run();
        return slept / WORK_NANOS;
    }

    private Runnable started() throws InterruptedException {
        Runnable write = writes.poll(20, TimeUnit.SECONDS);
        assertThat(write).as("a checkpoint is begun").isNotNull();
        return Objects.requireNonNull(write);
    }

    @Test
    void unhurriedCheckpointsAreThrottledEvenIfSeveralAreQueued() throws InterruptedException {
        checkpointer.requestUnhurried(0);
        checkpointer.requestUnhurried(1);
        checkpointer.poll();
        Runnable first = started();
        assertThat(pauses()).isEqualTo(3);
        checkpointer.poll();
        assertThat(pauses()).as("while another one waits for its turn").isEqualTo(3);
        assertThat(writes).as("one at a time").isEmpty();
        first.run();
        Awaitility.await().atMost(PATIENCE).until(() -> checkpointer.isPending(0) != checkpointer.isPending(1));
        checkpointer.poll();
        started().run();
        Awaitility.await().atMost(PATIENCE).until(() -> !checkpointer.isPending(0) && !checkpointer.isPending(1));
    }

    @Test
    void aWaitingCallerEndsThePauses() throws InterruptedException {
        checkpointer.requestUnhurried(0);
        checkpointer.poll();
        Runnable write = started();
        assertThat(pauses()).isEqualTo(3);
        checkpointer.request(0);
        checkpointer.poll();
        assertThat(pauses()).as("of the one that is being written").isZero();
        write.run();
        Awaitility.await().atMost(PATIENCE).until(() -> !checkpointer.isPending(0));
        checkpointer.poll();
        assertThat(pauses()).as("of the next one").isEqualTo(3);
        assertThat(writes).as("it was not asked for twice").isEmpty();
    }

    @Test
    void onlyTheFirstWaitingCallerOfAGroupCausesAnEarlyPoll() {
        checkpointer.requestUnhurried(0);
        assertThat(earlyPolls).hasValue(0);
        checkpointer.request(0);
        assertThat(earlyPolls).hasValue(1);
        checkpointer.request(0);
        assertThat(earlyPolls).hasValue(1);
        checkpointer.request(1);
        assertThat(earlyPolls).hasValue(2);
    }

    @Test
    void anAwaitedCheckpointIsWrittenFirst() throws InterruptedException {
        checkpointer.requestUnhurried(0);
        checkpointer.requestUnhurried(1);
        checkpointer.request(1);
        checkpointer.poll();
        assertThat(pauses()).isZero();
        started().run();
        Awaitility.await().atMost(PATIENCE).until(() -> !checkpointer.isPending(1));
        assertThat(checkpointer.isPending(0)).isTrue();
    }

    @Test
    void aDueCheckpointWaitsUntilTheOtherReplicaIsFree() throws InterruptedException {
        RpcCallback answer = askForTheTurnOfADueCheckpoint();

        answer.success(ByteBuffer.allocate(0));
        checkpointer.poll();

        started().run();
    }

    @Test
    void anOverdueCheckpointDoesNotWaitForItsTurn() throws InterruptedException {
        askForTheTurnOfADueCheckpoint();

        growLogOfFirstShardTo(2 * DUE_BYTES);
        checkpointer.poll();

        started().run();
    }

    @Test
    void aRequestedCheckpointDoesNotWaitForItsTurn() throws InterruptedException {
        askForTheTurnOfADueCheckpoint();

        checkpointer.request(0);
        checkpointer.poll();

        started().run();
    }

    /**
     * Makes a checkpoint due, and returns the unanswered question for its turn. The turns belong to a node with another
     * name, so that the real node counts as the other replica.
     */
    private RpcCallback askForTheTurnOfADueCheckpoint() {
        List<RpcCallback> questions = new ArrayList<>();
        Rpc rpc = new Rpc() {
            @Override
            public void register(int method, RpcHandler handler) {}

            @Override
            public void call(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
                questions.add(callback);
            }

            @Override
            public boolean reaches(String peer) {
                return true;
            }
        };
        checkpointer = checkpointer(new CheckpointPolicy(DUE_BYTES, 1.0, CheckpointPolicy.DEFAULT_LOG_LIMIT_BYTES, 2));
        checkpointer.take(new CheckpointTurns("another node", rpc, () -> now, () -> {}));
        growLogOfFirstShardTo(DUE_BYTES);

        checkpointer.poll();

        assertThat(checkpointer.isPending(0)).as("a checkpoint without a turn").isFalse();
        assertThat(questions).hasSize(1);
        return questions.get(0);
    }

    private void growLogOfFirstShardTo(int bytes) {
        cluster.store(0).put(keyInFirstShard(), Bytes.copyOf(new byte[DUE_BYTES]));
        Awaitility.await().atMost(PATIENCE).until(() -> groups.get(0).status().bytesSinceCheckpoint() >= bytes);
    }

    private Bytes keyInFirstShard() {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> Bytes.utf8("key-" + i))
                .filter(candidate -> cluster.shardOf(candidate) == 0)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void anOnlyVoterReclaimsSpaceWithACheckpointThatSharesNoFiles() throws InterruptedException {
        ReplicaGroup group = groups.get(0);
        Bytes key = keyInFirstShard();
        // The deleted value is large enough that the policy under test reclaims its space. The value is too small to
        // trigger the node's built-in checkpointer.
        CheckpointPolicy policy = new CheckpointPolicy(1 << 20, 1.0, CheckpointPolicy.DEFAULT_LOG_LIMIT_BYTES, 2);
        SpaceReclaimer reclaimer = new SpaceReclaimer(
                Objects.requireNonNull(nodes(cluster).get(0).storage()).log(), policy, 0);
        cluster.store(0).put(key, Bytes.copyOf(new byte[100_000]));
        reclaimer.update(Map.of(0, group), 0);
        cluster.store(0).delete(key);

        // Write a first checkpoint, which is small because the value is gone. Reclaiming disk space will later truncate
        // the log. If a newer checkpoint is then damaged, recovery depends on this first one, so the test expects that
        // the two share no files.
        checkpointer.request(0);
        checkpointer.poll();
        started().run();
        Awaitility.await()
                .atMost(PATIENCE)
                .until(() -> !group.status().checkpoints().isEmpty());
        cluster.store(0).put(key, Bytes.utf8("small"));
        Awaitility.await()
                .atMost(PATIENCE)
                .until(() -> group.status().appliedIndex()
                        > group.status().checkpoints().get(0).index());

        reclaimer.update(Map.of(0, group), TimeUnit.SECONDS.toNanos(1));
        reclaimer.update(Map.of(0, group), TimeUnit.SECONDS.toNanos(7));
        assertThat(reclaimer.next(group)).isEqualTo(SpaceReclaimer.Step.INDEPENDENT_CHECKPOINT);
    }
}
