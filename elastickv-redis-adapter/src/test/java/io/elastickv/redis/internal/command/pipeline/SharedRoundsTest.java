package io.elastickv.redis.internal.command.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when the next round starts, on an executor whose time stands still until a test advances it. */
final class SharedRoundsTest implements SharedRounds.Operation<String, Boolean> {
    private final EmbeddedChannel executor = new EmbeddedChannel();
    private final SharedRounds<String, Boolean> rounds = new SharedRounds<>(this, 1, executor.eventLoop());
    private final List<List<String>> started = new ArrayList<>();
    private final List<CompletableFuture<Boolean>> outcomes = new ArrayList<>();
    private final List<String> answers = new ArrayList<>();

    @BeforeEach
    void startARoundOfTwoWithOneWaiting() {
        executor.freezeTime();
        rounds.submit("a", 1, 0);
        submit("b", 1, 0);
        submit("c", 1, 0);
        assertThat(started).containsExactly(List.of("a", "b"));
    }

    @AfterEach
    void close() {
        executor.finishAndReleaseAll();
    }

    @Test
    void theNextRoundWaitsForAsMuchWorkAsTheLastRoundHasAnswered() {
        end(0);
        assertThat(answers).containsExactly("a", "b");
        submit("a", 1, 0);
        assertThat(started).hasSize(1);

        submit("b", 1, 0);

        assertThat(started).containsExactly(List.of("a", "b"), List.of("c", "a", "b"));
    }

    @Test
    void theWaitEndsIfTheAnsweredClientsSendNothingMore() {
        end(0);

        advance(5);

        assertThat(started).containsExactly(List.of("a", "b"), List.of("c"));
    }

    @Test
    void aFullRoundDoesNotWait() {
        end(0);
        submit("many keys", 999, 0);
        assertThat(started).hasSize(2);

        submit("many bytes", 1, 1 << 20);
        end(1);
        assertThat(started).hasSize(3);
    }

    @Test
    void theNextRoundDoesNotWaitAfterAFailure() {
        outcomes.get(0).completeExceptionally(new IllegalStateException());
        executor.runPendingTasks();

        assertThat(answers).containsExactly("a failed", "b failed");
        assertThat(started).hasSize(2);
    }

    @Test
    void aStuckRoundIsOvertakenAndItsLateEndStartsNoFurtherRound() {
        advance(100);
        assertThat(started).hasSize(2);

        end(0);
        submit("d", 1, 0);
        submit("e", 1, 0);
        advance(5);
        assertThat(started).hasSize(2);

        end(1);
        advance(5);
        assertThat(started).containsExactly(List.of("a", "b"), List.of("c"), List.of("d", "e"));
    }

    @Test
    void workStartsAtOnceAfterAnIdlePeriod() {
        end(0);
        advance(5);
        end(1);
        advance(5);

        submit("d", 1, 0);

        assertThat(started).containsExactly(List.of("a", "b"), List.of("c"), List.of("d"));
    }

    private void submit(String work, int keys, long bytes) {
        rounds.submit(work, keys, bytes);
        executor.runPendingTasks();
    }

    private void end(int round) {
        outcomes.get(round).complete(true);
        executor.runPendingTasks();
    }

    private void advance(long millis) {
        executor.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
        executor.runScheduledPendingTasks();
        executor.runPendingTasks();
    }

    @Override
    public CompletableFuture<Boolean> start(List<String> work) {
        started.add(work);
        outcomes.add(new CompletableFuture<>());
        return outcomes.get(outcomes.size() - 1);
    }

    @Override
    public void succeeded(String work, Boolean result) {
        answers.add(work);
    }

    @Override
    public void failed(String work, Throwable failure) {
        answers.add(work + " failed");
    }
}
