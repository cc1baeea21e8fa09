package io.elastickv.embedded.internal.eviction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Reconciler;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.eviction.PeerMessage.Setting;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.EvictionPolicy;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * Keeps the policy of {@code CONFIG SET} in a hidden entry, so that the policy survives a restart of all nodes. A
 * builder sets its policy at every start, so that policy only deletes the entry. Thread-safe.
 */
final class StoredPolicy {
    private static final Bytes KEY = HiddenKeys.evictionPolicy();
    private static final int VERSION = 1;

    /** Neither a start nor a command waits longer for the entry, because its shard may be unavailable. */
    private static final long WAIT_NANOS = 1_000_000_000L;

    private static final RpcMethod<Boolean> NOTICE = RpcMethod.confirmed(RpcMethods.LASTING_POLICY, WAIT_NANOS);

    private final Store store;
    private final ReachableNodes peers;
    private final UnaryOperator<Setting> offer;
    private final Reconciler reconciler;

    /** The latest choice that is known to come from {@code CONFIG SET}. */
    private volatile Setting lasting = Setting.DEFAULT;

    /** @param offer tells the node a choice, and returns the latest choice that the node knows */
    StoredPolicy(Store store, ReachableNodes peers, UnaryOperator<Setting> offer) {
        this.store = store.evenIfFull();
        this.peers = peers;
        this.offer = offer;
        this.reconciler = new Reconciler(store, "the stored eviction policy", this::reconcile);
        peers.rpc.register(RpcMethods.LASTING_POLICY, (from, payload, responder) -> {
            wantedAfter(decode(payload));
            responder.reply(new byte[0]);
        });
    }

    /** Adopts the stored choice. The future also completes after a second, and the attempts then continue. */
    CompletableFuture<Boolean> recall() {
        return briefly(reconciler.whenDone().thenCompose(read -> notifyPeers()));
    }

    /** Stores a choice. The future also completes after a second, and the attempts then continue. */
    CompletableFuture<Boolean> keep(Setting chosen) {
        wantedAfter(chosen);
        return briefly(notifyPeers().thenCombine(reconciler.whenDone(), (notified, stored) -> stored));
    }

    /** Lets the replicas of the entry store the choice, in case this node stops or the entry is deleted. */
    private CompletableFuture<Boolean> notifyPeers() {
        Setting latest = lasting;
        return latest.policy() == EvictionPolicy.NONE
                ? completedFuture(true)
                : NOTICE.callAll(peers.rpc, peers.others(), encode(latest)).thenApply(answers -> true);
    }

    private CompletableFuture<Boolean> briefly(CompletableFuture<Boolean> done) {
        Runnable cancel = store.after(WAIT_NANOS, () -> done.complete(false));
        return done.whenComplete((value, failure) -> cancel.run());
    }

    /** Repairs an entry that is outdated or was cleared. Reads this node's replica, which wakes no shard. */
    void check() {
        if (store.isActive(ClusterFeature.EVICTION) && store.shards().localReplica(KeySlot.of(KEY)) != null) {
            Futures.ignore(
                    store.async().get(KEY, ReadConsistency.local()).thenAccept(found -> {
                        Setting stored = decode(found);
                        if (!stored.equals(wantedAfter(stored))) {
                            reconciler.request();
                        }
                    }),
                    "checking the stored eviction policy");
        }
    }

    /** Takes note of a choice that comes from {@code CONFIG SET}, and returns the choice that should be stored. */
    private synchronized Setting wantedAfter(Setting choice) {
        Setting latest = lasting.latest(choice);
        lasting = latest;
        return offer.apply(choice).equals(latest) && latest.policy() != EvictionPolicy.NONE ? latest : Setting.DEFAULT;
    }

    private CompletableFuture<Boolean> reconcile() {
        return store.whenActive(ClusterFeature.HIDDEN_KEYS)
                .thenCompose(active -> store.async().get(KEY))
                .thenCompose(found -> {
                    Setting stored = decode(found);
                    Setting wanted = wantedAfter(stored);
                    return stored.equals(wanted)
                            ? completedFuture(true)
                            : Reconciler.replace(
                                    store,
                                    KEY,
                                    found,
                                    wanted.equals(Setting.DEFAULT) ? null : UnsafeBytes.wrap(encode(wanted)));
                });
    }

    private static byte[] encode(Setting setting) {
        return ByteWriter.encode(out -> setting.writeTo(out.putByte(VERSION)));
    }

    private static Setting decode(ByteBuffer bytes) {
        return ByteReader.decode("an eviction policy", bytes, in -> Setting.read(in.expectVersion(VERSION)));
    }

    private static Setting decode(Optional<VersionedValue> found) {
        try {
            return found.map(entry -> decode(ByteBuffer.wrap(UnsafeBytes.array(entry.value()))))
                    .orElse(Setting.DEFAULT);
        } catch (MalformedMessageException e) {
            return Setting.DEFAULT; // A later release may know more policies. The next choice replaces its entry.
        }
    }
}
