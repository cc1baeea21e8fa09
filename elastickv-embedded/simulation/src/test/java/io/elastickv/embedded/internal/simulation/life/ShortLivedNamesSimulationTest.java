package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.PATIENCE;
import static io.elastickv.embedded.internal.simulation.life.ShortLivedNames.index;
import static io.elastickv.embedded.internal.simulation.life.ShortLivedNames.map;
import static io.elastickv.embedded.internal.simulation.life.ShortLivedNames.queue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.CollectionInfo;
import io.elastickv.api.EnqueueOptions;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.MapIndex;
import io.elastickv.api.QueueMessage;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that a name leaves nothing behind, for each leak that {@link NameSoakSimulationTest} has shown. */
@Tag("simulation")
class ShortLivedNamesSimulationTest {
    private static final long MINUTE = 60 * SECOND;

    @BeforeAll
    static void prepare() {
        InstanceLogs.install();
    }

    @Test
    void onlyEmptyAndUnusedQueuesAreRemoved() {
        Scripts.script(life -> {
            Instance lone = startIdle(life, 1);
            List<String> handled = new ArrayList<>();
            lone.tell(node -> {
                queue(node, "awaited").listen(1, message -> handled.add(message.value()));
                List.of("awaited", "ready", "received", "dead")
                        .forEach(name -> queue(node, name).enqueue(name));
                queue(node, "delayed").enqueue("delayed", Duration.ofHours(1));
                assertThat(queue(node, "received")
                                .withVisibilityTimeout(Duration.ofHours(1))
                                .receive(PATIENCE))
                        .isPresent();
                assertThat(queue(node, "dead").withMaxDeliveries(1).receive(PATIENCE))
                        .isPresent();
                queue(node, "deduplicating")
                        .enqueue("once", EnqueueOptions.defaults().deduplicate("key", Duration.ofHours(1)));
                queue(node, "deduplicating").receive(PATIENCE).orElseThrow().acknowledge();
            });
            // The queues are more than one step of the sweeper reads. Their consumers' waits remain at the leader.
            for (int i = 0; i < 40; i++) {
                ShortLivedNames.QUEUE.use(lone, lone, "drained-" + i);
            }
            QueueMessage<String> stale = lone.ask(node -> {
                queue(node, "reused").enqueue("old");
                QueueMessage<String> message =
                        queue(node, "reused").receive(PATIENCE).orElseThrow();
                message.acknowledge();
                return message;
            });

            life.pass(6 * MINUTE);
            assertThat(queues(lone)).contains("drained-0", "reused");
            ShortLivedNames.QUEUE.use(lone, lone, "drained-0");
            life.pass(5 * MINUTE);

            List<String> kept =
                    List.of("awaited", "dead", "deduplicating", "delayed", "drained-0", "ready", "received");
            assertThat(queues(lone)).isEqualTo(kept);
            assertThat(entries(lone, HiddenKeys.DIRECTORY)).isEqualTo(kept.size());
            lone.tell(node -> {
                assertThat(queue(node, "reused").enqueue("new")).isNotEqualTo(stale.id());
                assertThat(queue(node, "reused").cancel(stale.id())).isFalse();
                assertThat(queue(node, "reused").receive(PATIENCE).orElseThrow().value())
                        .isEqualTo("new");
                assertThat(queue(node, "ready").receive(PATIENCE).orElseThrow().value())
                        .isEqualTo("ready");
                queue(node, "awaited").enqueue("again");
            });
            life.eventually(() -> assertThat(handled).containsExactly("awaited", "again"));
        });
    }

    @Test
    void aDroppedIndexLeavesNothingOnTheHeap() {
        Scripts.script(life -> {
            Instance lone = startIdle(life, 1);
            long before = heapOfIndexes(life);
            for (int i = 0; i < 5; i++) {
                ShortLivedNames.INDEX.use(lone, lone, "map-" + i);
            }
            life.pass(2 * SECOND);
            assertThat(heapOfIndexes(life)).isEqualTo(before);

            lone.tell(node -> index(node, "kept").count());
            assertThat(heapOfIndexes(life)).isGreaterThan(before);
        });
    }

    @Test
    void droppingAnIndexAffectsOnlyTheEarlierDeclarationsOfOneNode() {
        Scripts.script(life -> {
            Instance one = startIdle(life, 2);
            Instance other = life.all().get(1);
            other.tell(node -> other.join(map(node, "map").async().putAll(Map.of("a", "x", "b", "y"))));
            other.tell(node -> index(node, "map"));
            MapIndex<String, String, String> dropped = one.ask(node -> index(node, "map"));

            one.tell(node -> dropped.equalTo("x").drop());

            assertThatThrownBy(() -> one.tell(node -> dropped.count()))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("dropped");
            other.tell(node -> assertThat(index(node, "map").keys(10)).containsExactly("a", "b"));
            one.tell(node -> {
                MapIndex<String, String, String> again = index(node, "map");
                dropped.drop();
                assertThat(again.keys(10)).containsExactly("a", "b");
            });
        });
    }

    private static Instance startIdle(Life life, int instances) {
        life.isIdle = true;
        life.shards = 1;
        return life.startSettled(instances).get(0);
    }

    private static List<String> queues(Instance instance) {
        return instance.ask(node -> node.admin().collections(100, PATIENCE)).stream()
                .map(CollectionInfo::name)
                .toList();
    }

    private static long entries(Instance instance, byte space) {
        return NodeInspection.shards(instance.node).values().stream()
                .map(shard -> shard.stateMachine().store())
                .mapToLong(store -> store.keys(
                                0, KeySlot.COUNT - 1, HiddenKeys.prefix(space).toByteArray(), 100)
                        .size())
                .sum();
    }

    private static long heapOfIndexes(Life life) {
        return HeapCensus.of(life).entrySet().stream()
                .filter(field ->
                        field.getKey().contains(".index.") || field.getKey().contains(".MapChanges$"))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }
}
