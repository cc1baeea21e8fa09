package io.elastickv.embedded.it.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.Limits;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.ShardLoadInfo;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests transactions and functions that arrive late, are interrupted, hang, or meet a limit. */
final class ExecutorLimitsIT extends ServicesFixture {

    private static String text(Transaction transaction, Bytes key) {
        return transaction.get(key).map(Bytes::toUtf8).orElse("");
    }

    @Test
    void aReadOnlyCallSeesAWriteThatEndedWhileTheCallBeforeItWasRunning() {
        // Repeat the test, because one try might miss the defect. The second call can join the first call's batch only
        // during the batch's first milliseconds.
        for (int round = 0; round < 20; round++) {
            Bytes key = b("late" + round);
            CompletableFuture<String> late = node.store().transact(List.of(key), transaction -> {
                node.store().put(key, b("written"));
                return node.store().async().transact(List.of(key), next -> text(next, key));
            });
            assertThat(late.join()).isEqualTo("written");
        }
    }

    @Test
    void aBlockingTransactionIsNotRefusedBecauseOtherCallsAreWaiting() {
        Bytes busy = b("busy");
        Bytes argument = Bytes.copyOf(new byte[Limits.MAX_VALUE_BYTES]);
        CompletableFuture<Bytes> proceed = new CompletableFuture<>();
        int leader = cluster.awaitLeaderOf(busy);
        KeyValueStore store = cluster.store(leader);
        cluster.node(leader).functions().register("wait", (entry, ignored) -> proceed.join());
        List<CompletableFuture<Bytes>> waiting = new ArrayList<>();
        try {
            for (long bytes = 0; bytes <= MemoryLimits.HERE.forwardedBytes(); bytes += argument.length()) {
                waiting.add(cluster.node(leader).functions().callAsync("wait", busy, argument));
            }
            Function<Transaction, String> body = transaction -> text(transaction, b("free"));
            assertThatThrownBy(store.async().transact(List.of(b("free")), body)::join)
                    .hasCauseInstanceOf(OverloadedException.class);
            assertThat(store.transact(List.of(b("free")), body)).isEmpty();
        } finally {
            proceed.complete(Bytes.empty());
        }
        waiting.forEach(CompletableFuture::join);
    }

    @Test
    void aTransactionThatIsInterruptedBeforeItsCommitReportsThatItHadNoEffect() {
        Bytes key = b("interrupted");
        for (List<Bytes> declared : List.of(List.<Bytes>of(), List.of(key))) {
            Thread.currentThread().interrupt();
            Throwable thrown = catchThrowable(() -> node.store().transact(declared, transaction -> {
                transaction.put(key, b(text(transaction, key) + "x"));
                return true;
            }));
            assertThat(Thread.interrupted()).isTrue();
            assertThat(thrown).isInstanceOf(UnavailableException.class);
        }
        assertThat(node.store().get(key)).isEmpty();
    }

    @Test
    void aTimeoutThatIsTooShortIsNotReportedAsAConflict() {
        KeyValueStore hurried = node.store().withTimeout(Duration.ofNanos(1));
        assertThatThrownBy(() -> hurried.transact(transaction -> text(transaction, b("hurried"))))
                .isInstanceOf(UnavailableException.class);
        assertThatThrownBy(() -> hurried.snapshot(List.of(b("hurried")))).isInstanceOf(UnavailableException.class);
    }

    @Test
    void aTransactionThatTimesOutBehindHungBodiesReleasesItsMemory() {
        CompletableFuture<Boolean> proceed = new CompletableFuture<>();
        AtomicInteger running = new AtomicInteger();
        List<CompletableFuture<Boolean>> hung = IntStream.range(0, 64)
                .mapToObj(i -> node.store().async().<Boolean>transact(transaction -> {
                    running.incrementAndGet();
                    return proceed.join();
                }))
                .toList();
        try {
            await().atMost(PATIENCE).until(() -> running.get() == hung.size());
            WeakReference<?> captured = captureInATransactionThatTimesOut();
            await().atMost(Duration.ofSeconds(10)).until(() -> {
                System.gc();
                return captured.refersTo(null);
            });
        } finally {
            proceed.complete(true);
        }
        hung.forEach(CompletableFuture::join);
    }

    private WeakReference<?> captureInATransactionThatTimesOut() {
        byte[] captured = new byte[1];
        KeyValueStore hurried = node.store().withTimeout(Duration.ofMillis(200));
        assertThatThrownBy(hurried.async().transact(transaction -> captured.length)::join)
                .hasCauseInstanceOf(UnavailableException.class);
        return new WeakReference<>(captured);
    }

    @Test
    void largeResultsInManySlotsDoNotFillTheReplicas() {
        Bytes result = Bytes.copyOf(new byte[16 << 10]);
        cluster.running()
                .forEach(member -> member.functions().register("verbose", (entry, argument) -> {
                    entry.set(argument);
                    return result;
                }));
        for (int group = 0; group < 10; group++) {
            IntStream.range(group * 100, group * 100 + 100)
                    .mapToObj(i -> client.functions().callAsync("verbose", b("verbose" + i), b("")))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        // Sizes are reported only periodically, so one reading may be stale. Require the size to stay in the range for
        // a while.
        await().atMost(PATIENCE)
                .during(Duration.ofSeconds(2))
                .untilAsserted(() -> assertThat(storedBytes()).isBetween(7L << 20, 10L << 20));
    }

    private long storedBytes() {
        return node.cluster().loads(PATIENCE).shards().stream()
                .mapToLong(ShardLoadInfo::sizeBytes)
                .sum();
    }

    @Test
    void aCheckedExceptionOfARemoteFunctionIsADefiniteFailure() {
        cluster.running()
                .forEach(member -> member.functions()
                        .register(
                                "checked",
                                (entry, argument) -> ExecutorLimitsIT.<RuntimeException>raise(new IOException())));
        assertThatThrownBy(() -> client.functions().call("checked", b("checked"), b("")))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("IOException");
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> Bytes raise(Throwable thrown) throws E {
        throw (E) thrown;
    }

    @Test
    void aRemoteFunctionStoresAndReturnsAValueOfTheMaximumSize() {
        Bytes key = b("largest");
        Bytes value = Bytes.copyOf(new byte[Limits.MAX_VALUE_BYTES]);
        cluster.running()
                .forEach(member -> member.functions().register("swap", (entry, argument) -> {
                    Bytes before = entry.value().orElse(Bytes.copyOf(new byte[16 << 10]));
                    entry.set(argument);
                    return before;
                }));
        long size = node.store().size();
        client.functions().call("swap", key, value);
        assertThat(client.functions().call("swap", key, b("small")).length()).isEqualTo(value.length());
        assertThat(node.store().size()).isEqualTo(size + 1);
        assertThat(node.store().slot(KeySlot.of(key)).size()).isEqualTo(1);
    }
}
