package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryCodec;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.raft.ManualLoop;
import io.elastickv.embedded.internal.transport.RpcCallback;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs a router on virtual time, against two shards whose answers the test turns on and off. */
class OutageDetectorTest {
    private static final int SECOND_SHARD = KeySlot.COUNT / 2;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private record Timer(long nanos, Runnable task) {}

    private final ManualLoop manual = new ManualLoop(null);
    private final List<Timer> timers = new ArrayList<>();
    private final Set<Integer> silent = new HashSet<>();
    private boolean commits = true;
    private int sent;

    private final Router router = new Router(
            "self",
            new RpcStub(
                    (peer, method, payload, timeoutNanos, callback) -> answer(method, payload, callback),
                    (method, handler) -> {}),
            1_000,
            1 << 20,
            bound -> bound / 2,
            new VirtualScheduler());
    private final Requests plain = new Requests(router, false);
    private final Requests fast = plain.failingFast(true);

    @AfterEach
    void close() {
        manual.close();
    }

    @Test
    void shardsThatAnswerGetNoProbes() {
        open();
        advance(20_000);

        assertThat(sent).isZero();
    }

    @Test
    void callsOutlastTwoRoundsOfAnElection() {
        open();
        silent.add(0);
        CompletableFuture<?> call = read(fast, 0);
        advance(3_900);
        silent.clear();
        router.route(0).learn(2, "n2");
        advance(2_000);

        assertThat(call).isCompleted();
    }

    @Test
    void anOutageStopsOnlyTheCallsThatFailFastAndOnlyOnItsShard() {
        open();
        silent.add(0);
        CompletableFuture<?> waiting = read(fast, 0);
        CompletableFuture<?> patient = read(plain, 0);
        advance(4_300);

        assertThat(waiting).isCompletedExceptionally();
        assertThat(read(fast, 0)).isCompletedExceptionally();
        assertThat(write(fast, 0)).isCompletedExceptionally();
        assertThat(read(fast, SECOND_SHARD)).isCompleted();
        assertThat(patient).isNotDone();
    }

    @Test
    void oneUnansweredCallRevealsTheOutageOfAllShardsAndProbesEndIt() {
        open();
        silent.addAll(Set.of(0, 1));
        var unused = read(fast, 0);
        advance(4_700);
        assertThat(read(fast, SECOND_SHARD)).isCompletedExceptionally();

        advance(60_000);
        assertThat(read(fast, 0)).isCompletedExceptionally();
        silent.clear();
        advance(700);
        assertThat(router.outages().any()).isFalse();
    }

    @Test
    void aShardThatCommitsNothingStillServesReads() {
        open();
        commits = false;
        CompletableFuture<?> waiting = write(fast, 0);
        advance(5_500);

        assertThat(waiting).isCompletedExceptionally();
        assertThat(read(fast, 0)).isCompleted();
        assertThat(write(fast, 0)).isCompletedExceptionally();
        assertThat(write(fast, SECOND_SHARD)).isCompletedExceptionally();

        commits = true;
        advance(700);
        assertThat(write(fast, 0)).isCompleted();
    }

    @Test
    void aNodeWithoutAClusterRefusesCallsOnlyAfterOneHasFailed() {
        advance(10_000);
        assertThat(read(fast, 0)).isNotDone();

        router.outages().callFailed();
        assertThat(read(fast, 0)).isCompletedExceptionally();

        open();
        assertThat(read(fast, 0)).isCompleted();
    }

    private void open() {
        List<String> nodes = List.of("n1", "n2", "n3");
        router.open(
                List.of(
                        new Claim(0, 1, List.of(new SlotRange(0, SECOND_SHARD - 1)), nodes),
                        new Claim(1, 1, List.of(new SlotRange(SECOND_SHARD, KeySlot.COUNT - 1)), nodes)),
                shard -> manual.loop());
        router.route(0).learn(1, "n1");
        router.route(1).learn(1, "n1");
        advance(2_000);
    }

    private void answer(int method, byte[] payload, RpcCallback callback) {
        sent++;
        boolean write = method == RpcMethods.WRITE;
        if ((write || method == RpcMethods.READ)
                && (commits || !write)
                && !silent.contains(
                        RouterProtocol.decodeRequest(ByteBuffer.wrap(payload)).shard())) {
            byte[] result = write
                    ? ResultCodec.encode(new CommandResult.Count(0))
                    : QueryCodec.encode(new QueryResult.Count(0));
            callback.success(ByteBuffer.wrap(RouterProtocol.response(RouterProtocol.Status.OK, 0, null, result)));
        }
    }

    private CompletableFuture<?> read(Requests requests, int slot) {
        return this.<QueryResult>call(
                requests,
                (deadlineNanos, completion) -> requests.read(
                        slot, new Query.Size(), ReadConsistency.linearizable(), deadlineNanos, completion));
    }

    private CompletableFuture<?> write(Requests requests, int slot) {
        return this.<CommandResult>call(
                requests,
                (deadlineNanos, completion) ->
                        requests.write(slot, new Command.AdvanceTime(0), 1, deadlineNanos, completion));
    }

    private <T> CompletableFuture<T> call(Requests requests, BiConsumer<Long, Completion<T>> send) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Completion<T> completion = Completion.of(result::complete, result::completeExceptionally);
        long deadlineNanos = manual.nanos() + TIMEOUT.toNanos();
        requests.whenOpen(deadlineNanos, completion, () -> send.accept(deadlineNanos, completion));
        manual.run();
        return result;
    }

    private void advance(long millis) {
        for (long step = 0; step < millis / 10; step++) {
            manual.advance(Duration.ofMillis(10));
            for (Timer timer : List.copyOf(timers)) {
                if (timer.nanos <= manual.nanos() && timers.remove(timer)) {
                    timer.task.run();
                }
            }
            manual.run();
        }
    }

    private final class VirtualScheduler implements Scheduler {
        @Override
        public long nanoTime() {
            return manual.nanos();
        }

        @Override
        public Runnable after(long nanos, Runnable task) {
            Timer timer = new Timer(manual.nanos() + nanos, task);
            timers.add(timer);
            return () -> timers.remove(timer);
        }

        @Override
        public RandomGenerator random() {
            return new SplittableRandom(0);
        }

        @Override
        public long randomId() {
            return 1;
        }

        @Override
        public BlockingQueue<Runnable> newCallerQueue() {
            return new LinkedBlockingQueue<>();
        }

        @Override
        public void close() {}
    }
}
