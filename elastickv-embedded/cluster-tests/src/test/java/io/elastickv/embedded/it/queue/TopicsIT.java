package io.elastickv.embedded.it.queue;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.Topic;
import io.elastickv.api.Watch;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;

/** Tests the Java API of topics on one node with several shards. */
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TopicsIT {
    private static LocalCluster cluster;
    private static ElastickvNode node;

    private final BlockingQueue<Object> events = new LinkedBlockingQueue<>();

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().nodes(1).shards(4).startAndAwaitReady();
        node = cluster.node(0);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private Watch.Registration record(Topic<?> topic) {
        return topic.subscribe(events::add, events::add, () -> events.add("gap"));
    }

    private void expect(Object... expected) throws InterruptedException {
        for (Object event : expected) {
            assertThat(events.poll(60, SECONDS)).isEqualTo(event);
        }
    }

    @Test
    void aTransactionPublishesAllOfItsMessagesOrNoneAndStoresNone() throws InterruptedException {
        Topic<String> topic = node.topic("transactions", Codecs.utf8());
        topic.publish("before the subscription");
        record(topic);
        assertThatThrownBy(() -> node.store().transact(tx -> {
                    tx.publish(topic, "aborted");
                    throw new IllegalStateException("abort");
                }))
                .hasMessage("abort");
        node.store().transact(tx -> {
            for (String text : new String[] {"a", "b", "c"}) {
                tx.put(Bytes.utf8(text), Bytes.utf8("a key in another shard"));
                tx.publish(topic, text);
            }
            return true;
        });
        topic.publishAsync("last").join();
        expect("a", "b", "c", "last");
        assertThat(NodeInternals.of(node).size(HiddenKeys.MESSAGE).join()).isZero();
    }

    @Test
    void aSubscriptionContinuesAfterAnUnreadableMessage() throws InterruptedException {
        Topic<Long> numbers = node.topic("numbers", Codecs.int64());
        record(numbers);
        node.topic("numbers", Codecs.utf8()).publish("not a number");
        numbers.publish(7L);
        assertThat(events.poll(60, SECONDS)).isInstanceOf(CodecException.class);
        expect(7L);
    }

    @Test
    void aClosedRegistrationReceivesNothingMore() throws InterruptedException {
        Topic<String> topic = node.topic("closed", Codecs.utf8());
        record(topic).close();
        topic.publish("unheard");
        record(topic);
        topic.publish("heard");
        expect("heard");
    }

    /** This test runs last, because clearing the store can also cause a gap for the subscribers of the next test. */
    @Test
    @Order(Integer.MAX_VALUE)
    void aResetOfTheWatchIsReportedAsAGap() throws InterruptedException {
        Topic<String> topic = node.topic("gaps", Codecs.utf8());
        record(topic);
        node.store().clear();
        expect("gap");
        await().atMost(Duration.ofSeconds(60)).until(() -> {
            topic.publish("again");
            return events.contains("again");
        });
    }

    @Test
    void anOversizedMessageIsRefused() {
        assertThatThrownBy(() -> node.topic("large", Codecs.utf8()).publish("x".repeat(Topic.MAX_MESSAGE_BYTES)))
                .isInstanceOf(InvalidRequestException.class);
    }
}
