package io.elastickv.embedded.internal.routing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an upgraded cluster at its version for an hour, so that the rollout can be undone (ADR 0018). A setting, a call
 * or an operator can end the delay. Thread-safe.
 *
 * <p>Every node measures the hour, so that a new leader need not start again. Nothing is stored, because the previous
 * release must still be able to read all data.
 */
public final class UpgradeDelay {
    private static final long DELAY_NANOS = Duration.ofHours(1).toNanos();
    private static final RpcMethod<Boolean> NEED = RpcMethod.confirmed(RpcMethods.NEED_VERSION, 3_000_000_000L);

    private final String self;
    private final Rpc rpc;
    private final LongSupplier nanos;
    private final AtomicInteger needed = new AtomicInteger(ClusterVersion.FIRST);
    private volatile int starting = ClusterVersion.CURRENT;
    private volatile int available = ClusterVersion.FIRST;

    /** The version that all nodes have supported since {@link #sinceNanos}. */
    @GuardedBy("this")
    private int supported = ClusterVersion.FIRST;

    @GuardedBy("this")
    private long sinceNanos;

    public UpgradeDelay(String self, Rpc rpc, LongSupplier nanos) {
        this.self = self;
        this.rpc = rpc;
        this.nanos = nanos;
    }

    /** Registers the handler for the needs of other nodes. */
    public void listen() {
        rpc.register(RpcMethods.NEED_VERSION, (from, payload, responder) -> {
            need(ByteReader.decodeNext("a needed version", payload, ByteReader::getShort));
            responder.reply(new byte[0]);
        });
    }

    /** Ends the delay if the cluster is below the given version. */
    public void need(int version) {
        needed.accumulateAndGet(version, Math::max);
    }

    /** Makes a cluster that this node founds start at the version of the data that it restores. */
    public void continueFrom(int version) {
        starting = version;
    }

    /**
     * Records the state of the upgrade. Call this method a few times per second.
     *
     * @param lowest the newest version that all connected nodes support
     * @param unhindered whether all members are connected, and the upgrade is not on hold
     */
    public synchronized void observe(int lowest, boolean unhindered) {
        if (lowest < supported || (unhindered && lowest > supported)) {
            supported = lowest;
            sinceNanos = nanos.getAsLong();
        }
        available = unhindered ? lowest : ClusterVersion.FIRST;
    }

    /** Returns whether nothing but the delay can keep the version inactive. */
    public boolean isAvailable(int version) {
        return version <= available;
    }

    /** Tells the leader if this node needs a version that is being delayed. Call this method after {@link #observe}. */
    public void remind(@Nullable String leader, int active) {

        if (leader != null && isDelayed(active) && needed.get() > active && available > active) {
            var _ = tell(leader);
        }
    }

    /** Sends this node's need to a node. The result is whether that node has answered. */
    public CompletableFuture<Boolean> tell(String node) {
        if (node.equals(self)) {
            return CompletableFuture.completedFuture(true);
        }
        return NEED.call(rpc, node, ByteWriter.encode(out -> out.putShort(needed.get())))
                .thenApply(reply -> reply.answer().isPresent());
    }

    /**
     * Returns the version that the cluster may have now.
     *
     * @param common the newest version that all members and all connected nodes support
     */
    public synchronized int permitted(int active, int common) {
        int kept = active == ClusterVersion.FIRST ? starting : active;
        boolean elapsed = kept == active && common <= supported && nanos.getAsLong() - sinceNanos >= DELAY_NANOS;
        return !isDelayed(kept) || needed.get() > kept || elapsed ? common : Math.min(kept, common);
    }

    /** Below version 3, many calls silently have weaker guarantees, which should end with the rollout. */
    private static boolean isDelayed(int active) {
        return active >= ClusterVersion.THIRD;
    }
}
