package io.elastickv.embedded.internal.node;

import static io.elastickv.embedded.internal.node.SplitCluster.PATIENCE;
import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.KeySlot;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.ShardStore;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests ranges across a map that all three replicas have indexed. */
@Tag("ci")
class MapIndexIT {

    private static final String NAME = "events";
    private static final KeyInterval ALL = KeyInterval.withPrefix(ReservedKeys.mapPrefix(NAME));
    private static final int KEYS = 1_000;

    private final LocalCluster cluster = LocalCluster.builder()
            .shards(1)
            .drivesPlacement()
            .requestTimeout(PATIENCE)
            .startAndAwaitReady();
    private final NavigableMap<Long, String> model = new TreeMap<>();
    private final Random random = new Random(1);

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void rangesFollowWritesASplitAMergeAndAClear() {
        cluster.node(0).admin().setAutomation(Automation.OFF, PATIENCE);
        writeAndCheck();
        indexFirstShard();
        writeAndCheck();

        cluster.node(0).admin().splitShard(0, KeySlot.COUNT / 2 + 1, PATIENCE);
        writeAndCheck();
        indexFirstShard();
        writeAndCheck();

        cluster.node(0).admin().mergeShards(0, PATIENCE);
        writeAndCheck();
        indexFirstShard();
        writeAndCheck();

        map(0).clear();
        model.clear();
        writeAndCheck();
    }

    /** Starts the builds instead of waiting five seconds for each node's own review. The nodes finish the builds. */
    private void indexFirstShard() {
        await().atMost(PATIENCE).until(() -> {
            boolean indexed = true;
            for (EmbeddedNode node : nodes(cluster)) {
                ShardStore store = node.hosts().get(0).stateMachine().store();
                indexed &= store.orderedKeys(ALL, false, 1) != null;
                store.reviewIndexes(0);
            }
            return indexed;
        });
    }

    private void writeAndCheck() {
        NavigableMap<Long, String> added = new TreeMap<>();
        random.longs(200, 0, KEYS).forEach(key -> added.put(key, "v" + random.nextInt()));
        map(0).putAll(added);
        model.putAll(added);
        List<Long> removed = random.longs(100, 0, KEYS).boxed().toList();
        map(1).removeAll(removed);
        removed.forEach(model::remove);

        for (int node = 0; node < cluster.size(); node++) {
            long bound = random.nextLong(KEYS);
            assertThat(map(node).range().from(bound).list(KEYS))
                    .isEqualTo(List.copyOf(model.tailMap(bound, true).entrySet()));
            assertThat(map(node).range().before(bound).reversed().list(KEYS))
                    .isEqualTo(List.copyOf(
                            model.headMap(bound, false).descendingMap().entrySet()));
        }
    }

    private DistributedMap<Long, String> map(int node) {
        return cluster.node(node).map(NAME, OrderedCodecs.int64(), Codecs.utf8());
    }
}
