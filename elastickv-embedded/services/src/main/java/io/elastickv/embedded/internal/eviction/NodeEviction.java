package io.elastickv.embedded.internal.eviction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.eviction.PeerMessage.Setting;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.EvictionPolicy;
import io.elastickv.embedded.internal.shared.KeyEviction;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's share of the knowledge that eviction needs: the cluster's policy, the keys that this node's clients have
 * used, and the number of evicted keys. The nodes exchange this knowledge directly, and store only the
 * {@link StoredPolicy}. Thread-safe.
 *
 * <p>The nodes exchange nothing until somebody has chosen a policy.
 */
public final class NodeEviction implements KeyEviction {
    /** The interval at which the node should call {@link #announce}. */
    public static final long ANNOUNCE_MILLIS = 1_000;

    /**
     * The length from which a string gets a mark even if the policy evicts nothing. The mark adds at most about a tenth
     * to such a string, and lets an operator turn on eviction after a cache has filled the node.
     */
    private static final int ALWAYS_MARKED_BYTES = 2048;

    /** Writes stop waiting for room if no node has evicted a key for this long. */
    private static final long PATIENCE_NANOS = 3_000_000_000L;

    private static final RpcMethod<PeerMessage> EXCHANGE =
            new RpcMethod<>(RpcMethods.EVICTION, 1_000_000_000L, NodeEviction::decode);

    private final Store store;
    private final ReachableNodes peers;
    private final LongSupplier wallMillis;
    private final StoredPolicy stored;
    private final AtomicLong evictedHere = new AtomicLong();
    private final Map<String, Long> evictedByPeers = new ConcurrentHashMap<>();
    private volatile Setting setting = Setting.DEFAULT;

    /** Null unless the policy evicts the least recently used keys. */
    private volatile @Nullable RecentUses uses;

    // The last count of evictions and shortages that a waiting write has seen, and its time.
    @GuardedBy("this")
    private long progress = -1;

    @GuardedBy("this")
    private long progressNanos;

    /** The time until which writes expect room because this node's caches are shrinking. */
    private volatile long shrinkingUntilNanos;

    /** Creates the service, registers its RPC handler, and lets the node's writes wait while eviction makes room. */
    public NodeEviction(Store store, ReachableNodes peers, LongSupplier wallMillis) {
        this.store = store;
        this.stored = new StoredPolicy(store, peers, this::adopt);
        this.peers = peers;
        this.wallMillis = wallMillis;
        this.shrinkingUntilNanos = store.nanoTime();
        peers.rpc.register(RpcMethods.EVICTION, (from, payload, responder) -> {
            PeerMessage request = receive(from, decode(payload));
            responder.reply(
                    encode(request.numbers().stream().map(this::idleTime).toList()));
        });
        store.fullNodes().waitWhile(this::expectsRoom);
    }

    @Override
    public EvictionPolicy policy() {
        return setting.policy();
    }

    /** Returns whether the cluster evicts keys. */
    boolean isOn() {
        return policy() != EvictionPolicy.NONE && store.isActive(ClusterFeature.EVICTION);
    }

    @Override
    public void configure(EvictionPolicy policy) {
        if (policy != EvictionPolicy.NONE) {
            store.need(ClusterFeature.EVICTION);
        }
        choose(policy);
        announce();
    }

    @Override
    public CompletableFuture<@Nullable Void> change(EvictionPolicy policy) {
        CompletableFuture<?> supported =
                policy == EvictionPolicy.NONE ? completedFuture(true) : store.whenActive(ClusterFeature.EVICTION);
        // First find the latest earlier choice, which a node with a faster clock may have made.
        return supported
                .thenCompose(active -> exchangeDuring(stored.recall()))
                .thenCompose(known -> exchangeDuring(stored.keep(choose(policy))));
    }

    /** Before cluster version 4, there is no policy that would be worth waiting for. */
    private CompletableFuture<@Nullable Void> exchangeDuring(CompletableFuture<?> storage) {
        return (store.isActive(ClusterFeature.EVICTION)
                        ? storage.thenCombine(exchange(List.of()), (one, other) -> true)
                        : completedFuture(true))
                .<@Nullable Void>thenApply(done -> null);
    }

    @Override
    public CompletableFuture<Boolean> recall() {
        return stored.recall();
    }

    private synchronized Setting choose(EvictionPolicy policy) {
        return adopt(new Setting(Math.max(setting.stamp() + 1, wallMillis.getAsLong()), policy));
    }

    /** Returns the latest choice, which may be the one that this node has heard. */
    private synchronized Setting adopt(Setting heard) {
        Setting latest = setting.latest(heard);
        if (latest.policy() != setting.policy()) {
            progress = -1;
            if (!latest.policy().isLru()) {
                uses = null;
            } else if (uses == null) {
                uses = new RecentUses(RecentUses.cellsFor(HeapBudget.HEAP_BYTES), store::nanoTime);
            }
        }
        setting = latest;
        return latest;
    }

    /** Tells the other nodes the policy and the number of evicted keys, so that nodes that start later learn both. */
    public void announce() {
        if (setting.stamp() != 0) {
            Futures.ignore(exchange(List.of()), "announcing the eviction policy");
            stored.check();
        }
    }

    @Override
    public void touch(Bytes key) {
        RecentUses table = uses;
        if (table != null) {
            table.touch(RecentUses.hash(UnsafeBytes.array(key)));
        }
    }

    private int idleTime(int hash) {
        RecentUses table = uses;
        return table == null ? RecentUses.NEVER : table.idleTime(hash);
    }

    /** Returns for each key how long no client of any reachable node has used the key. */
    CompletableFuture<int[]> idleTimes(List<byte[]> keys) {
        List<Integer> hashes = keys.stream().map(RecentUses::hash).toList();
        return exchange(hashes).thenApply(answers -> {
            int[] times = hashes.stream().mapToInt(this::idleTime).toArray();
            for (PeerMessage answer : answers) {
                for (int i = 0; i < Math.min(times.length, answer.numbers().size()); i++) {
                    times[i] = Math.min(times[i], answer.numbers().get(i));
                }
            }
            return times;
        });
    }

    @Override
    public int minMarkedBytes() {
        if (!store.isActive(ClusterFeature.EVICTION)) {
            return Integer.MAX_VALUE;
        }
        return policy() == EvictionPolicy.NONE ? ALWAYS_MARKED_BYTES : 0;
    }

    void cachesHaveShrunk() {
        shrinkingUntilNanos = store.nanoTime() + PATIENCE_NANOS;
    }

    void countEviction() {
        evictedHere.incrementAndGet();
    }

    @Override
    public long evictedKeys() {
        return evictedHere.get()
                + evictedByPeers.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns whether a write that a full node would refuse should wait, because eviction is likely to make room. */
    private synchronized boolean expectsRoom() {
        if (store.nanoTime() - shrinkingUntilNanos < 0) {
            return true;
        }
        if (!isOn()) {
            return false;
        }
        // A node that has just become full has had no time to evict, however long ago the last key was evicted.
        long events = evictedKeys() + store.fullNodes().shortages();
        if (events != progress) {
            progress = events;
            progressNanos = store.nanoTime();
        }
        return store.nanoTime() - progressNanos < PATIENCE_NANOS;
    }

    /** Sends a request to the other nodes, and returns the answers that arrive in time. */
    private CompletableFuture<List<PeerMessage>> exchange(List<Integer> hashes) {
        if (!store.isActive(ClusterFeature.EVICTION)) {
            return completedFuture(List.of());
        }
        byte[] request = encode(hashes);
        return Futures.all(peers.others()
                        .map(node -> EXCHANGE.call(peers.rpc, node, request)
                                .thenApply(reply -> reply.answer().map(answer -> receive(node, answer)))))
                .thenApply(answers -> answers.stream().flatMap(Optional::stream).toList());
    }

    private byte[] encode(List<Integer> numbers) {
        return ByteWriter.encode(new PeerMessage(setting, evictedHere.get(), numbers));
    }

    private static PeerMessage decode(ByteBuffer payload) {
        return ByteReader.decode("a message about eviction", payload, PeerMessage::read);
    }

    private PeerMessage receive(String from, PeerMessage message) {
        adopt(message.setting());
        if (message.evictedKeys() > 0) {
            evictedByPeers.merge(from, message.evictedKeys(), Math::max);
        }
        return message;
    }
}
