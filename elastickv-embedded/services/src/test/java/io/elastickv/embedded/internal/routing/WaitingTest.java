package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests operations that have to wait, either for the cluster to form or for an answer that never arrives. */
@Timeout(60)
class WaitingTest {

    private static final Bytes KEY = Bytes.utf8("key");

    @TempDir
    Path directory;

    private StoreFixture node;
    private KeyValueStore store;

    @BeforeEach
    void start() {
        node = new StoreFixture(directory);
        store = node.store.blocking();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void operationsWaitForTheClusterToForm() throws Exception {
        CompletableFuture<Long> early = store.async().put(KEY, KEY);
        assertThat(early).isNotDone();
        node.open();
        assertThat(early.get(20, TimeUnit.SECONDS)).isPositive();
        assertThat(store.get(KEY)).isPresent();
    }

    @Test
    void theyWaitNoLongerThanTheirTime() {
        CompletableFuture<Long> patient = store.async().put(KEY, KEY);
        CompletableFuture<Long> hasty =
                store.withTimeout(Duration.ofMillis(5)).async().put(KEY, KEY);
        node.router.expireWaiting(System.nanoTime() + 1_000_000_000L, () -> "no answer yet from [h:1]");
        assertThatThrownBy(() -> hasty.get(10, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(UnavailableException.class)
                .hasMessageContaining("is in no cluster yet: no answer yet from [h:1]");
        assertThat(patient).isNotDone();
    }

    @Test
    void aWaitForAFeatureAdvisesNoUpgradeBeforeTheClusterHasFormed() {
        node.router.expireWaiting(System.nanoTime(), () -> "no answer yet from [h:1]");
        CompletableFuture<Boolean> queues =
                node.store.direct().withTimeout(Duration.ofMillis(5)).whenActive(ClusterFeature.QUEUES);

        assertThatThrownBy(() -> queues.get(10, TimeUnit.SECONDS))
                .hasCauseInstanceOf(UnavailableException.class)
                .hasMessageContaining("is in no cluster yet: no answer yet from [h:1]");
    }

    @Test
    void whatOlderMembersDoNotUnderstandIsNotSentToThem() throws Exception {
        node.openWithOlderMembers();
        CompletableFuture<Long> refused = store.async().increment(KEY, 1, Expiry.after(Duration.ofHours(1)));
        CompletableFuture<BatchResult> batch =
                store.async().execute(Batch.builder().increment(KEY, 1).build());
        assertThat(store.increment(KEY, 5)).as("what they do understand").isEqualTo(5);
        node.router.expireWaiting(System.nanoTime() + 11_000_000_000L, () -> "");
        for (CompletableFuture<?> early : List.of(refused, batch)) {
            assertThatThrownBy(() -> early.get(10, TimeUnit.SECONDS))
                    .hasCauseInstanceOf(UnavailableException.class)
                    .hasMessageContaining("needs all nodes on 0.1.0");
        }
        CompletableFuture<Long> waiting = store.async().increment(KEY, 1, Expiry.after(Duration.ofHours(1)));
        assertThat(waiting).isNotDone();
        node.router.activated(ClusterVersion.SECOND);
        assertThat(waiting.get(10, TimeUnit.SECONDS)).isEqualTo(6);
    }

    @Test
    void aWaitForAFeatureOutlastsTheGracePeriodAndEndsWithItsOwnVersion() {
        node.openWithOlderMembers();
        Store patient = node.store.direct().withTimeout(Duration.ofHours(1));
        CompletableFuture<Boolean> queues = patient.whenActive(ClusterFeature.QUEUES);
        CompletableFuture<Boolean> eviction = patient.whenActive(ClusterFeature.EVICTION);

        node.router.expireWaiting(System.nanoTime() + TimeUnit.MINUTES.toNanos(1), () -> "");
        node.router.activated(ClusterVersion.THIRD);
        assertThat(queues).isCompleted();
        assertThat(eviction).isNotDone();

        node.router.shutDown("the node is closed");
        assertThatThrownBy(() -> eviction.get(10, TimeUnit.SECONDS))
                .hasCauseInstanceOf(UnavailableException.class)
                .hasMessageContaining("the node is closed");
    }

    @Test
    void theEndOfTheNodeEndsTheirWaiting() {
        CompletableFuture<Long> waiting = store.async().put(KEY, KEY);
        node.router.shutDown("the node is closed");
        assertThatThrownBy(() -> waiting.get(10, TimeUnit.SECONDS)).hasMessageContaining("the node is closed");
        node.open();
        assertThatThrownBy(() -> store.get(KEY)).isInstanceOf(UnavailableException.class);
    }

    @Test
    void anInterruptedWriteIsUnknownAndTheFlagStays() {
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> store.put(KEY, KEY)).isInstanceOf(OutcomeUnknownException.class);
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void anInterruptedReadIsUnavailableAndTheFlagStays() {
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> store.get(KEY)).isInstanceOf(UnavailableException.class);
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void anInterruptReachesAThreadThatWaitsAlready() throws Exception {
        CompletableFuture<Throwable> thrown = new CompletableFuture<>();
        Thread caller = new Thread(() -> {
            try {
                store.increment(KEY, 1);
            } catch (OutcomeUnknownException e) {
                thrown.complete(Thread.currentThread().isInterrupted() ? e : new AssertionError("the flag is gone"));
            }
        });
        caller.start();
        org.awaitility.Awaitility.await().until(() -> caller.getState() == Thread.State.WAITING);
        caller.interrupt();
        assertThat(thrown.get(10, TimeUnit.SECONDS)).isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void anExceptionHasTheStackOfTheCaller() {
        node.open();
        node.router.shutDown("the node is closed");
        assertThatThrownBy(() -> store.get(KEY))
                .satisfies(e -> assertThat(e.getStackTrace())
                        .anyMatch(frame -> frame.getClassName().equals(WaitingTest.class.getName())));
    }

    @Test
    void aTimeoutIsPositive() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> store.withTimeout(Duration.ZERO))
                .withMessage("timeout = PT0S: must be positive");
        assertThatIllegalArgumentException().isThrownBy(() -> store.async().withTimeout(Duration.ofMillis(-1)));
        node.open();
        KeyValueStore forEver = store.withTimeout(Duration.ofSeconds(Long.MAX_VALUE));
        assertThat(forEver.put(KEY, KEY)).isPositive();
    }
}
