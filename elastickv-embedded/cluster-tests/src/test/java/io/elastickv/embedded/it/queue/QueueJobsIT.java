package io.elastickv.embedded.it.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedQueue.Counts;
import io.elastickv.api.DistributedQueue.Enqueued;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.EnqueueOptions;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.Transaction;
import io.elastickv.api.Watch;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests size limits, deduplication keys, cancellations and the details of dead letters on three members. */
final class QueueJobsIT extends ServicesFixture {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final EnqueueOptions KEYED = EnqueueOptions.defaults().deduplicate("key");

    private DistributedQueue<String> queue;

    private static DistributedQueue<String> queue(ElastickvNode through) {
        return through.queue("jobs", Codecs.utf8()).withVisibilityTimeout(HOUR);
    }

    @BeforeEach
    void startWithAnEmptyQueue() {
        queue = queue(client);
        queue.clear();
    }

    private QueueMessage<String> next() {
        return queue.receive(PATIENCE).orElseThrow();
    }

    private QueueMessage<String> nextForTheLastTime() {
        return queue.withMaxDeliveries(1).receive(PATIENCE).orElseThrow();
    }

    private long entries() {
        return NodeInternals.of(node).size(HiddenKeys.QUEUE).join();
    }

    private void assertOnlyTheHeadRemains() {
        assertThat(entries()).isOne();
    }

    private List<Long> enqueueAll(int count) {
        return IntStream.range(0, count).mapToObj(i -> queue.enqueueAsync("m" + i)).toList().stream()
                .map(CompletableFuture::join)
                .toList();
    }

    @Test
    void concurrentProducersFillAQueueExactlyToItsLimit() {
        AtomicInteger calls = new AtomicInteger();
        List<OverloadedException> refusals = new CopyOnWriteArrayList<>();
        onAllNodes(10, through -> {
            DistributedQueue<String> limited = queue(through).withMaxSize(25);
            try {
                if (calls.incrementAndGet() % 2 == 0) {
                    limited.enqueue("direct", HOUR);
                } else {
                    through.store().transact(List.of(limited.storeKey()), tx -> tx.enqueue(limited, "transactional"));
                }
            } catch (OverloadedException e) {
                refusals.add(e);
            }
        });
        assertThat(queue.counts().size()).isEqualTo(25);
        assertThat(refusals).hasSize(15).allMatch(e -> e.getMessage().contains("size limit of 25"));
    }

    @Test
    void aSizeLimitSeesTheUncommittedWritesOfATransaction() {
        DistributedQueue<String> limited = queue.withMaxSize(2);
        limited.enqueue("a");
        assertThatThrownBy(() -> client.store().transact(tx -> tx.enqueue(limited, "b") + tx.enqueue(limited, "c")))
                .isInstanceOf(OverloadedException.class);
        long b = limited.enqueue("b");
        QueueMessage<String> a = next();
        client.store().transact(tx -> tx.acknowledge(a) && tx.cancel(limited, tx.enqueue(limited, "c")));
        limited.enqueue("d");
        assertThatThrownBy(limited.enqueueAsync("e")::join).hasCauseInstanceOf(OverloadedException.class);
        assertThat(limited.cancel(b)).isTrue();
        limited.enqueue("f");
        assertThat(queue.receive(9, PATIENCE)).extracting(QueueMessage::value).containsExactly("d", "f");
        assertThatThrownBy(() -> queue.withMaxSize(0)).isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void aMessageHoldsItsKeyUntilItLeavesTheQueue() {
        List<Enqueued> results = new CopyOnWriteArrayList<>();
        onAllNodes(3, through -> results.add(queue(through).enqueue("first", KEYED)));
        assertThat(results).filteredOn(result -> !result.duplicate()).hasSize(1);
        Enqueued duplicate = new Enqueued(results.get(0).id(), true);
        assertThat(results).allMatch(result -> result.id() == duplicate.id());

        next().reject(Duration.ZERO);
        QueueMessage<String> first = next();
        assertThat(queue.withMaxSize(1).enqueueAsync("second", KEYED).join()).isEqualTo(duplicate);
        Enqueued second = client.store().transact(tx -> {
            assertThat(tx.enqueue(queue, "second", KEYED)).isEqualTo(duplicate);
            tx.acknowledge(first);
            return tx.enqueue(queue, "second", KEYED.delay(HOUR));
        });
        assertThat(queue.cancel(second.id())).isTrue();
        assertThat(queue.cancel(queue.enqueue("third", KEYED).id())).isTrue();
        assertOnlyTheHeadRemains();
    }

    @Test
    void aDeadLetterDoesNotKeepOutNewMessagesWithItsKey() {
        queue.enqueue("dead", KEYED);
        nextForTheLastTime().reject(Duration.ZERO);
        Enqueued successor = queue.enqueue("successor", KEYED);
        assertThat(successor.duplicate()).isFalse();
        assertThat(queue.purgeDeadLetters()).isOne();
        assertThat(queue.enqueue("duplicate", KEYED)).isEqualTo(new Enqueued(successor.id(), true));
        next().acknowledge();
        assertOnlyTheHeadRemains();
    }

    @Test
    void aKeyWithAWindowOutlivesItsMessageAndThenDisappears() {
        EnqueueOptions brief = EnqueueOptions.defaults().deduplicate("key", Duration.ofMillis(1));
        queue.enqueue("a", brief);
        next().acknowledge();
        await().atMost(PATIENCE).until(() -> entries() == 1);

        long id = queue.enqueue("b", brief.deduplicate("key", HOUR)).id();
        next().acknowledge();
        assertThat(queue.enqueue("b", brief)).isEqualTo(new Enqueued(id, true));
        assertThatThrownBy(() -> brief.deduplicate("")).isInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> brief.deduplicate("key", Duration.ZERO)).isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void aMessageCanBeCancelledInEveryState() {
        List<Long> ids = new ArrayList<>(enqueueAll(5));
        ids.add(queue.enqueue("delayed", HOUR));
        nextForTheLastTime().reject(Duration.ZERO);
        next().reject(HOUR);
        QueueMessage<String> inFlight = next();
        next().extend(HOUR.plus(HOUR));
        assertThat(queue.counts()).isEqualTo(new Counts(1, 2, 2, 1));

        assertThat(ids).allMatch(queue::cancel).noneMatch(queue::cancel);
        assertThat(List.of(-1L, 0L, Long.MAX_VALUE - 1, Long.MIN_VALUE)).noneMatch(queue::cancel);
        assertThat(inFlight.acknowledge()).isFalse();
        assertOnlyTheHeadRemains();
    }

    @Test
    void neighboringCancellationsShareOneEntryAndKeepTheOrder() {
        List<Long> ids = enqueueAll(600);
        List<Long> cancelled = new ArrayList<>(ids);
        List<Long> kept = List.of(ids.get(1), ids.get(300), ids.get(301));
        cancelled.removeAll(kept);
        Collections.shuffle(cancelled, new Random(1));
        assertThat(cancelled.stream().map(queue::cancelAsync).toList()).allMatch(CompletableFuture::join);
        assertThat(entries()).as("the head, three messages and two gaps").isEqualTo(6);
        assertThat(queue.cancel(ids.get(100))).isFalse();

        long last = queue.enqueue("last");
        List<QueueMessage<String>> received = queue.receive(9, PATIENCE);
        assertThat(received).extracting(QueueMessage::id).containsExactly(kept.get(0), kept.get(1), kept.get(2), last);
        received.forEach(QueueMessage::acknowledge);
        assertOnlyTheHeadRemains();
    }

    @Test
    void aDeadLetterHasItsReasonAndCanBeRequeuedAlone() {
        Instant before = Instant.now().minusMillis(1);
        List<Long> ids = enqueueAll(3);
        Instant after = Instant.now();
        nextForTheLastTime().reject(HOUR, "x".repeat(499) + "\uD83D\uDE00");
        nextForTheLastTime().reject(HOUR);
        QueueMessage<String> slow = nextForTheLastTime();
        assertThat(slow.deadLetterReason()).isEmpty();
        assertThat(queue.requeueDeadLetter(slow.id())).isFalse();
        slow.extend(Duration.ofMillis(1));
        await().atMost(PATIENCE).until(() -> queue.counts().deadLetters() == 3);
        assertThat(queue.deadLetters(9))
                .extracting(message -> message.deadLetterReason().orElseThrow())
                .containsExactly(
                        "x".repeat(499),
                        "The consumer rejected the last delivery.",
                        "The visibility timeout of the last delivery passed.");

        assertThat(queue.requeueDeadLetter(ids.get(1))).isTrue();
        assertThat(queue.requeueDeadLetter(ids.get(1))).isFalse();
        QueueMessage<String> again = next();
        assertThat(List.of(again.id(), again.value(), again.deliveries())).containsExactly(ids.get(1), "m1", 1);
        assertThat(again.bytes()).isEqualTo(b("m1"));
        assertThat(again.enqueuedAt().orElseThrow()).isBetween(before, after);
        assertThat(queue.counts()).isEqualTo(new Counts(0, 0, 1, 2));
    }

    @Test
    void theExceptionOfAHandlerBecomesTheReason() {
        queue.enqueue("a");
        try (DistributedQueue.Listener ignored = queue.withMaxDeliveries(1).listen(1, message -> {
            throw new IllegalStateException("no such customer");
        })) {
            await().atMost(PATIENCE).until(() -> queue.counts().deadLetters() == 1);
        }
        assertThat(queue.deadLetters(1).get(0).deadLetterReason())
                .contains("java.lang.IllegalStateException: no such customer");
    }

    @Test
    void aWatchOnAllKeysDoesNotSeeTheEntriesOfAClearedQueue() {
        queue.enqueue("a");
        Watch<Bytes, Bytes> all = node.watchPrefix(Bytes.empty());
        List<Bytes> seen = new CopyOnWriteArrayList<>();
        // The marker is in the queue's slot, so its change follows those of the queue.
        Bytes marker = b("{jobs}marker");
        try (Watch.Registration ignored = all.from(all.now()).listen(change -> seen.add(change.key()))) {
            queue.clear();
            node.store().put(marker, b("v"));
            await().atMost(PATIENCE).until(() -> seen.contains(marker));
        }
        assertThat(seen).containsExactly(marker);
    }

    @Test
    void aMessageCountsAsTwoKeysOfATransaction() {
        int count = Transaction.MAX_KEYS / 2;
        node.store().transact(tx -> {
            IntStream.range(1, count).forEach(i -> tx.enqueue(queue(node), "m", Duration.ofMillis(1)));
            return true;
        });
        queue.enqueue("m");
        List<QueueMessage<String>> received = new ArrayList<>();
        while (received.size() < count) {
            received.addAll(queue(node).receive(count, PATIENCE));
        }
        assertThat(node.store().<Boolean>transact(tx -> received.stream().allMatch(tx::acknowledge)))
                .isTrue();
        assertOnlyTheHeadRemains();
    }
}
