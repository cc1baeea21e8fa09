package io.elastickv.embedded.it.queue;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.Topic;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.KeyspaceEvents;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Tests topics on three members and a node without storage. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TopicsOnClusterIT extends ServicesFixture {

    private static BlockingQueue<Object> subscribe(ElastickvNode through, String name) {
        BlockingQueue<Object> events = new LinkedBlockingQueue<>();
        through.topic(name, Codecs.int64()).subscribe(events::add, events::add, () -> events.add("gap"));
        return events;
    }

    @Test
    @Order(1)
    void messagesAndWaitingConsumersSurviveASplitAndAMerge() throws Exception {
        BlockingQueue<Object> onMember = subscribe(cluster.node(1), "moving");
        BlockingQueue<Object> onClient = subscribe(client, "moving");
        Topic<Long> topic = client.topic("moving", Codecs.int64());
        DistributedQueue<Long> queue = client.queue("moving", Codecs.int64());
        var waiting = queue.receiveAsync(PATIENCE.multipliedBy(4));
        var reshaped = inThread(() -> {
            if (cluster.isElastic()) {
                splitAndMergeAt(b("moving"));
            }
            return true;
        });
        long published = 0;
        while (!reshaped.isDone() || published < 20) {
            topic.publish(published++);
        }
        reshaped.join();
        node.store().transact(tx -> {
            tx.publish(topic, -1L);
            return tx.enqueue(node.queue("moving", Codecs.int64()), 7L);
        });

        for (long i = 0; i <= published; i++) {
            assertThat(onMember.poll(60, SECONDS)).isEqualTo(i < published ? i : -1);
            assertThat(onClient.poll(60, SECONDS)).isEqualTo(i < published ? i : -1);
        }
        assertThat(waiting.join().map(QueueMessage::value)).contains(7L);
    }

    /** This test runs last, because clearing the store causes a gap for all subscribers. */
    @Test
    @Order(2)
    void theSettingForNotificationsIsStoredAgainAfterTheStoreIsCleared() {
        MessageBus bus = MessageBus.find(node).orElseThrow();
        bus.storeKeyspaceEvents(KeyspaceEvents.parse("Eg"), PATIENCE).join();
        node.store().clear();
        bus.refreshKeyspaceEvents();
        await().atMost(PATIENCE)
                .until(() -> NodeInternals.of(node).size(HiddenKeys.SETTING).join() == 1);
    }
}
