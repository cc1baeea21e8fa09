package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.ShardPolls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShardPollsTest {
    private final List<Object> events = new CopyOnWriteArrayList<>();
    private final UnavailableException failure = new UnavailableException("no leader");

    @Test
    void aPollDoesNotUseTheTimeoutOfTheApplication(@TempDir Path directory) {
        try (StoreFixture node = new StoreFixture(directory)) {
            ShardPolls.send(
                    node.store.withTimeout(Duration.ofMillis(1)),
                    through -> CompletableFuture.completedFuture(through.timeout()),
                    events::add,
                    () -> events.add("retried"));

            assertThat(events).containsExactly(ShardPolls.TIMEOUT);
        }
    }

    @Test
    void aFailedPollIsRetriedUntilTheNodeHasEnded(@TempDir Path directory) {
        StoreFixture node = new StoreFixture(directory);
        try (node) {
            sendFailingPoll(node);
            await().until(() -> events.contains("retried"));
        }

        sendFailingPoll(node);

        assertThat(events).containsExactly("paused", "retried", failure);
    }

    private void sendFailingPoll(StoreFixture node) {
        ShardPolls.send(
                node.store.direct(),
                through -> CompletableFuture.failedFuture(failure),
                events::add,
                () -> events.add("retried"),
                () -> events.add("paused"),
                events::add);
    }
}
