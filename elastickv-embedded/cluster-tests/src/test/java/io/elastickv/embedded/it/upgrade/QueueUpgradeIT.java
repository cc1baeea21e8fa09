package io.elastickv.embedded.it.upgrade;

import static io.elastickv.embedded.ServicesFixture.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedQueue.Counts;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.EnqueueOptions;
import io.elastickv.api.ImportMode;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.QueueMessage;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the operations of cluster version 4 on messages that cluster version 3 has stored. */
@Timeout(120)
final class QueueUpgradeIT {
    private static final Duration HOUR = Duration.ofHours(1);

    /** This number of timers needs several batches to get their locators. */
    private static final int DELAYED = 1_100;

    private static DistributedQueue<String> queue(ElastickvNode node) {
        return node.queue("jobs", Codecs.utf8()).withVisibilityTimeout(HOUR);
    }

    private static long entries(ElastickvNode node) {
        return NodeInternals.of(node).size(HiddenKeys.QUEUE).join();
    }

    @Test
    void messagesOfTheThirdVersionSupportTheNewOperations(@TempDir Path directory) {
        AtomicInteger version = new AtomicInteger(ClusterVersion.THIRD);
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(1)
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.maxClusterVersion(version.get()))
                .startAndAwaitReady()) {
            DistributedQueue<String> before = queue(cluster.node(0));
            List<Long> ids = new ArrayList<>();
            List.of("dead", "in flight", "a", "b", "c").forEach(value -> ids.add(before.enqueue(value)));
            List<Long> delayed =
                    IntStream.range(0, DELAYED).mapToObj(i -> before.enqueueAsync("d", HOUR)).toList().stream()
                            .map(CompletableFuture::join)
                            .toList();
            before.withMaxDeliveries(1).receive(PATIENCE).orElseThrow().reject(HOUR, "not stored yet");
            assertThat(before.receive(PATIENCE).orElseThrow().enqueuedAt()).isEmpty();
            assertThat(entries(cluster.node(0)))
                    .as("the head, the messages and the timers, as in release 0.2.0")
                    .isEqualTo(1 + (5 + DELAYED) + (2 + DELAYED));
            Path backup = directory.resolve("backup");
            cluster.node(0).backups().exportTo(backup, PATIENCE);
            List<CompletableFuture<?>> early = List.of(
                    before.cancelAsync(ids.get(2)), before.withMaxSize(9_999).enqueueAsync("early"));
            long issuedAfterTheBackup = before.enqueue("lost");
            assertThat(early)
                    .as("new operations wait without delaying the others")
                    .noneMatch(CompletableFuture::isDone);
            cluster.node(0).backups().importFrom(backup, ImportMode.OVER_EXISTING, PATIENCE);

            cluster.stop(0);
            version.set(ClusterVersion.FOURTH);
            ElastickvNode node = cluster.restart(0);
            node.awaitReady(PATIENCE);
            DistributedQueue<String> queue = queue(node);
            assertThat(queue.cancel(ids.get(3))).isTrue();
            assertThat(node.store().<Boolean>transact(List.of(queue.storeKey()), tx -> tx.cancel(queue, ids.get(1))))
                    .isTrue();
            assertThat(queue.deadLetters(1).get(0).deadLetterReason()).isEmpty();
            assertThat(queue.requeueDeadLetter(ids.get(0))).isTrue();
            assertThatThrownBy(() -> queue.withMaxSize(DELAYED + 3).enqueue("refused"))
                    .isInstanceOf(OverloadedException.class);
            assertThat(delayed.stream().map(queue::cancelAsync).toList()).allMatch(CompletableFuture::join);
            queue.withMaxSize(4).enqueue("new", EnqueueOptions.defaults().deduplicate("key"));
            List<QueueMessage<String>> received = queue.receive(9, PATIENCE);
            assertThat(received).extracting(QueueMessage::value).containsExactly("dead", "a", "c", "new");
            assertThat(received)
                    .extracting(message -> message.enqueuedAt().isPresent())
                    .containsExactly(false, false, false, true);
            received.forEach(QueueMessage::acknowledge);
            assertThat(entries(node)).isOne();

            node.backups().importFrom(backup, ImportMode.OVER_EXISTING, PATIENCE);
            assertThat(queue.enqueue("restored")).isGreaterThan(issuedAfterTheBackup);
            assertThat(queue.cancel(delayed.get(DELAYED - 1))).isTrue();
            assertThat(queue.counts()).isEqualTo(new Counts(4, DELAYED - 1, 1, 1));
        }
    }
}
