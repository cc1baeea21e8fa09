package io.elastickv.embedded.internal.eviction;

import io.elastickv.api.MemoryInfo;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.inventory.Inventory;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.CacheRule;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** Asks all nodes how much room they have for the copies or for the state in caches. Thread-safe. */
final class RoomSurvey {
    /** The least number of nodes that are assumed to write, because nodes without storage may not know each other. */
    private static final int WRITERS = 8;

    private static final long OLDER_NODES_POLL_NANOS = 1_000_000_000L;

    /** A request with this byte asks for the room for state too. Release 0.5.0 ignores the byte. */
    private static final byte WITH_STATE = 1;

    /** The room of the fullest node, and the part of it that this node may fill before the next survey. */
    record Room(long bytes, long creditBytes) {
        static final Room UNKNOWN = new Room(MemoryLevel.UNLIMITED, 128 << 10);
    }

    private static final RpcMethod<Long> ROOM_FOR_STATE =
            new RpcMethod<>(RpcMethods.CACHE_ROOM, 1_000_000_000L, RoomSurvey::decodeStateRoom);
    private static final RpcMethod<Long> ROOM_FOR_COPIES = new RpcMethod<>(
            RpcMethods.CACHE_ROOM, 1_000_000_000L, answer -> ByteReader.decode("room", answer, ByteReader::getVarint));

    private final Store store;
    private final ReachableNodes peers;
    private final Inventory inventory;
    private final SizeBounds bounds;
    private final StoredRules rules;
    private final boolean forState;
    private final Map<String, Long> rooms = new ConcurrentHashMap<>();
    private final Map<String, MemoryLevel> olderNodes = new ConcurrentHashMap<>();
    private final AtomicBoolean shrinking = new AtomicBoolean();
    private final AtomicBoolean polling = new AtomicBoolean();
    private volatile boolean negligible = true;
    private volatile boolean lacksRule;

    RoomSurvey(Store store, ReachableNodes peers, Inventory inventory, SizeBounds bounds, boolean forState) {
        this.forState = forState;
        this.store = store.direct();
        this.peers = peers;
        this.inventory = inventory;
        this.bounds = bounds;
        this.rules = new StoredRules(store);
    }

    /** Returns the room. For a node that does not answer in time, its last answer counts. */
    CompletableFuture<Room> run() {
        List<String> nodes =
                Stream.concat(Stream.of(peers.self), peers.others()).toList();
        rooms.keySet().retainAll(nodes);
        olderNodes.keySet().retainAll(nodes);
        return Futures.all(nodes.stream().map(this::ask)).thenApply(answered -> {
            long least = rooms.values().stream().min(Long::compare).orElse(MemoryLevel.UNLIMITED);
            return least == MemoryLevel.UNLIMITED
                    ? Room.UNKNOWN
                    : new Room(least, Math.min(64 << 20, least / Math.max(WRITERS, 2 * nodes.size())));
        });
    }

    private CompletableFuture<Void> ask(String node) {
        return (forState ? askForState(node) : askForCopies(node))
                .thenAccept(room -> room.ifPresent(bytes -> rooms.put(node, bytes)));
    }

    /** A node of release 0.5.0 or earlier does not say what it stores, so all its data counts as state. */
    private CompletableFuture<Optional<Long>> askForState(String node) {
        return ROOM_FOR_STATE.call(peers.rpc, node, new byte[] {WITH_STATE}).thenCompose(answer -> {
            Long room = answer.value();
            return answer.wasNotSent() || (room != null && room < 0)
                    ? inventory.memoryOf(node).thenApply(info -> info.map(RoomSurvey::stateRoomOfOlderNode))
                    : CompletableFuture.completedFuture(Optional.ofNullable(room));
        });
    }

    /** Returns the room for state, or -1 if the answer has only the room for copies. */
    private static long decodeStateRoom(ByteBuffer answer) {
        return ByteReader.decode("room", answer, in -> {
            in.getVarint();
            return in.hasRemaining() ? in.getVarint() : -1;
        });
    }

    private static long stateRoomOfOlderNode(MemoryInfo info) {
        return MemoryLevel.of(info, null).stateRoomBytes(info.storedBytes(), 0);
    }

    private CompletableFuture<Optional<Long>> askForCopies(String node) {
        return ROOM_FOR_COPIES
                .call(peers.rpc, node, new byte[0])
                .thenCompose(answer -> answer.wasNotSent()
                        ? inventory.memoryOf(node).thenApply(info -> info.map(this::roomOfOlderNode))
                        : CompletableFuture.completedFuture(answer.answer()));
    }

    /** A node of an earlier release only reports its memory, and relies on the writers to shrink the caches. */
    private long roomOfOlderNode(MemoryInfo info) {
        MemoryLevel level = MemoryLevel.of(info, olderNodes.get(info.node()));
        olderNodes.put(info.node(), level);
        if (!store.hasEnded() && polling.compareAndSet(false, true)) {
            // Other data may need the caches' memory while nobody writes to a cache.
            store.after(OLDER_NODES_POLL_NANOS, () -> {
                polling.set(false);
                olderNodes.keySet().forEach(node -> Futures.ignore(ask(node), "measuring an older node"));
            });
        }
        if (level.isShort() && shrinking.compareAndSet(false, true)) {
            lacksRule = false;
            Futures.ignore(
                    bounds.shrinkLargestCache(level.negligibleBytes(), this::givesWayOnOlderNode)
                            .whenComplete((shrunk, failure) -> {
                                negligible = failure == null && !shrunk && !lacksRule;
                                shrinking.set(false);
                            }),
                    "shrinking a cache");
        }
        return level.roomBytes(negligible ? -level.negligibleBytes() : level.capacityBytes());
    }

    /** A writer cannot spare single entries. The older release evicts all entries of Spring caches anyway. */
    private boolean givesWayOnOlderNode(String map) {
        CacheRule rule = rules.of(map);
        if (rule == null) {
            lacksRule = true;
            return false;
        }
        return map.startsWith(CacheRoom.JCACHE_PREFIX) ? rule.evictsAll() : !rule.evictsNone();
    }
}
