package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.client.Store;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a full node prefers the later steps of calls to new calls. */
final class CallOrderTest {
    private static final Bytes KEY = Bytes.utf8("key");

    private final AtomicLong elapsedNanos = new AtomicLong();

    private static List<Runnable> fill(StoreFixture node) {
        return IntStream.range(0, node.router.admission().maxOperations())
                .mapToObj(i -> node.store.reserve(0).join())
                .toList();
    }

    @Test
    void aLaterStepOvertakesWaitingCalls(@TempDir Path directory) {
        try (StoreFixture node = new StoreFixture(directory).open()) {
            node.store.blocking().put(KEY, KEY);
            node.clock.follow(elapsedNanos::get);
            Store patient = node.store.patient().direct();
            long deadlineNanos = patient.deadlineNanos();
            List<Runnable> releases = fill(node);
            elapsedNanos.addAndGet(10_000_000);
            CompletableFuture<?> newCall = patient.reserve(0);
            CompletableFuture<?> laterStep = patient.until(deadlineNanos).reserve(0);

            releases.get(0).run();

            assertThat(laterStep).isCompleted();
            assertThat(newCall).isNotDone();
        }
    }

    @Test
    void theWritesOfOneLargeCallGoBeforeNewerCalls(@TempDir Path directory) {
        try (StoreFixture node = new StoreFixture(directory).open()) {
            node.store.blocking().put(KEY, KEY);
            node.clock.follow(() -> elapsedNanos.addAndGet(1_000));
            Store patient = node.store.patient().direct();
            List<Runnable> releases = fill(node);
            CompletableFuture<?> large = patient.async()
                    .deleteAll(IntStream.range(0, 2_000)
                            .mapToObj(i -> Bytes.utf8("key" + i))
                            .toList());
            CompletableFuture<Long> sentBeforeNewerCall = patient.reserve(0).thenApply(release -> {
                long sent = node.router.metrics().operations();
                release.run();
                return sent;
            });

            releases.get(0).run();

            assertThat(large).succeedsWithin(Duration.ofSeconds(20));
            assertThat(sentBeforeNewerCall.join()).isGreaterThan(1_500);
        }
    }

    @Test
    void aLaterStepOfAnAsynchronousCallIsNotRefused(@TempDir Path directory) {
        try (StoreFixture node = new StoreFixture(directory).open()) {
            node.store.blocking().put(KEY, KEY);
            node.clock.follow(elapsedNanos::get);
            Store store = node.store.direct();
            long deadlineNanos = store.deadlineNanos();
            fill(node);
            elapsedNanos.addAndGet(10_000_000);

            assertThat(store.async().put(KEY, KEY)).isCompletedExceptionally();
            assertThat(store.until(deadlineNanos).async().put(KEY, KEY)).succeedsWithin(Duration.ofSeconds(20));
        }
    }
}
