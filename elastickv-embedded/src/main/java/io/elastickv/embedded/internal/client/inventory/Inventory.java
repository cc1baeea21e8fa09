package io.elastickv.embedded.internal.client.inventory;

import io.elastickv.api.Bytes;
import io.elastickv.api.MapInfo;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.WatchInfo;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.ThirdVersion;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.InventoryAnswer.Item;
import io.elastickv.embedded.internal.command.InventoryQuery.Subject;
import io.elastickv.embedded.internal.command.KeySelector;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.servicestate.Feeds;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements the lists of maps, watches and memory in {@link io.elastickv.api.ClusterAdmin}. Thread-safe. */
public final class Inventory {
    private static final Logger LOG = LoggerFactory.getLogger(Inventory.class);

    private static final Comparator<KeySelector> WATCH_ORDER = Comparator.comparing(
                    KeySelector::bytes, Arrays::compareUnsigned)
            .thenComparing(KeySelector::exact)
            .thenComparing(KeySelector::previousValues);

    private final Store store;
    private final Rpc rpc;

    /**
     * Creates the inventory of a node, and starts to answer the requests of other nodes.
     *
     * @param background answers the requests, because measuring the memory reads files
     * @param memory measures this node's memory, if the node stores data
     * @param subscribers counts this node's subscribers by the ID of their watch
     */
    public Inventory(
            Store store,
            Rpc rpc,
            Executor background,
            Supplier<Optional<MemoryInfo>> memory,
            Supplier<Map<UUID, Integer>> subscribers) {
        this.store = store;
        this.rpc = rpc;
        rpc.register(
                RpcMethods.NODE_REPORT,
                (from, payload, responder) -> background.execute(
                        () -> responder.reply(new NodeReport(memory.get().orElse(null), subscribers.get()).encode())));
    }

    /** Returns the maps that have entries, ordered by name. */
    public List<MapInfo> maps(Duration timeout) {
        return read(Subject.MAPS, store.withTimeout(timeout)).stream()
                .filter(map -> map.entries() > 0)
                .map(map -> new MapInfo(ReservedKeys.mapName(map.id()), map.entries(), map.bytes(), map.estimated()))
                .sorted(Comparator.comparing(MapInfo::name))
                .toList();
    }

    /** Returns the watches, with their subscribers on the given nodes. */
    public List<WatchInfo> watches(Collection<String> nodes, Duration timeout) {
        Store limited = store.withTimeout(timeout);
        CompletableFuture<SortedMap<String, NodeReport>> asked = reports(nodes, limited);
        Map<KeySelector, Long> histories = new TreeMap<>(WATCH_ORDER);
        for (Item watch : read(Subject.WATCHES, limited)) {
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

    /** Returns the memory of the given nodes, leaving out those that store no data or do not answer. */
    public List<MemoryInfo> memory(Collection<String> nodes, Duration timeout) {
        return store.withTimeout(timeout).await(false, here -> reports(nodes, here)).values().stream()
                .flatMap(report -> Stream.ofNullable(report.memory()))
                .toList();
    }

    private static Collection<Item> read(Subject subject, Store limited) {
        long deadlineNanos = limited.deadlineNanos();
        limited.await(false, ThirdVersion::await);
        return ShardInventories.read(limited, subject, deadlineNanos);
    }

    /** Asks the nodes in parallel. The future completes with the reports that arrive within the store's timeout. */
    private CompletableFuture<SortedMap<String, NodeReport>> reports(Collection<String> nodes, Store limited) {
        SortedMap<String, NodeReport> reports = new ConcurrentSkipListMap<>();
        long timeoutNanos = limited.deadlineNanos() - limited.nanoTime();
        return Futures.all(nodes.stream().map(node -> ask(node, timeoutNanos, reports)))
                .thenApply(answered -> reports);
    }

    private CompletableFuture<Boolean> ask(String node, long timeoutNanos, Map<String, NodeReport> into) {
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        rpc.call(node, RpcMethods.NODE_REPORT, new byte[0], timeoutNanos, new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                try {
                    into.put(node, NodeReport.decode(node, answer));
                } catch (MalformedMessageException e) {
                    LOG.debug("the report of node {} cannot be read", node, e);
                } finally {
                    answered.complete(true);
                }
            }

            @Override
            public void failure(RpcFailure failure) {
                answered.complete(false);
            }
        });
        return answered;
    }
}
