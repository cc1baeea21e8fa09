package io.elastickv.redis.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TransactionLimiterTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private final List<CompletableFuture<String>> started = new ArrayList<>();
    private final List<Duration> timeouts = new ArrayList<>();
    private long nowNanos;

    private final TransactionLimiter limiter =
            new TransactionLimiter(2 * TransactionLimiter.OVERHEAD_BYTES + 2, TIMEOUT, () -> nowNanos);

    private CompletableFuture<String> start(Duration timeout) {
        timeouts.add(timeout);
        CompletableFuture<String> transaction = new CompletableFuture<>();
        started.add(transaction);
        return transaction;
    }

    private List<CompletableFuture<String>> submit(int count, String key) {
        return IntStream.range(0, count)
                .mapToObj(i -> limiter.run(key.length(), this::start))
                .toList();
    }

    @Test
    void transactionsBeyondTheLimitStartInOrderWithTheirRemainingTime() {
        List<CompletableFuture<String>> results = submit(4, "k");
        assertThat(started).hasSize(2);

        nowNanos += Duration.ofSeconds(3).toNanos();
        started.get(1).completeExceptionally(new IllegalStateException());
        assertThat(results.get(1)).isCompletedExceptionally();
        assertThat(timeouts).containsExactly(TIMEOUT, TIMEOUT, Duration.ofSeconds(5));

        started.get(2).complete("third");
        assertThat(results.get(2)).isCompletedWithValue("third");
        assertThat(started).hasSize(4);
    }

    @Test
    void transactionsThatHaveWaitedTooLongFailWithoutStarting() {
        List<CompletableFuture<String>> results = submit(20_000, "k");

        nowNanos += Duration.ofSeconds(7).toNanos();
        started.get(0).complete("first");

        assertThat(started).hasSize(2);
        assertThat(results.subList(2, results.size())).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(results.get(2).exceptionally(Throwable::getMessage).join()).startsWith("TRYAGAIN ");
        submit(1, "k");
        assertThat(started).hasSize(3);
    }

    @Test
    void aTransactionThatExceedsTheLimitRunsAlone() {
        submit(2, "k".repeat(5000));
        assertThat(started).hasSize(1);

        started.get(0).complete("first");
        assertThat(started).hasSize(2);
    }
}
