package io.elastickv.embedded.internal.placement.load;

import io.elastickv.api.ClusterLoads;
import io.elastickv.api.HotKeyInfo;
import io.elastickv.api.NodeLoadInfo;
import io.elastickv.api.ShardLoadInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.plan.model.HotKey;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.RelievedKey;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Converts a {@link LoadTable} to the load types of the public API. */
public final class LoadInfos {

    private LoadInfos() {}

    /**
     * Returns the loads of the shards in the catalog and of the nodes that have reported.
     *
     * @param nowMillis the current time on the clock that the table uses
     * @param asOf the timestamp to put in the result
     */
    public static ClusterLoads of(LoadTable table, CatalogState catalog, long nowMillis, Instant asOf) {
        SortedMap<Integer, ShardLoadStats> shards = table.shards(nowMillis);
        List<ShardLoadInfo> shardInfos = new ArrayList<>();
        catalog.shards().values().stream()
                .sorted(Comparator.comparingInt(shard -> shard.slots().first()))
                .forEach(shard ->
                        shardInfos.add(of(shard.id(), shard.slots(), shard.relieved(), shards.get(shard.id()))));
        Predicate<String> active = name -> {
            CatalogNode known = catalog.nodes().get(name);
            return known == null || known.lifecycle() == NodeState.Lifecycle.ACTIVE;
        };
        return new ClusterLoads(asOf, nodes(table.nodes(nowMillis), active), shardInfos);
    }

    /** Returns the loads of a cluster without a catalog, whose only shard owns the given slots. */
    public static ClusterLoads ofOneShard(LoadTable table, int shard, SlotRange slots, long nowMillis) {
        return new ClusterLoads(
                Instant.ofEpochMilli(nowMillis),
                nodes(table.nodes(nowMillis), name -> true),
                List.of(of(shard, slots, List.of(), table.shards(nowMillis).get(shard))));
    }

    private static ShardLoadInfo of(
            int shard, SlotRange slots, Collection<RelievedKey> relieved, @Nullable ShardLoadStats stats) {
        if (stats == null) {
            return new ShardLoadInfo(shard, List.of(slots), Optional.empty(), 0, 0, 0, 0, 0, 0, 0, List.of());
        }
        return new ShardLoadInfo(
                shard,
                List.of(slots),
                Optional.ofNullable(stats.leader()),
                stats.readsPerSecond(),
                stats.writesPerSecond(),
                stats.bytesPerSecond(),
                stats.applyNanosPerSecond() / 1e9,
                stats.steadyOpsPerSecond(),
                stats.entries(),
                stats.sizeBytes(),
                keys(relieved, stats.hotKeys()));
    }

    private static List<HotKeyInfo> keys(Collection<RelievedKey> relievedKeys, List<HotKey> hot) {
        List<HotKeyInfo> keys = new ArrayList<>();
        for (HotKey key : hot) {
            if (key.kind() != HotKey.Kind.KEY) {
                continue;
            }
            boolean relieved = relievedKeys.contains(new RelievedKey(key.slot(), key.key()));
            keys.add(new HotKeyInfo(key.slot(), key.key(), key.shareOfSlot(), relieved));
        }
        for (RelievedKey key : relievedKeys) {
            if (keys.stream().noneMatch(each -> each.key().equals(key.key()))) {
                keys.add(new HotKeyInfo(key.slot(), key.key(), 0, true));
            }
        }
        // The pages of a collection mean nothing to an operator, and the collection's own key is listed anyway.
        keys.removeIf(info -> HiddenKeys.spaceOf(info.key()) == HiddenKeys.PAGE);
        return keys;
    }

    private static List<NodeLoadInfo> nodes(Map<String, NodeLoadStats> nodes, Predicate<String> isActive) {
        double sum = 0;
        int active = 0;
        for (NodeLoadStats node : nodes.values()) {
            if (isActive.test(node.node())) {
                active++;
                sum += node.cost();
            }
        }
        double mean = active == 0 ? 0 : sum / active;
        return nodes.values().stream()
                .map(node -> new NodeLoadInfo(
                        node.node(),
                        node.readsPerSecond(),
                        node.writesPerSecond(),
                        node.bytesPerSecond(),
                        mean > 0 ? node.cost() / mean : 0,
                        node.leaders(),
                        node.replicas(),
                        node.storedBytes(),
                        node.freeBytes()))
                .toList();
    }
}
