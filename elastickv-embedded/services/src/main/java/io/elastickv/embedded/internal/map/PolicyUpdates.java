package io.elastickv.embedded.internal.map;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.map.MapPolicies.Change;
import io.elastickv.embedded.internal.shared.BorrowedPolicies;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.Hashes;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Changes the stored {@link PolicyTable}, and keeps the {@link MapPolicies} of all nodes up to date. Thread-safe. */
public final class PolicyUpdates implements BorrowedPolicies {
    public static final long CHECK_MILLIS = 1_000;

    private static final RpcMethod<Boolean> NOTICE = RpcMethod.confirmed(RpcMethods.MAP_POLICIES, 2_000_000_000L);
    private static final int CHECKSUM = 1;
    private static final int CHANGE = 2;

    private final Store store;
    private final MapPolicies policies;
    private final AtomicBoolean checking = new AtomicBoolean();
    private final ReachableNodes peers;

    /** Whether a node has policies or has tried to store the first ones. */
    private volatile boolean expectsTable;

    public PolicyUpdates(Store store, ReachableNodes peers, MapPolicies policies) {
        this.peers = peers;
        this.store = store;
        this.policies = policies;
        peers.rpc.register(
                RpcMethods.MAP_POLICIES,
                (from, payload, responder) -> Futures.ignore(
                        receive(from, payload).thenRun(() -> responder.reply(new byte[0])), "answering"));
    }

    private CompletableFuture<Boolean> receive(String from, ByteBuffer payload) {
        if (!payload.hasRemaining()) {
            policies.invalidate();
        } else if (payload.get(payload.position()) == CHANGE) {
            List<String> notified = ByteReader.decode(
                    "a change of policies",
                    payload,
                    in -> in.expectVersion(CHANGE).getList(in.getCount(1), in::getText));
            policies.invalidate();
            // The sender may not know every node. For example, storageless nodes are connected only to members.
            return send(
                    peers.others().filter(peer -> !peer.equals(from) && !notified.contains(peer)),
                    new byte[0],
                    NOTICE.timeoutNanos() / 2);
        } else {
            expectsTable = true;
            if (!payload.equals(ByteBuffer.wrap(checksum()))) {
                policies.refresh();
            }
        }
        return CompletableFuture.completedFuture(true);
    }

    CompletableFuture<Boolean> set(Store caller, String map, MapPolicy policy) {
        long deadlineNanos = caller.deadlineNanos();
        return caller.whenActive(ClusterFeature.MAP_POLICIES).thenCompose(active -> {
            policies.configured.remove(map);
            return write(new HashMap<>(Map.of(map, policy)), Change.CALL, deadlineNanos);
        });
    }

    @Override
    public void borrowing(String map) {
        policies.borrowing(map);
    }

    @Override
    public void replaceBorrowed(String map, MapPolicy policy, Duration timeout) {
        Store caller = store.withTimeout(timeout);
        long deadlineNanos = caller.deadlineNanos();
        caller.await(
                true,
                here -> here.whenActive(ClusterFeature.MAP_POLICIES).thenCompose(active -> {
                    policies.dropBorrowed(map);
                    return write(new HashMap<>(Map.of(map, policy)), Change.END_OF_BORROWING, deadlineNanos);
                }));
    }

    /** Writes all copies of the table. Removes the stored policies from {@code changes}. */
    private CompletableFuture<Boolean> write(Map<String, MapPolicy> changes, Change origin, long deadlineNanos) {
        List<Bytes> keys = IntStream.range(0, PolicyTable.COPIES)
                .mapToObj(PolicyTable::key)
                .toList();
        List<String> maps = List.copyOf(changes.keySet());
        // If this node dies before it announces the first policy, the other nodes must find the table themselves.
        expectsTable = true;
        sendChecksum();
        return store.until(deadlineNanos)
                .async()
                .transact(keys, transaction -> {
                    NodeInternals.allowOnFullNode(transaction);
                    Bytes stored = transaction.getAll(keys).values().stream()
                            .filter(PolicyTable::isReadable)
                            .findFirst()
                            .orElse(null);
                    // A map that is opened meanwhile adds a change, which the next check stores.
                    Map<String, MapPolicy> listed = new HashMap<>(changes);
                    listed.keySet().retainAll(maps);
                    Bytes table = policies.changed(stored, listed, origin);
                    keys.forEach(key -> transaction.put(key, table));
                    return table;
                })
                .thenCompose(written -> {
                    policies.remember(written);
                    policies.invalidate(); // A read in flight may lack the changes, which no longer override the table.
                    maps.forEach(changes::remove);
                    CompletableFuture<Boolean> announced = announce(deadlineNanos);
                    Futures.ignore(
                            policies.whenKnown(store, keys.get(0))
                                    .thenRun(() -> maps.forEach(policies::enforceMaxSize)),
                            "applying a maximum size");
                    return announced;
                });
    }

    /** Applies the policies that an import has brought, and stores those that it must not replace. Never fails. */
    public CompletableFuture<Boolean> afterImport() {
        long deadlineNanos = store.deadlineNanos();
        CompletableFuture<Boolean> announced = policies.table() == null
                ? announce(deadlineNanos)
                : write(new HashMap<>(), Change.CALL, deadlineNanos)
                        .exceptionallyCompose(failure -> announce(store.deadlineNanos()));
        Futures.ignore(
                announced
                        .thenCompose(done -> policies.whenKnown(store, PolicyTable.key(0)))
                        .thenRun(policies::enforceMaxSizes),
                "applying the maximum sizes");
        return announced;
    }

    /** Makes all connected nodes read the table before their next write to a map. The future never fails. */
    private CompletableFuture<Boolean> announce(long deadlineNanos) {
        policies.invalidate();
        List<String> nodes = peers.others().toList();
        byte[] change = ByteWriter.encode(
                out -> out.putByte(CHANGE).putVarint(nodes.size()).putEach(nodes, out::putText));
        return send(nodes.stream(), change, deadlineNanos - store.nanoTime());
    }

    /**
     * Stores the policies from the builder, restores a deleted table, and lets the other nodes notice a change that
     * they have missed. Does nothing in a cluster without policies. Must be called periodically.
     */
    public void check() {
        if (policies.table() != null) {
            expectsTable = true;
            sendChecksum();
        }
        if ((expectsTable || !policies.configured.isEmpty()) && checking.compareAndSet(false, true)) {
            CompletableFuture<Boolean> needsWrite = policies.configured.isEmpty() && !policies.hasUnstoredExemptions()
                    ? findDifferentCopy()
                    : store.whenActive(ClusterFeature.MAP_POLICIES);
            Futures.ignore(
                    needsWrite
                            .thenCompose(needed -> needed
                                    ? write(policies.configured, Change.SETTINGS, store.deadlineNanos())
                                    : needsWrite)
                            .whenComplete((written, failure) -> checking.set(false)),
                    "storing the map policies");
        }
    }

    /** Checks a random copy in this node's replica, which wakes no shard. The leader must confirm a difference. */
    private CompletableFuture<Boolean> findDifferentCopy() {
        Bytes key = PolicyTable.key(store.scheduler().random().nextInt(PolicyTable.COPIES));
        CompletableFuture<Boolean> none = CompletableFuture.completedFuture(false);
        return store.shards().localReplica(KeySlot.of(key)) == null
                ? none
                : differs(key, ReadConsistency.local())
                        .thenCompose(here -> here ? differs(key, ReadConsistency.linearizable()) : none);
    }

    private CompletableFuture<Boolean> differs(Bytes key, ReadConsistency consistency) {
        return store.async()
                .get(key, consistency)
                .thenApply(found ->
                        !Objects.equals(found.map(VersionedValue::value).orElse(null), policies.table()));
    }

    private void sendChecksum() {
        byte[] checksum = checksum();
        peers.others().forEach(peer -> NOTICE.send(peers.rpc, peer, checksum));
    }

    private CompletableFuture<Boolean> send(Stream<String> nodes, byte[] message, long timeoutNanos) {
        return NOTICE.within(timeoutNanos).callAll(peers.rpc, nodes, message).thenApply(answers -> true);
    }

    private byte[] checksum() {
        return ByteWriter.encode(out -> out.putByte(CHECKSUM)
                .putInt(Hashes.crc32c(UnsafeBytes.array(Objects.requireNonNullElse(policies.table(), Bytes.empty())))));
    }
}
