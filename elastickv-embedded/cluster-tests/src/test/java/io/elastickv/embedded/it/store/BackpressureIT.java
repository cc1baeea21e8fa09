package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Failures;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Tests how a node rejects requests when it is overloaded or closing. */
final class BackpressureIT {

    private static final Bytes KEY = Bytes.utf8("key");

    private static Bytes b(String text) {
        return Bytes.utf8(text);
    }

    @Test
    void moreWorkThanAdmittedIsRefusedAndTheBoundIsGivenBack() {
        try (LocalCluster small = LocalCluster.builder()
                .shards(2)
                .customize((i, builder) -> builder.maxPendingOperations(50).maxPendingBytes(1 << 20))
                .startAndAwaitReady()) {
            KeyValueStore store = small.store(0);
            store.put(KEY, b("v"));
            small.isolate(0);
            Bytes large = Bytes.copyOf(new byte[600_000]);
            // Each iteration exhausts both limits on pending calls: their number and their size. Later calls are
            // admitted only if the calls that timed out have released their share of the limits.
            for (int round = 0; round < 3; round++) {
                List<CompletableFuture<Long>> expiring = new ArrayList<>();
                for (int i = 0; i < 50; i++) {
                    expiring.add(
                            store.withTimeout(Duration.ofMillis(700)).async().put(b("k" + i), i == 0 ? large : b("v")));
                }
                assertThat(expiring)
                        .map(Failures::of)
                        .doesNotContainNull()
                        .noneMatch(OverloadedException.class::isInstance);
            }

            // These calls cannot complete until the network is healed. So they are all pending together, even if the
            // test is slow to start them.
            KeyValueStore patient = store.withTimeout(Duration.ofSeconds(60));
            List<CompletableFuture<Long>> calls = new ArrayList<>();
            calls.add(patient.async().put(b("large1"), large));
            assertThat(Failures.of(patient.async().put(b("large2"), large))).isInstanceOf(OverloadedException.class);
            for (int i = 1; i < 200; i++) {
                calls.add(patient.async().put(b("k" + i), b("v")));
            }
            for (CompletableFuture<Long> refused : calls.subList(50, 200)) {
                assertThat(Failures.of(refused))
                        .isInstanceOfSatisfying(
                                OverloadedException.class,
                                e -> assertThat(e.retryAfter()).isPositive());
            }
            small.heal();
            small.awaitReady();
            calls.subList(0, 50).forEach(CompletableFuture::join);
            for (int i = 0; i < 100; i++) {
                store.put(b("k" + i), b("after"));
            }
        }
    }

    @Test
    void blockingCallsWaitForRoom() throws InterruptedException {
        int threads = 200;
        int calls = 20;
        try (LocalCluster small = LocalCluster.builder()
                .shards(2)
                .requestTimeout(Duration.ofSeconds(30))
                .customize((i, builder) -> builder.maxPendingOperations(5))
                .startAndAwaitReady()) {
            Map<String, Integer> failures = new ConcurrentHashMap<>();
            List<Thread> callers = new ArrayList<>();
            for (int i = 0; i < threads; i++) {
                String name = "caller" + i + "-";
                Thread caller = new Thread(() -> {
                    for (int call = 0; call < calls; call++) {
                        try {
                            small.store(0).put(b(name + call), b("v"));
                        } catch (ElastickvException e) {
                            failures.merge(e.toString(), 1, Integer::sum);
                        }
                    }
                });
                caller.start();
                callers.add(caller);
            }
            for (Thread caller : callers) {
                caller.join();
            }
            assertThat(failures).isEmpty();
            assertThat(small.store(0).size()).isEqualTo(threads * calls);
        }
    }

    @Test
    void closingANodeEndsItsPendingCallsAndIsIdempotent() {
        try (LocalCluster other = LocalCluster.builder().shards(2).startAndAwaitReady()) {
            other.isolate(0);
            List<CompletableFuture<?>> calls = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                calls.add(other.store(0)
                        .withTimeout(Duration.ofSeconds(60))
                        .async()
                        .put(b("k" + i), b("v")));
                calls.add(other.store(0)
                        .withTimeout(Duration.ofSeconds(60))
                        .async()
                        .get(b("k" + i)));
            }
            ElastickvNode node = other.node(0);
            other.stop(0);
            for (CompletableFuture<?> call : calls) {
                assertThat(Failures.of(call)).isInstanceOf(ElastickvException.class);
            }
            node.close();
            assertThatThrownBy(() -> node.store().get(KEY)).isInstanceOf(UnavailableException.class);
            assertThatThrownBy(() -> node.store().put(KEY, b("v"))).isInstanceOf(UnavailableException.class);
            assertThatThrownBy(() -> node.awaitReady(Duration.ofSeconds(1))).isInstanceOf(UnavailableException.class);
        }
    }

    @Test
    void anInterruptedThreadLearnsWhatIsKnownAndStaysInterrupted() throws InterruptedException {
        try (LocalCluster other = LocalCluster.builder().shards(1).startAndAwaitReady()) {
            other.isolate(0);
            KeyValueStore store = other.store(0).withTimeout(Duration.ofSeconds(60));
            for (boolean read : new boolean[] {true, false}) {
                AtomicReference<Throwable> thrown = new AtomicReference<>();
                AtomicBoolean interrupted = new AtomicBoolean();
                Thread caller = new Thread(() -> {
                    try {
                        if (read) {
                            store.get(KEY);
                        } else {
                            store.put(KEY, KEY);
                        }
                    } catch (RuntimeException e) {
                        thrown.set(e);
                        interrupted.set(Thread.currentThread().isInterrupted());
                    }
                });
                caller.start();
                caller.interrupt();
                caller.join(10_000);
                assertThat(thrown.get())
                        .isInstanceOf(read ? UnavailableException.class : OutcomeUnknownException.class);
                assertThat(interrupted).isTrue();
            }
        }
    }
}
