package io.elastickv.status;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ClusterStatus;
import io.elastickv.api.CollectionInfo;
import io.elastickv.api.HotKeyInfo;
import io.elastickv.api.LockHolder;
import io.elastickv.api.LockInfo;
import io.elastickv.api.MapInfo;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.NodeLoadInfo;
import io.elastickv.api.NodeStatistics;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.PlanInfo;
import io.elastickv.api.ShardLoadInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.status.internal.Json;
import io.elastickv.status.internal.OperationJson;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.time.Duration;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/** Writes the members of the JSON objects that the status page displays. Long lists are truncated. */
final class StatusJson {

    private static final int MAX_ROWS = 100;
    private static final int MAX_OPERATIONS = 50;
    private static final int MAX_HOLDERS = 5;
    private static final int MAX_HOT_KEYS = 3;
    private static final int MAX_KEY_LENGTH = 120;

    private StatusJson() {}

    static void cluster(Json json, ClusterStatus status, List<OperationInfo> operations) {
        json.name("id").text(status.clusterId());
        json.name("replicationFactor").number(status.replicationFactor());
        json.name("automation").text(status.automation().name());
        status.machineLossRisk().ifPresent(risk -> json.name("machineLossRisk").text(risk));
        status.zoneLossRisk().ifPresent(risk -> json.name("zoneLossRisk").text(risk));
        json.name("writesWait").bool(status.writesWait());
        status.meetingPlace().ifPresent(place -> json.name("meetingPlace").text(place));
        json.name("health").text(status.health().name());
        json.name("problems").array();
        status.problems().forEach(json::text);
        json.end();
        objects(json, "nodes", status.nodes(), node -> {
            json.name("name").text(node.name());
            json.name("address").text(node.address());
            json.name("zone").text(node.zone());
            json.name("machine").text(status.machines().getOrDefault(node.name(), ""));
            json.name("member").bool(node.member());
            json.name("state").text(node.state().name());
            json.name("lifecycle").text(node.lifecycle().name());
        });
        objects(json, "shards", status.shards(), shard -> {
            json.name("id").number(shard.id());
            json.name("state").text(shard.state().name());
            shard.leader().ifPresent(leader -> json.name("leader").text(leader));
            json.name("replicas").array();
            shard.replicas().forEach(json::text);
            json.end().name("slots").array();
            for (SlotRange range : shard.slots()) {
                json.array().number(range.first()).number(range.last()).end();
            }
            json.end();
        });
        json.name("operations").array();
        operations.stream()
                .sorted(Comparator.comparing(OperationInfo::isRunning)
                        .thenComparingLong(OperationInfo::id)
                        .reversed())
                .limit(MAX_OPERATIONS)
                .forEach(operation -> OperationJson.write(json, operation));
        json.end();
    }

    static void statistics(Json json, NodeStatistics statistics) {
        millis(json, "readMedian", statistics.readLatency(0.5));
        millis(json, "readTail", statistics.readLatency(0.99));
        millis(json, "writeMedian", statistics.writeLatency(0.5));
        millis(json, "writeTail", statistics.writeLatency(0.99));
        millis(json, "shippingLag", statistics.shippingLag());
        json.name("heap").object();
        statistics.heapAccounts().forEach((account, bytes) -> json.name(account).number(bytes));
        json.end();
    }

    private static void millis(Json json, String name, Optional<Duration> duration) {
        duration.ifPresent(known -> json.name(name).decimal(known.toNanos() / 1e6));
    }

    static void loads(Json json, ClusterLoads loads) {
        objects(json, "nodes", loads.nodes(), (NodeLoadInfo node) -> {
            json.name("name").text(node.node());
            json.name("reads").decimal(node.readsPerSecond());
            json.name("writes").decimal(node.writesPerSecond());
            json.name("load").decimal(node.load());
            if (node.freeBytes() != Long.MAX_VALUE) {
                json.name("freeDiskBytes").number(node.freeBytes());
            }
        });
        objects(json, "shards", loads.shards(), (ShardLoadInfo shard) -> {
            json.name("id").number(shard.shard());
            json.name("reads").decimal(shard.readsPerSecond());
            json.name("writes").decimal(shard.writesPerSecond());
            json.name("entries").number(shard.entries());
            json.name("bytes").number(shard.sizeBytes());
            objects(json, "hotKeys", first(shard.hotKeys(), MAX_HOT_KEYS), (HotKeyInfo key) -> {
                json.name("key").text(printable(key.key()));
                json.name("slot").number(key.slot());
                json.name("share").decimal(key.shareOfSlot());
                json.name("relieved").bool(key.relieved());
            });
        });
    }

    /** Writes the planner's descriptions of the hot spots that only the application can dissolve. */
    static void hotSpots(Json json, PlanInfo plan) {
        json.name("hotSpots").array();
        plan.notDone().stream()
                .filter(skipped -> skipped.rule().equals("HOT_SPOT"))
                .map(PlanInfo.NotDone::reason)
                .forEach(json::text);
        json.end();
    }

    static void memory(Json json, List<MemoryInfo> nodes) {
        objects(json, "rows", nodes, node -> {
            json.name("name").text(node.node());
            json.name("offHeap").bool(node.offHeap());
            json.name("stored").number(node.storedBytes());
            json.name("used").number(node.usedBytes());
            node.limitBytes().ifPresent(limit -> json.name("limit").number(limit));
            json.name("full").bool(node.full());
        });
    }

    static void maps(Json json, List<MapInfo> maps, String filter) {
        rows(json, maps, MapInfo::name, filter, map -> {
            json.name("entries").number(map.entries());
            json.name("bytes").number(map.bytes());
            json.name("estimated").bool(map.estimated());
        });
    }

    static void collections(Json json, List<CollectionInfo> collections, String filter) {
        rows(json, collections, CollectionInfo::name, filter, collection -> {
            json.name("kind")
                    .text(collection.kind().name().toLowerCase(Locale.ROOT).replace('_', ' '));
            json.name("size").number(collection.size());
            collection.messages().ifPresent(counts -> {
                json.name("ready").number(counts.ready());
                json.name("delayed").number(counts.delayed());
                json.name("inFlight").number(counts.inFlight());
                json.name("dead").number(counts.deadLetters());
            });
        });
    }

    static void locks(Json json, List<LockInfo> locks, String filter) {
        rows(json, locks, LockInfo::name, filter, lock -> {
            json.name("waiters").number(lock.waiters());
            json.name("holderCount").number(lock.holders().size());
            objects(json, "holders", first(lock.holders(), MAX_HOLDERS), (LockHolder holder) -> {
                json.name("node").text(holder.node());
                // A JavaScript number cannot represent every long.
                json.name("token").text(Long.toString(holder.fence().token()));
            });
        });
    }

    /**
     * Writes the first few elements whose names contain the filter text, and the number of elements. The filter is
     * compared with the masked names, in which secrets are hidden. With the real names, a viewer could guess a hidden
     * secret one character at a time.
     */
    private static <T> void rows(Json json, List<T> all, Function<T, String> name, String filter, Consumer<T> members) {
        String wanted = Masking.name(filter).toLowerCase(Locale.ROOT);
        List<T> matching = wanted.isEmpty()
                ? all
                : all.stream()
                        .filter(row -> Masking.name(name.apply(row))
                                .toLowerCase(Locale.ROOT)
                                .contains(wanted))
                        .toList();
        json.name("total").number(all.size());
        json.name("matching").number(matching.size());
        objects(json, "rows", first(matching, MAX_ROWS), row -> {
            json.name("name").text(Masking.name(name.apply(row)));
            members.accept(row);
        });
    }

    private static <T> void objects(Json json, String name, List<T> elements, Consumer<T> members) {
        json.name(name).array();
        for (T element : elements) {
            json.object();
            members.accept(element);
            json.end();
        }
        json.end();
    }

    private static <T> List<T> first(List<T> list, int count) {
        return list.subList(0, Math.min(count, list.size()));
    }

    /**
     * Decodes a key as UTF-8, masks the parts that may be secret, and truncates the result. A byte that is not valid
     * UTF-8 is written as {@code \xNN}.
     */
    static String printable(Bytes key) {
        ByteBuffer in = ByteBuffer.wrap(key.toByteArray());
        CharBuffer out = CharBuffer.allocate(4 * key.length());
        CharsetDecoder decoder = UTF_8.newDecoder();
        while (decoder.decode(in, out, true).isError()) {
            out.put("\\x").put(HexFormat.of().toHexDigits(in.get()));
        }
        // Mask secrets first and truncate afterwards. A truncated session ID would no longer be recognized as a secret.
        String masked = Masking.key(out.flip().toString());
        return masked.length() > MAX_KEY_LENGTH ? masked.substring(0, MAX_KEY_LENGTH) + "..." : masked;
    }
}
