package io.elastickv.embedded.it.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Backups.Progress;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.EnqueueOptions;
import io.elastickv.api.ImportMode;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.QueueMessage;
import io.elastickv.embedded.Ballast;
import io.elastickv.embedded.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the work queue on a full node, in a backup and with a long backlog. */
class QueueLimitsIT {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Test
    void consumersEmptyAQueueOnAFullNode() {
        try (LocalCluster cluster = Ballast.smallCluster(1)) {
            DistributedQueue<String> queue = cluster.node(0).queue("jobs", Codecs.utf8());
            List.of("a", "b", "c").forEach(queue::enqueue);
            EnqueueOptions keyed = EnqueueOptions.defaults().deduplicate("key");
            List<Long> unwanted = List.of(
                    queue.enqueue("", keyed).id(), queue.enqueue(""), queue.enqueue(""), queue.enqueue("", PATIENCE));
            Ballast.fill(cluster);
            assertThatThrownBy(() -> queue.enqueue("d")).isInstanceOf(OverloadedException.class);

            cluster.node(0)
                    .topic("news", Codecs.utf8())
                    .publish("a topic stores nothing, so a full node accepts the message");
            assertThat(queue.enqueue("d", keyed).duplicate()).isTrue();
            assertThat(cluster.store(0).<Boolean>transact(tx -> tx.cancel(queue, unwanted.get(2))))
                    .isTrue();
            assertThat(unwanted).map(queue::cancel).containsExactly(true, true, false, true);
            QueueMessage<String> dead =
                    queue.withMaxDeliveries(1).receive(PATIENCE).orElseThrow();
            assertThat(dead.reject(Duration.ZERO, "a reason")).isTrue();
            assertThat(queue.requeueDeadLetter(dead.id())).isTrue();
            assertThat(queue.receive(PATIENCE).orElseThrow().reject(Duration.ZERO))
                    .isTrue();
            for (int i = 0; i < 3; i++) {
                QueueMessage<String> message = queue.receive(PATIENCE).orElseThrow();
                // The refused messages share calls with the operations of the consumer.
                var refused = List.of(queue.enqueueAsync("e"), queue.enqueueAsync("f"));
                assertThat(message.extend(PATIENCE)).isTrue();
                refused.forEach(each -> assertThatThrownBy(each::join).hasCauseInstanceOf(OverloadedException.class));
                assertThat(message.acknowledge()).isTrue();
            }
            assertThat(queue.counts().size()).isZero();
        }
    }

    @Test
    void anImportReplacesAQueueAndKeepsTheStatesOfItsMessages(@TempDir Path directory) {
        try (LocalCluster cluster =
                LocalCluster.builder().nodes(1).requestTimeout(PATIENCE).startAndAwaitReady()) {
            ElastickvNode node = cluster.node(0);
            DistributedQueue<String> queue = node.queue("jobs", Codecs.utf8());
            List.of("dead", "ready").forEach(queue::enqueue);
            queue.enqueue("delayed", Duration.ofHours(1));
            queue.withMaxDeliveries(1).receive(PATIENCE).orElseThrow().reject(Duration.ZERO);
            Path file = directory.resolve("backup");
            node.backups().exportTo(file, PATIENCE);
            node.store().clear();
            assertThat(node.admin().collections(10, PATIENCE)).isEmpty();
            queue.enqueue("replaced");

            node.backups().importFrom(file, ImportMode.OVER_EXISTING, PATIENCE);
            assertThat(queue.counts()).isEqualTo(new DistributedQueue.Counts(1, 1, 0, 1));
            assertThat(queue.receive(10, PATIENCE))
                    .extracting(QueueMessage::value)
                    .containsExactly("ready");
        }
    }

    @Test
    void noImportMakesAQueueRepeatAnId(@TempDir Path directory) {
        try (LocalCluster cluster =
                LocalCluster.builder().nodes(1).requestTimeout(PATIENCE).startAndAwaitReady()) {
            ElastickvNode node = cluster.node(0);
            DistributedQueue<String> queue = node.queue("jobs", Codecs.utf8());
            List<Long> ids = new ArrayList<>();
            // Each backup is imported twice, and each later backup is taken of a restored queue.
            for (int generation = 0; generation < 3; generation++) {
                ids.add(queue.enqueue("kept " + generation));
                Path file = directory.resolve("backup" + generation);
                node.backups().exportTo(file, PATIENCE);
                for (ImportMode mode : List.of(ImportMode.INTO_EMPTY, ImportMode.OVER_EXISTING)) {
                    ids.addAll(List.of(queue.enqueue("lost"), queue.enqueue("lost", PATIENCE)));
                    if (mode == ImportMode.INTO_EMPTY) {
                        node.store().clear();
                    }
                    node.backups().importFrom(file, mode, PATIENCE);
                }
            }
            ids.add(queue.enqueue("last"));
            assertThat(queue.receive(10, PATIENCE))
                    .extracting(QueueMessage::value)
                    .containsExactly("kept 0", "kept 1", "kept 2", "last");
            queue.clear();
            ids.add(queue.enqueue("after clear"));
            assertThat(ids).doesNotHaveDuplicates();
        }
    }

    @Test
    void aConsumerThatRunsDuringAnImportMissesNoMessage(@TempDir Path directory) {
        try (LocalCluster cluster =
                LocalCluster.builder().nodes(1).requestTimeout(PATIENCE).startAndAwaitReady()) {
            ElastickvNode node = cluster.node(0);
            DistributedQueue<String> queue = node.queue("jobs", Codecs.utf8());
            int count = 24; // The messages are large, so that the import reports its progress several times.
            for (int i = 0; i < count; i++) {
                queue.enqueue("x".repeat(400_000), Duration.ofMillis(i % 8 == 0 ? 1 : 0));
            }
            Path file = directory.resolve("backup");
            node.backups().exportTo(file, PATIENCE);
            node.store().clear();

            Set<Long> received = ConcurrentHashMap.newKeySet();
            Runnable consume = () -> {
                List<QueueMessage<String>> messages;
                do {
                    messages = queue.receive(count, Duration.ofMillis(100));
                    messages.forEach(message -> received.add(message.id()));
                } while (!messages.isEmpty());
            };
            node.backups().importFrom(file, ImportMode.INTO_EMPTY, PATIENCE.multipliedBy(4), progress -> {
                if (progress.stage() == Progress.Stage.IMPORTING) {
                    consume.run();
                }
            });
            consume.run();
            assertThat(received).hasSize(count);
        }
    }

    /** {@code -Delastickv.queue.backlog} sets the number of messages. */
    @Test
    @Tag("soak")
    void aLongBacklogIsDeliveredInOrder() {
        long backlog = Long.getLong("elastickv.queue.backlog", 1_000_000);
        try (LocalCluster cluster =
                LocalCluster.builder().nodes(1).requestTimeout(PATIENCE).startAndAwaitReady()) {
            DistributedQueue<Long> queue = cluster.node(0).queue("backlog", Codecs.int64());
            long startNanos = System.nanoTime();
            for (long from = 0; from < backlog; from += 2_000) {
                LongStream.range(from, Math.min(backlog, from + 2_000))
                        .mapToObj(queue::enqueueAsync)
                        .toList()
                        .forEach(CompletableFuture::join);
            }
            assertThat(queue.counts().ready()).isEqualTo(backlog);
            long filledNanos = System.nanoTime();
            long expected = 0;
            while (expected < backlog / 2) {
                List<CompletableFuture<Boolean>> acknowledgements = new ArrayList<>();
                for (QueueMessage<Long> message : queue.receive(256, PATIENCE)) {
                    assertThat(message.value()).isEqualTo(expected++);
                    acknowledgements.add(message.acknowledgeAsync());
                }
                assertThat(acknowledgements).isNotEmpty().allMatch(CompletableFuture::join);
            }
            assertThat(queue.counts().ready()).isEqualTo(backlog - expected);
            long consumedNanos = System.nanoTime();
            queue.clear();
            assertThat(queue.counts().size()).isZero();
            System.out.printf(
                    "filled in %s, consumed half in %s, cleared in %s%n",
                    Duration.ofNanos(filledNanos - startNanos),
                    Duration.ofNanos(consumedNanos - filledNanos),
                    Duration.ofNanos(System.nanoTime() - consumedNanos));
        }
    }
}
