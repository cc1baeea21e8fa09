package io.elastickv.embedded.internal.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class ExpiryChecksTest {
    private final Deque<Runnable> timers = new ArrayDeque<>();
    private final Deque<Map.Entry<Long, CompletableFuture<Boolean>>> running = new ArrayDeque<>();
    private final ExpiryChecks checks =
            new ExpiryChecks(new ExpiryChecks.Host(() -> 0, () -> 0, this::after, Runnable::run, () -> false), 300_000);

    private Runnable after(long nanos, Runnable task) {
        timers.add(task);
        return () -> timers.remove(task);
    }

    private void submit(long expiresMillis) {
        checks.submit(this, Bytes.utf8("k" + expiresMillis), expiresMillis, expiresMillis, () -> {
            running.add(Map.entry(expiresMillis, new CompletableFuture<>()));
            return running.getLast().getValue();
        });
    }

    @Test
    void theEntryThatExpiresFirstOvertakesTheOthers() {
        LongStream.range(1_000, 1_500).forEach(this::submit);
        submit(7);
        running.remove().getValue().complete(true);
        assertThat(running.getLast().getKey()).isEqualTo(7);
    }

    @Test
    void aFullQueueDelaysReadersAndThenRefusesThem() {
        assertThat(checks.lagsBehind(Long.MAX_VALUE)).isFalse();
        LongStream.range(0, 500).forEach(this::submit);
        assertThat(checks.lagsBehind(Long.MAX_VALUE)).isTrue();
        assertThatThrownBy(() -> LongStream.range(500, 1_000).forEach(this::submit))
                .isInstanceOf(OverloadedException.class);
        while (!running.isEmpty()) {
            running.remove().getValue().complete(true);
        }
        assertThat(checks.lagsBehind(Long.MAX_VALUE)).isFalse();
    }

    @Test
    void closingWaitsForTheRepetitionOfAFailedCheckButNotForLaterChecks() {
        submit(1);
        running.remove().getValue().completeExceptionally(new UnavailableException("no leader"));
        var finished = checks.finish();
        timers.remove().run();
        submit(2);
        assertThat(finished).isNotDone();
        running.remove().getValue().complete(true);
        assertThat(finished).isCompletedWithValue(true);
    }

    @Test
    void closingGivesUpWhenNoCheckEnds() {
        submit(1);
        var finished = checks.finish();
        timers.remove().run();
        assertThat(finished).isCompletedWithValue(false);
    }
}
