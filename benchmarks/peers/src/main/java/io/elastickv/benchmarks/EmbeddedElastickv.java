package io.elastickv.benchmarks;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeLoadInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Elastickv;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** A node of Elastickv, which also answers questions about its cluster. */
final class EmbeddedElastickv implements EmbeddedStore {

    private final ElastickvNode node;
    private long lastIgnoredOperation;

    EmbeddedElastickv(Elastickv builder) {
        node = builder.start();
    }

    @Override
    public void awaitReady() {
        node.awaitReady(WAIT_TIMEOUT);
    }

    @Override
    public CompletableFuture<?> put(Bytes key, Bytes value) {
        return node.asyncStore().put(key, value);
    }

    @Override
    public CompletableFuture<Bytes> get(Bytes key) {
        return node.asyncStore().get(key).thenApply(found -> found.orElseThrow().value());
    }

    @Override
    public Object administer(String[] request) {
        List<ShardInfo> shards = node.cluster().shards();
        return switch (request[0]) {
            case "automation" -> {
                lastIgnoredOperation = node.cluster().operations().stream()
                        .mapToLong(OperationInfo::id)
                        .max()
                        .orElse(0);
                node.admin().setAutomation(Automation.valueOf(request[1]), WAIT_TIMEOUT);
                yield "done";
            }
            case "operations" ->
                node.cluster().operations().stream()
                        .filter(operation -> operation.id() > lastIgnoredOperation)
                        .collect(Collectors.groupingBy(
                                operation -> operation.kind() + " " + operation.outcome(),
                                TreeMap::new,
                                Collectors.counting()));
            case "inaction" -> node.cluster().plan(WAIT_TIMEOUT).notDone();
            case "size" -> node.store().withTimeout(WAIT_TIMEOUT).size();
            case "terms" -> shards.stream().mapToLong(ShardInfo::term).sum();
            case "widest-shard" -> {
                SlotRange slots = shards.stream()
                        .map(shard -> shard.slots().get(0))
                        .max(Comparator.comparingInt(SlotRange::size))
                        .orElseThrow();
                yield slots.first() + " " + slots.size();
            }
            case "imbalance" -> imbalance();
            case "busiest-shard" -> {
                var rates = node.cluster().loads(WAIT_TIMEOUT).shards().stream()
                        .mapToDouble(shard -> shard.readsPerSecond() + shard.writesPerSecond())
                        .summaryStatistics();
                yield Math.round(100 * rates.getMax() / rates.getSum());
            }
            case "shards-to-repair" ->
                shards.stream()
                        .filter(shard -> shard.replicas().contains(request[1])
                                || shard.replicas().size() < 3)
                        .count();
            default -> EmbeddedStore.super.administer(request);
        };
    }

    /** Returns the load of the busiest node as a multiple of the mean, or NaN if the loads are unknown. */
    private double imbalance() {
        try {
            var loads = node.cluster().loads(Duration.ofSeconds(1)).nodes().stream()
                    .mapToDouble(NodeLoadInfo::load)
                    .summaryStatistics();
            return loads.getMax() / loads.getAverage();
        } catch (UnavailableException e) {
            return Double.NaN;
        }
    }
}
