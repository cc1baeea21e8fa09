package io.elastickv.embedded.internal.routing.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.raft.ClockedLoops;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback.Refusal;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.storage.memory.MemoryStore;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LongPollTest {
    private static final QueryResult NOTHING = new SlotAnswer.Changes(SlotAnswer.Changes.Status.NOTHING_NEW, List.of());
    private static final QueryResult NEWS = new SlotAnswer.Changes(SlotAnswer.Changes.Status.NEWS, List.of());

    private record Reply(CompletableFuture<QueryResult> result) implements ShardEndpoint.QueryReply {
        @Override
        public void answered(QueryResult answer) {
            result.complete(answer);
        }

        @Override
        public void refused(Refusal reason, @Nullable String leaderHint) {
            result.completeExceptionally(new AssertionError(reason));
        }
    }

    private final AtomicLong nanos = new AtomicLong();
    private final EventLoop loop = ClockedLoops.create("test-loop", null, nanos::get, () -> 0);
    private final ShardStateMachine machine = new ShardStateMachine(
            1,
            1,
            SlotRanges.of(0, 0),
            new MemoryStore(StorageKind.HEAP, StorageOptions.DEFAULTS, 0, 0, KeySlot::of),
            SessionLimits.FIRST);

    @BeforeEach
    void start() {
        loop.start();
    }

    @AfterEach
    void stop() {
        loop.close();
    }

    @Test
    void aPollWithoutNewsEndsAfterASecond() {
        CompletableFuture<QueryResult> result = new CompletableFuture<>();
        poll(result);
        assertThat(result).isNotDone();

        nanos.addAndGet(1_000_000_000);

        assertThat(result).succeedsWithin(Duration.ofMinutes(1)).isSameAs(NOTHING);
    }

    @Test
    void theReplyOfAWokenPollIsNotKeptUntilItsTimeout() {
        CompletableFuture<QueryResult> result = new CompletableFuture<>();
        WeakReference<Reply> reply = poll(result);

        loop.execute(() -> machine.system().waiters.wakeAll());

        assertThat(result).succeedsWithin(Duration.ofMinutes(1)).isSameAs(NEWS);
        await().until(() -> {
            System.gc();
            return reply.get() == null;
        });
    }

    private WeakReference<Reply> poll(CompletableFuture<QueryResult> result) {
        Reply reply = new Reply(result);
        SlotQuery.Changes query = new SlotQuery.Changes(
                new KeySelector(new byte[] {1}, true), List.of(new CursorRange(0, 0, new ChangePosition(1, 1))), false);
        CompletableFuture.runAsync(
                        () -> new LongPoll(loop, machine, query, reply, () -> reply.answered(NEWS)).answered(NOTHING),
                        loop::execute)
                .join();
        return new WeakReference<>(reply);
    }
}
