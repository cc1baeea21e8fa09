package io.elastickv.embedded.internal.inventory;

import io.elastickv.api.Bytes;
import io.elastickv.api.CollectionInfo;
import io.elastickv.api.KeySlot;
import io.elastickv.api.MapInfo;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.WatchInfo;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.query.InventoryAnswer;
import io.elastickv.embedded.internal.command.query.InventoryAnswer.Item;
import io.elastickv.embedded.internal.command.query.InventoryQuery;
import io.elastickv.embedded.internal.command.query.InventoryQuery.Subject;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import io.elastickv.embedded.internal.watch.state.Feeds;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Implements the lists of maps, collections, watches and memory in {@link io.elastickv.api.ClusterAdmin}. Thread-safe.
 */
public final class Inventory {
    private static final Comparator<KeySelector> WATCH_ORDER = Comparator.comparing(
                    KeySelector::bytes, Arrays::compareUnsigned)
            .thenComparing(KeySelector::exact)
            .thenComparing(KeySelector::previousValues);

    // These two limits bound the size of a node's report.
    private static final int MAX_REPORTED_TOPICS = 2_000;
    private static final int MAX_REPORTED_NAME_LENGTH = 1_024;

    private final Store store;
    private final NodeReports nodeReports;
    private final ReachableNodes nodes;

    /**
     * Creates the inventory of a node, and starts to answer the requests of other nodes.
     *
     * @param background answers the requests, because measuring the memory reads files
     * @param memory measures this node's memory, if the node stores data
     * @param subscribers counts this node's subscribers by the ID of their watch
     * @param topics counts this node's subscribers by the name of their topic
     */
    public Inventory(
            Store store,
            ReachableNodes nodes,
            Executor background,
            Supplier<Optional<MemoryInfo>> memory,
            Supplier<Map<UUID, Integer>> subscribers,
            Supplier<Map<String, Integer>> topics) {
        this.store = store;
        this.nodes = nodes;
        this.nodeReports = new NodeReports(
                store,
                nodes.rpc,
                background,
                () -> new NodeReport(
                        memory.get().orElse(null), subscribers.get(), firstTopics(topics.get()), nodes.all()));
    }

    private static Map<String, Integer> firstTopics(Map<String, Integer> all) {
        TreeMap<String, Integer> first = new TreeMap<>(all);
        first.keySet().removeIf(name -> name.length() > MAX_REPORTED_NAME_LENGTH);
        while (first.size() > MAX_REPORTED_TOPICS) {
            first.pollLastEntry();
        }
        return first;
    }

    /** Returns the maps that have entries, ordered by name. */
    public List<MapInfo> maps(Duration timeout) {
        return ShardInventories.read(store.withTimeout(timeout), Subject.MAPS).stream()
                .filter(map -> map.entries() > 0)
                .map(map -> new MapInfo(ReservedKeys.mapName(map.id()), map.entries(), map.bytes(), map.estimated()))
                .sorted(Comparator.comparing(MapInfo::name))
                .toList();
    }

    /** Measures, without blocking, the first maps of each shard whose key prefixes sort after {@code after}. */
    public static CompletableFuture<Map<String, Item>> firstMaps(Store store, byte[] after) {
        return addMaps(store, after, 0, new TreeMap<>());
    }

    private static CompletableFuture<Map<String, Item>> addMaps(
            Store store, byte[] after, int slot, Map<String, Item> maps) {
        if (slot == KeySlot.COUNT) {
            return CompletableFuture.completedFuture(maps);
        }
        InventoryQuery query = new InventoryQuery(Subject.MAPS, slot, after);
        return store.readSince(ClusterFeature.INVENTORY, query, InventoryAnswer.class)
                .thenCompose(page -> {
                    page.items().forEach(map -> maps.merge(ReservedKeys.mapName(map.id()), map, Item::plus));
                    return addMaps(store, after, page.lastSlot() + 1, maps);
                });
    }

    /** Returns the first queues, sets, sorted sets and topics, ordered by kind and name. */
    public List<CollectionInfo> collections(int limitPerKind, ReadConsistency consistency, Duration timeout) {
        if (limitPerKind < 1) {
            throw ApiMapping.invalid("limitPerKind = " + limitPerKind + ": must be positive");
        }
        Store limited = store.withTimeout(timeout);
        long deadlineNanos = limited.deadlineNanos();
        limited.await(false, here -> here.whenActive(ClusterFeature.INVENTORY));
        CompletableFuture<SortedMap<String, NodeReport>> asked = nodeReports.collect(nodes.all(), true, deadlineNanos);
        List<CollectionInfo> stored = CollectionListing.read(limited, limitPerKind, consistency, deadlineNanos);
        Map<String, Long> topics = new TreeMap<>();
        for (NodeReport report : limited.await(false, here -> asked).values()) {
            report.topics().forEach((topic, count) -> topics.merge(topic, (long) count, Long::sum));
        }
        Stream<CollectionInfo> subscribed = topics.entrySet().stream()
                .limit(limitPerKind)
                .map(topic -> new CollectionInfo(
                        CollectionInfo.Kind.TOPIC, topic.getKey(), topic.getValue(), Optional.empty()));
        return Stream.concat(stored.stream(), subscribed).toList();
    }

    /** Returns the watches, with their subscribers on all nodes that answer. */
    public List<WatchInfo> watches(Duration timeout) {
        Store limited = store.withTimeout(timeout);
        CompletableFuture<SortedMap<String, NodeReport>> asked =
                nodeReports.collect(nodes.all(), true, limited.deadlineNanos());
        Map<KeySelector, Long> histories = new TreeMap<>(WATCH_ORDER);
        for (Item watch : ShardInventories.read(limited, Subject.WATCHES)) {
            histories.put(ByteReader.decode("watch", watch.id(), KeySelector::read), watch.bytes());
        }
        SortedMap<String, NodeReport> reports = limited.await(false, here -> asked);
        return histories.entrySet().stream()
                .map(watch -> describe(watch.getKey(), watch.getValue(), reports))
                .toList();
    }

    private static WatchInfo describe(KeySelector keys, long historyBytes, Map<String, NodeReport> reports) {
        UUID id = Feeds.idOf(keys);
        Map<String, Integer> subscribers = new TreeMap<>();
        reports.forEach((node, report) -> {
            Integer count = report.subscribers().get(id);
            if (count != null) {
                subscribers.put(node, count);
            }
        });
        byte[] key = keys.bytes();
        int mapLength = ReservedKeys.isOfMap(key) ? ReservedKeys.groupLength(key) : 0;
        return new WatchInfo(
                mapLength == 0 ? Optional.empty() : Optional.of(ReservedKeys.mapName(key)),
                Bytes.copyOf(Arrays.copyOfRange(key, mapLength, key.length)),
                !keys.exact(),
                keys.previousValues(),
                historyBytes,
                Collections.unmodifiableMap(subscribers));
    }

    /** Returns the memory of the nodes that store data and that answer. */
    public List<MemoryInfo> memory(Duration timeout) {
        SortedMap<String, NodeReport> reports = store.withTimeout(timeout)
                .await(false, here -> nodeReports.collect(nodes.all(), false, here.deadlineNanos()));
        if (store.hasEnded()) {
            throw new UnavailableException("the node is closed or has stopped serving");
        }
        return reports.values().stream()
                .flatMap(report -> Stream.ofNullable(report.memory()))
                .toList();
    }

    /** Asks one node for its memory. The result is empty if the node does not answer within a second. */
    public CompletableFuture<Optional<MemoryInfo>> memoryOf(String node) {
        return nodeReports
                .collect(
                        List.of(node),
                        false,
                        store.nanoTime() + Duration.ofSeconds(1).toNanos())
                .thenApply(reports -> Optional.ofNullable(reports.get(node)).map(NodeReport::memory));
    }
}
