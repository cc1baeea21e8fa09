package io.elastickv.embedded.it.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedQueue.Counts;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.ServicesFixture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests how listeners hold, settle and return their messages. */
class QueueListenersIT extends ServicesFixture {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration SHORT = Duration.ofMillis(1_500);
    private static final Counts EMPTY = new Counts(0, 0, 0, 0);
    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.elastickv.embedded.internal.queue");

    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            if (event.getLevel() == Level.WARN) {
                warnings.add(event.getFormattedMessage());
            }
        }
    };

    private final ExecutorService singleThread = Executors.newSingleThreadExecutor();

    /** A node with one thread for its callbacks, and with a short request timeout. */
    private ElastickvNode small;

    @BeforeAll
    void startSmallNode() {
        appender.start();
        LOGGER.addAppender(appender);
        small = cluster.clientBuilder("small")
                .callbackExecutor(singleThread)
                .requestTimeout(Duration.ofSeconds(1))
                .start();
        awaitThirdVersion(small);
    }

    @AfterAll
    void closeSmallNode() {
        small.close();
        singleThread.shutdown();
        LOGGER.detachAppender(appender);
    }

    private static DistributedQueue<String> queue(ElastickvNode through, String name) {
        return through.queue(name, Codecs.utf8()).withVisibilityTimeout(HOUR);
    }

    private DistributedQueue<String> filled(String name, int messages) {
        DistributedQueue<String> queue = queue(node, name);
        IntStream.range(0, messages).forEach(i -> queue.enqueue("m" + i));
        return queue;
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(10)).until(condition);
    }

    private List<String> warningsAbout(DistributedQueue<?> queue) {
        return warnings.stream().filter(line -> line.contains(queue.toString())).toList();
    }

    /** Keeps the queue's leader from serving the queue until the returned action runs. */
    private Runnable occupy(DistributedQueue<?> queue) {
        CompletableFuture<Boolean> running = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        cluster.running()
                .forEach(member -> member.functions().registerTransaction(queue.name(), (tx, keys, none) -> {
                    running.complete(true);
                    released.join();
                    return none;
                }));
        var call = inThread(() -> client.functions().transact(queue.name(), List.of(queue.storeKey()), Bytes.empty()));
        running.join();
        return () -> {
            released.complete(true);
            call.join();
        };
    }

    @Test
    void aRejectionThatHasFailedIsRepeatedInsteadOfAnAcknowledgement() {
        DistributedQueue<String> queue = filled("postponed", 1);
        CompletableFuture<Boolean> failed = new CompletableFuture<>();
        try (var listener = queue(small, "postponed").listen(1, message -> {
            Runnable release = occupy(queue);
            try {
                failed.complete(!message.reject(HOUR));
            } catch (ElastickvException e) {
                failed.complete(true);
            }
            release.run();
        })) {
            assertThat(failed.join()).isTrue();
            until(() -> queue.counts().inFlight() == 0);
        }
        assertThat(queue.counts()).isEqualTo(new Counts(0, 1, 0, 0));
    }

    @Test
    void aRejectionWithAnInvalidDelayKeepsTheMessage() {
        DistributedQueue<String> queue = filled("invalid delay", 1).withRetryDelay(HOUR);
        CompletableFuture<CompletableFuture<Boolean>> rejection = new CompletableFuture<>();
        try (var listener = queue.listen(1, message -> rejection.complete(message.rejectAsync(null)))) {
            assertThatThrownBy(rejection.join()::join).hasCauseInstanceOf(NullPointerException.class);
        }
        assertThat(queue.counts()).isEqualTo(new Counts(0, 1, 0, 0));
    }

    @Test
    void anAcknowledgementThatHasFailedIsRepeated() throws Exception {
        DistributedQueue<String> queue = filled("repeated", 1);
        CompletableFuture<Runnable> release = new CompletableFuture<>();
        try (var listener = queue(small, "repeated").listen(1, message -> release.complete(occupy(queue)))) {
            release.join();
            singleThread.submit(() -> {}).get(); // The handler has ended, so the acknowledgement is on its way.
            assertThatThrownBy(() -> queue(small, "repeated").receive(Duration.ZERO))
                    .isInstanceOf(ElastickvException.class);
            release.join().run();
            until(() -> queue.counts().equals(EMPTY));
        }
    }

    @Test
    void messagesStayHiddenWhileTheyWaitForAThreadAndWhileTheirHandlerRuns() {
        DistributedQueue<String> queue = filled("slow", 3);
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        List<Integer> deliveries = new CopyOnWriteArrayList<>();
        try (var listener = queue(small, "slow").withVisibilityTimeout(SHORT).listen(4, message -> {
            deliveries.add(message.deliveries());
            released.join();
        })) {
            until(() -> queue.counts().inFlight() == 3);
            var stolen = queue.receive(SHORT.plusMillis(500));
            released.complete(true);
            assertThat(stolen).isEmpty();
            until(() -> queue.counts().equals(EMPTY));
        }
        assertThat(deliveries).containsExactly(1, 1, 1);
        assertThat(warningsAbout(queue)).isEmpty();
    }

    @Test
    void aHandlerThatExceedsTheMaximumTimeLosesItsMessageWithWarnings() {
        DistributedQueue<String> queue = filled("hanging", 1);
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        try (var listener = queue.withVisibilityTimeout(Duration.ofMillis(150))
                .withMaxHandlingTime(Duration.ofMillis(200))
                .listen(1, message -> {
                    started.complete(true);
                    released.join();
                })) {
            started.join();
            var takenOver = queue(client, "hanging").receive(PATIENCE);
            released.complete(true);
            assertThat(takenOver.map(QueueMessage::deliveries)).contains(2);
        }
        assertThat(warningsAbout(queue)).anyMatch(line -> line.contains("has lost delivery 1"));
    }

    @Test
    void theListenerDoesNotShortenAnExtensionOfTheHandler() {
        DistributedQueue<String> queue = filled("extended", 1);
        CompletableFuture<Boolean> stolen = new CompletableFuture<>();
        try (var listener = queue.withVisibilityTimeout(Duration.ofMillis(100))
                .withMaxHandlingTime(Duration.ofMillis(100))
                .listen(1, message -> {
                    message.extend(HOUR);
                    stolen.complete(queue.receive(Duration.ofMillis(500)).isPresent());
                })) {
            assertThat(stolen.join()).isFalse();
        }
        assertThat(queue.counts()).isEqualTo(EMPTY);
    }

    @Test
    void aTransactionThatAcknowledgesTheMessageCommitsDespiteTheExtensions() {
        DistributedQueue<String> queue = filled("transaction", 1);
        CompletableFuture<Boolean> committed = new CompletableFuture<>();
        try (var listener = queue.withVisibilityTimeout(Duration.ofMillis(300))
                .listen(
                        1,
                        message -> committed.complete(node.store().transact(tx -> {
                            boolean valid = tx.acknowledge(message);
                            // The body takes longer than the usual time between two extensions.
                            queue(client, "idle").receive(Duration.ofMillis(300));
                            return valid;
                        })))) {
            assertThat(committed).succeedsWithin(PATIENCE).isEqualTo(true);
        }
        assertThat(queue.counts()).isEqualTo(EMPTY);
    }

    @Test
    void aHandlerThatAcknowledgesItsMessageCausesNoWarning() {
        DistributedQueue<String> queue = filled("quiet", 3);
        try (var listener = queue.listen(1, message -> {
            switch (message.value()) {
                case "m0" -> message.acknowledge();
                case "m1" -> {
                    var unused = message.acknowledgeAsync();
                }
                default -> node.store().transact(tx -> tx.acknowledge(message));
            }
        })) {
            until(() -> queue.counts().equals(EMPTY));
        }
        assertThat(warningsAbout(queue)).isEmpty();
    }

    private static Codec<String> stuckCodec(AtomicInteger decoding, CompletableFuture<Boolean> released) {
        return Codecs.of("Stuck", Bytes::utf8, bytes -> {
            decoding.incrementAndGet();
            released.join();
            return bytes.toUtf8();
        });
    }

    private static void assertAllReturned(DistributedQueue<String> queue, int messages) {
        assertThat(queue.receive(messages + 1, Duration.ZERO))
                .hasSize(messages)
                .allMatch(message -> message.deliveries() == 1);
    }

    @Test
    void closingReturnsTheMessagesThatAreBeingDecodedOrWaitForAThread() {
        DistributedQueue<String> queue = filled("prefetched", 5);
        AtomicInteger decoding = new AtomicInteger();
        AtomicInteger handled = new AtomicInteger();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        try {
            try (var listener = small.queue("prefetched", stuckCodec(decoding, released))
                    .withMaxDeliveries(1)
                    .listen(4, message -> handled.incrementAndGet())) {
                until(() -> decoding.get() == 1 && queue.counts().inFlight() == 4);
            }
            assertAllReturned(queue, 5);
        } finally {
            released.complete(true);
        }
        assertThat(singleThread.submit(handled::get)).succeedsWithin(PATIENCE).isEqualTo(0);
    }

    @Test
    void closingReturnsTheMessagesOfACallInFlight() {
        DistributedQueue<String> queue = filled("in flight", 3);
        Runnable release = occupy(queue);
        var listener = queue(client, "in flight").listen(3, message -> {});
        Thread closing = new Thread(listener::close);
        closing.start();
        until(() -> closing.getState() == Thread.State.WAITING || !closing.isAlive());
        boolean waited = closing.isAlive();
        release.run();
        until(() -> !closing.isAlive());
        assertThat(waited).isTrue();
        assertAllReturned(queue, 3);
    }

    @Test
    void aHandlerCanCloseItsListener() {
        DistributedQueue<String> queue = filled("self", 4);
        CompletableFuture<DistributedQueue.Listener> listener = new CompletableFuture<>();
        listener.complete(
                queue(small, "self").listen(4, message -> listener.join().close()));
        until(() -> queue.counts().equals(new Counts(3, 0, 0, 0)));
        assertAllReturned(queue, 3);
    }

    @Test
    void closingTheNodeAwaitsHandlersAndReturnsTheMessagesOfListenersAndReceives() {
        DistributedQueue<String> queue = filled("shutdown", 6);
        AtomicInteger decoding = new AtomicInteger();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        CompletableFuture<List<QueueMessage<String>>> pending;
        try (ElastickvNode leaving = cluster.clientBuilder("leaving").start()) {
            awaitThirdVersion(leaving);
            DistributedQueue<String> stuck = leaving.queue("shutdown", stuckCodec(decoding, released));
            stuck.listen(2, message -> {});
            pending = stuck.receiveAsync(3, HOUR);
            // This handler ends only when the node has begun to close.
            queue(leaving, "shutdown").listen(1, message -> {
                decoding.incrementAndGet();
                pending.exceptionally(closed -> List.of()).join();
            });
            until(() -> decoding.get() == 4);
        } finally {
            released.complete(true);
        }
        assertThatThrownBy(pending::join).hasCauseInstanceOf(UnavailableException.class);
        assertThat(queue.counts()).isEqualTo(new Counts(5, 0, 0, 0));
        assertAllReturned(queue, 5);
    }

    @Test
    void anInterruptedCloseWaitsForTheHandlers() {
        DistributedQueue<String> queue = filled("interrupted-close", 1);
        Thread closer = Thread.currentThread();
        CompletableFuture<Boolean> handling = new CompletableFuture<>();
        CompletableFuture<Boolean> closing = new CompletableFuture<>();
        DistributedQueue.Listener listener = queue.listen(1, message -> {
            handling.complete(true);
            until(() -> closing.isDone() && closer.getState() == Thread.State.WAITING);
        });
        handling.join();
        closer.interrupt();
        closing.complete(true);
        listener.close();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(queue.counts()).isEqualTo(new Counts(0, 0, 0, 0));
    }
}
