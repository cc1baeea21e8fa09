package io.elastickv.embedded.it.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.CollectionInfo;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedQueue.Counts;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.TestEngine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the work queue on three members and a node without storage. */
@Tag("once")
class QueueIT extends ServicesFixture {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration MOMENT = Duration.ofMillis(1);
    private static final Counts EMPTY = new Counts(0, 0, 0, 0);

    private static DistributedQueue<String> queue(ElastickvNode through, String name) {
        return through.queue(name, Codecs.utf8()).withVisibilityTimeout(HOUR);
    }

    private static <T> QueueMessage<T> next(DistributedQueue<T> queue) {
        return queue.receive(PATIENCE).orElseThrow();
    }

    private static <T> List<T> values(List<QueueMessage<T>> messages) {
        return messages.stream().map(QueueMessage::value).toList();
    }

    @Test
    void messagesArriveInOrderAndAreHiddenUntilTheyAreAcknowledged() {
        DistributedQueue<String> queue = queue(node, "order");
        long keysBefore = node.store().size();
        List<String> sent = IntStream.range(0, 1_000).mapToObj(i -> "m" + i).toList();
        List<Long> ids = sent.stream().map(queue::enqueueAsync).toList().stream()
                .map(CompletableFuture::join)
                .toList();
        assertThat(node.store().size()).isEqualTo(keysBefore);

        List<QueueMessage<String>> received = new ArrayList<>();
        while (received.size() < sent.size()) {
            received.addAll(queue(client, "order").receive(300, Duration.ZERO));
        }
        assertThat(values(received)).isEqualTo(sent);
        assertThat(received.stream().map(QueueMessage::id).toList()).isEqualTo(ids);
        assertThat(queue.receive(Duration.ZERO)).isEmpty();
        assertThat(queue.counts()).isEqualTo(new Counts(0, 0, 1_000, 0));

        assertThat(received.stream().map(QueueMessage::acknowledgeAsync).toList())
                .allMatch(CompletableFuture::join);
        assertThat(received.get(0).acknowledge()).isFalse();
        assertThat(queue.counts()).isEqualTo(EMPTY);
    }

    @Test
    void aRedeliveryMakesTheEarlierDeliveryStale() {
        DistributedQueue<String> queue = queue(node, "redelivery");
        queue.enqueue("a");
        QueueMessage<String> first = next(queue.withVisibilityTimeout(Duration.ofMillis(100)));
        QueueMessage<String> second = next(queue(client, "redelivery"));

        assertThat(second.id()).isEqualTo(first.id());
        assertThat(second.deliveries()).isEqualTo(2);
        assertThat(List.of(first.acknowledge(), first.reject(HOUR), first.extend(HOUR)))
                .containsOnly(false);
        assertThat(second.acknowledge()).isTrue();
    }

    @Test
    void aDeliveryStaysValidAcrossExtensions() {
        DistributedQueue<String> queue = queue(node, "extension");
        queue.enqueue("a");
        QueueMessage<String> message = next(queue.withVisibilityTimeout(MOMENT));
        await().atMost(PATIENCE).until(() -> queue.counts().ready() == 1);

        assertThat(message.extend(HOUR)).isTrue();
        assertThat(queue.receive(Duration.ZERO)).isEmpty();
        var waiting = queue(client, "extension").receiveAsync(PATIENCE);
        assertThat(message.extend(HOUR.multipliedBy(2))).isTrue();
        assertThat(message.extend(MOMENT)).isTrue();
        QueueMessage<String> again = waiting.join().orElseThrow();
        assertThat(message.acknowledge()).isFalse();
        assertThat(again.extend(HOUR)).isTrue();
        assertThat(again.acknowledge()).isTrue();
        assertThat(queue.counts()).isEqualTo(EMPTY);
    }

    @Test
    void delayedAndRejectedMessagesWaitForTheirTime() {
        DistributedQueue<String> queue = queue(node, "delays");
        queue.enqueue("distant", Duration.ofSeconds(Long.MAX_VALUE));
        queue.enqueue("soon", Duration.ofMillis(100));
        QueueMessage<String> soon = next(queue(client, "delays"));
        assertThat(soon.value()).isEqualTo("soon");

        assertThat(soon.reject(Duration.ofMillis(50))).isTrue();
        assertThat(next(queue).reject(HOUR)).isTrue();
        assertThat(queue.receive(Duration.ofMillis(20))).isEmpty();
        assertThat(queue.counts()).isEqualTo(new Counts(0, 2, 0, 0));
    }

    @Test
    void aTimerThatWasAddedAfterTheLastReadOfTheTimersStillOvertakesNewMessages() {
        DistributedQueue<String> queue = queue(client, "overtaking");
        List.of("a", "b", "c").forEach(queue::enqueue);
        // The first receive finds no timers, and lets the following receives skip the timers.
        assertThat(next(queue).reject(Duration.ZERO)).isTrue();
        assertThat(values(queue.receive(2, PATIENCE))).containsExactly("a", "b");

        queue.enqueue("delayed", MOMENT);
        await().atMost(PATIENCE).until(() -> queue.counts().delayed() == 0);
        assertThat(values(queue.receive(2, PATIENCE))).containsExactly("delayed", "c");
    }

    @Test
    void aStuckCallbackExecutorDoesNotHoldUpBlockingOperations() {
        ExecutorService single = Executors.newSingleThreadExecutor();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        try (ElastickvNode caller =
                cluster.clientBuilder("stuck").callbackExecutor(single).start()) {
            awaitThirdVersion(caller);
            DistributedQueue<String> queue = queue(caller, "stuck");
            single.execute(released::join);
            try {
                List<CompletableFuture<Long>> enqueued =
                        Stream.of("a", "b", "c", "d").map(queue::enqueueAsync).toList();
                // The node now expects further operations from the callbacks of the enqueues, which cannot run.
                await().atMost(PATIENCE).until(() -> queue.counts().ready() == 4);
                assertThat(next(queue).acknowledge()).isTrue();
                assertThat(enqueued).noneMatch(CompletableFuture::isDone);
            } finally {
                released.complete(true);
            }
        } finally {
            single.shutdown();
        }
    }

    @Test
    void aMessageThatIsAlwaysRejectedDoesNotStarveTheOthers() {
        DistributedQueue<String> queue = queue(node, "starvation").withMaxDeliveries(Integer.MAX_VALUE);
        queue.enqueue("poison");
        queue.enqueue("good");
        QueueMessage<String> message = next(queue);
        while (message.value().equals("poison") && message.deliveries() < 100) {
            message.reject(Duration.ZERO);
            message = next(queue);
        }
        assertThat(message.value()).isEqualTo("good");
    }

    @Test
    void deadLettersCanBeListedRequeuedAndPurged() {
        DistributedQueue<String> queue = queue(node, "dead").withMaxDeliveries(1);
        List.of("rejected", "abandoned", "deleted").forEach(queue::enqueue);
        QueueMessage<String> rejected = next(queue);
        assertThat(rejected.reject(HOUR)).isTrue();
        assertThat(rejected.acknowledge()).isFalse();
        assertThat(queue.withVisibilityTimeout(MOMENT).receive(2, PATIENCE)).hasSize(2);
        await().atMost(PATIENCE).until(() -> queue.counts().equals(new Counts(0, 0, 0, 3)));
        assertThat(queue.receive(Duration.ZERO)).isEmpty();
        assertThat(values(queue.deadLetters(2))).containsExactly("rejected", "abandoned");

        assertThat(queue.deadLetters(10).get(2).acknowledge()).isTrue();
        assertThat(queue.requeueDeadLetters()).isEqualTo(2);
        List<QueueMessage<String>> again = queue.receive(10, PATIENCE);
        assertThat(again).extracting(QueueMessage::deliveries).containsExactly(1, 1);
        again.get(0).reject(Duration.ZERO);
        assertThat(queue.purgeDeadLetters()).isEqualTo(1);
        assertThat(queue.counts()).isEqualTo(new Counts(0, 0, 1, 0));
    }

    @Test
    void anUndecodableMessageIsSkippedAndBecomesADeadLetter() {
        queue(node, "garbage").enqueue("not a number");
        DistributedQueue<Long> numbers =
                node.queue("garbage", Codecs.int64()).withMaxDeliveries(2).withRetryDelay(Duration.ZERO);
        numbers.enqueue(7L);

        assertThat(next(numbers).value()).isEqualTo(7L);
        QueueMessage<Long> dead = numbers.deadLetters(1).get(0);
        assertThat(dead.bytes()).isEqualTo(b("not a number"));
        assertThatThrownBy(dead::value).isInstanceOf(CodecException.class).hasMessageContaining("queue garbage");
    }

    @Test
    void waitersAreServedInOrderAndCancelledWaitersLoseNothing() {
        DistributedQueue<String> queue = queue(client, "waiters");
        var waiters = IntStream.range(0, 4)
                .mapToObj(i -> queue.receiveAsync(PATIENCE))
                .toList();
        waiters.get(1).cancel(false);
        // This receive returns only after every call that included the cancelled waiter has ended.
        assertThat(queue.receive(Duration.ZERO)).isEmpty();
        List.of("a", "b", "c").forEach(queue(node, "waiters")::enqueue);
        assertThat(Stream.of(0, 2, 3)
                        .map(i -> waiters.get(i).join().orElseThrow().value()))
                .containsExactly("a", "b", "c");

        for (int i = 0; i < 10; i++) {
            queue.enqueue("raced" + i);
            var raced = queue.receiveAsync(PATIENCE);
            QueueMessage<String> message =
                    raced.cancel(false) ? next(queue) : raced.join().orElseThrow();
            assertThat(message.value()).isEqualTo("raced" + i);
            assertThat(message.deliveries()).isEqualTo(1);
        }
    }

    @Test
    void anInterruptedReceiveLosesNothing() {
        DistributedQueue<String> queue = queue(client, "interrupt");
        queue.enqueue("a");
        Thread.currentThread().interrupt();
        QueueMessage<String> message;
        try {
            message = next(queue);
        } catch (UnavailableException e) {
            message = null;
        }
        assertThat(Thread.interrupted()).isTrue();
        assertThat((message == null ? next(queue) : message).deliveries()).isEqualTo(1);
    }

    @Test
    void anIdleConsumerCallsNoFunction() {
        long before = completedCalls();
        assertThat(queue(client, "idle").receive(Duration.ofMillis(700))).isEmpty();
        // A call can be repeated if the shard's leader changes, and an earlier test may leave a call behind.
        assertThat(completedCalls() - before).isLessThanOrEqualTo(4);
    }

    private long completedCalls() {
        return cluster.running().stream()
                .mapToLong(member -> member.statistics().transactions())
                .sum();
    }

    @Test
    void listenersKeepTheirLimitAndRetryFailedMessages() {
        DistributedQueue<String> queue = queue(node, "listener").withRetryDelay(MOMENT);
        IntStream.range(0, 40).forEach(i -> queue.enqueue("m" + i));
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        AtomicInteger started = new AtomicInteger();
        List<String> handled = new CopyOnWriteArrayList<>();
        try (DistributedQueue.Listener listener = queue.listen(3, message -> {
            started.incrementAndGet();
            released.join();
            if (message.value().equals("m5") && message.deliveries() == 1) {
                throw new IllegalStateException("the first delivery fails");
            }
            handled.add(message.value());
        })) {
            await().atMost(PATIENCE).until(() -> started.get() == 3);
            Counts whileBlocked = queue.counts();
            released.complete(true);
            assertThat(whileBlocked).isEqualTo(new Counts(37, 0, 3, 0));
            await().atMost(PATIENCE).until(() -> handled.size() == 40);
        }
        assertThat(handled).doesNotHaveDuplicates();
        assertThat(queue.counts()).isEqualTo(EMPTY);
        queue.enqueue("after closing");
        assertThat(next(queue).deliveries()).isEqualTo(1);
    }

    @Test
    void aTransactionEnqueuesAndAcknowledgesAtomically() {
        DistributedQueue<String> in = queue(client, "in");
        DistributedQueue<String> out = queue(client, "out");
        in.enqueue("a");
        QueueMessage<String> message = next(in);
        Function<Transaction, Boolean> forward = tx -> {
            if (!tx.acknowledge(message)) {
                return false;
            }
            tx.enqueue(out, message.value());
            tx.enqueue(out, "later", HOUR);
            return true;
        };
        assertThatThrownBy(() -> client.store().transact(forward.andThen(done -> {
                    throw new IllegalStateException("rolled back");
                })))
                .hasMessage("rolled back");
        assertThat(out.counts()).isEqualTo(EMPTY);

        var waiting = queue(node, "out").receiveAsync(PATIENCE);
        assertThat(client.store().transact(forward)).isTrue();
        assertThat(client.store().transact(forward)).isFalse();
        assertThat(waiting.join().orElseThrow().value()).isEqualTo("a");
        assertThat(in.counts()).isEqualTo(EMPTY);
        assertThat(out.counts()).isEqualTo(new Counts(0, 1, 1, 0));
    }

    @Test
    void competingNodesProcessEachMessageOnceAcrossASplitAndAMerge() {
        List<Long> processed = new CopyOnWriteArrayList<>();
        var moving = inThread(() -> {
            splitAndMergeAt(queue(node, "contended").storeKey());
            return true;
        });
        onAllNodes(15, through -> {
            DistributedQueue<String> queue = queue(through, "contended");
            queue.enqueue("plain");
            through.store().transact(tx -> tx.enqueue(queue, "transactional"));
            QueueMessage<String> first = next(queue);
            QueueMessage<String> second = next(queue);
            assertThat(first.acknowledge()).isTrue();
            assertThat(through.store().<Boolean>transact(tx -> tx.acknowledge(second)))
                    .isTrue();
            processed.addAll(List.of(first.id(), second.id()));
        });
        moving.join();
        assertThat(processed).hasSize(120).doesNotHaveDuplicates();
        assertThat(queue(node, "contended").counts()).isEqualTo(EMPTY);
    }

    @Test
    void largeMessagesAreWrittenOnceAndLimitTheBatch() {
        DistributedQueue<Bytes> queue = client.queue("large", Codecs.bytes()).withVisibilityTimeout(HOUR);
        byte[] content = new byte[(2 << 20) + 1];
        new Random(1).nextBytes(content);
        Bytes large = Bytes.copyOf(content);
        ElastickvNode leader = cluster.node(cluster.awaitLeaderOf(queue.storeKey()));
        long logBytesAtStart = leader.metrics().logBytes();
        IntStream.range(0, 3).forEach(i -> queue.enqueue(large));
        if (TestEngine.isBuiltIn()) {
            // Two followers can commit the messages before the leader has written them to its own log.
            await().atMost(PATIENCE).until(() -> leader.metrics().logBytes() - logBytesAtStart >= 3L * large.length());
        }
        long logBytes = leader.metrics().logBytes();

        assertThat(values(queue.receive(10, PATIENCE))).containsExactly(large, large);
        assertThat(next(queue).reject(Duration.ZERO)).isTrue();
        assertThat(next(queue).value()).isEqualTo(large);
        assertThat(leader.metrics().logBytes() - logBytes).isLessThan(2L * large.length());
        assertThatThrownBy(() -> queue.enqueue(Bytes.copyOf(new byte[DistributedQueue.MAX_MESSAGE_BYTES + 1])))
                .isInstanceOf(InvalidRequestException.class);
        queue.clear();
    }

    @Test
    void aQueueIsListedUntilItIsCleared() {
        DistributedQueue<String> queue = queue(node, "listed {x}");
        queue(node, "listed {x}2").enqueue("of a queue with a longer name");
        List.of("a", "b").forEach(queue::enqueue);
        queue.enqueue("c", HOUR);
        QueueMessage<String> message = next(queue);
        assertThat(client.admin().collections(100, PATIENCE))
                .contains(new CollectionInfo(
                        CollectionInfo.Kind.QUEUE, "listed {x}", 3, Optional.of(new Counts(1, 1, 1, 0))));
        assertThat(client.admin().collections(1, PATIENCE))
                .extracting(CollectionInfo::kind)
                .doesNotHaveDuplicates();

        queue.clear();
        assertThat(client.admin().collections(100, PATIENCE))
                .extracting(CollectionInfo::name)
                .contains("listed {x}2")
                .doesNotContain("listed {x}");
        queue.enqueue("d");
        assertThat(values(queue.receive(10, PATIENCE))).containsExactly("d");
        assertThat(message.acknowledge()).isFalse();
    }

    @Test
    void setsAreListedWithTheirSizes() {
        List.of("a", "b").forEach(node.set("tags", Codecs.utf8())::add);
        node.sortedSet("tags", Codecs.utf8()).add("a", 1);
        assertThat(client.admin().collections(100, PATIENCE))
                .contains(
                        new CollectionInfo(CollectionInfo.Kind.SET, "tags", 2, Optional.empty()),
                        new CollectionInfo(CollectionInfo.Kind.SORTED_SET, "tags", 1, Optional.empty()));
    }

    @Test
    void aTopicIsListedWithTheSubscribersOfAllNodes() {
        try (var first = node.topic("news", Codecs.utf8()).subscribe(message -> {});
                var second = client.topic("news", Codecs.utf8()).subscribe(message -> {})) {
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(cluster.node(1).admin().collections(100, PATIENCE))
                            .contains(new CollectionInfo(CollectionInfo.Kind.TOPIC, "news", 2, Optional.empty())));
        }
    }

    @Test
    void closingANodeEndsItsWaits() {
        ElastickvNode leaving = cluster.startClient("leaving");
        DistributedQueue<String> queue = queue(leaving, "closing");
        var waiting = queue.receiveAsync(HOUR);
        DistributedQueue.Listener listener = queue.listen(2, message -> {});
        assertThat(queue.receive(MOMENT)).isEmpty();
        leaving.close();

        assertThatThrownBy(waiting::join).hasCauseInstanceOf(ElastickvException.class);
        assertThatThrownBy(() -> queue.enqueue("a")).isInstanceOf(UnavailableException.class);
        listener.close();
    }
}
