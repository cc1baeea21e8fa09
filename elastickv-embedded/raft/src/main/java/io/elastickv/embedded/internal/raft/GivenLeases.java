package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The node leases that this node gives to other nodes (ADR 0088). Thread-safe. */
public final class GivenLeases {
    /** The duration of a node lease. All releases must agree on this value. */
    static final long LEASE_NANOS = 250_000_000L;

    /** The answer to a renewal that is refused. */
    public static final long NO_EPOCH = 0;

    private static final Logger LOG = LoggerFactory.getLogger(GivenLeases.class);
    private static final int TOLERATED_INCIDENTS = 2;
    private static final long FIRST_BAN_NANOS = 2_000_000_000L;
    private static final long LONGEST_BAN_NANOS = 30_000_000_000L;

    /**
     * Incidents are forgotten this long after the last incident or ban, and unused leases this long after their end.
     */
    private static final long MEMORY_NANOS = 20_000_000_000L;

    private record Incidents(int count, long bannedUntilNanos) {}

    private final LongSupplier nanos;
    private final Map<String, Lease> leases = new HashMap<>();
    private final Map<String, Incidents> incidents = new HashMap<>();
    private final Map<Integer, List<NodeLeases.Given>> left = new HashMap<>();
    private long lastEpoch;

    /** Creates the grantor. The random number keeps the epochs of different runs apart. */
    public GivenLeases(LongSupplier nanos, long random) {
        this.nanos = nanos;
        this.lastEpoch = random >>> 2;
    }

    /** Extends or begins the node's lease, and returns its epoch or {@link #NO_EPOCH}. */
    public synchronized long renew(String node) {
        long nowNanos = nanos.getAsLong();
        Lease lease = leases.get(node);
        if (lease == null) {
            Incidents known = incidents.get(node);
            if (known != null && nowNanos - known.bannedUntilNanos < 0) {
                return NO_EPOCH;
            }
            leases.values().removeIf(unused -> nowNanos - unused.endNanos > MEMORY_NANOS);
            lease = new Lease(node, ++lastEpoch);
            leases.put(node, lease);
        }
        // An expired lease continues unless a group has relied on its end, so that a short pause costs no new grants.
        lease.endNanos = nowNanos + LEASE_NANOS;
        return lease.epoch;
    }

    /** Ends a lease that its holder will never use again. */
    public synchronized void takeBack(String node, long epoch) {
        Lease lease = leases.get(node);
        if (lease != null && lease.epoch == epoch) {
            lease.endNanos = nanos.getAsLong();
            leases.remove(node);
        }
    }

    /** See {@link NodeLeases#givenTo}. */
    public synchronized NodeLeases.@Nullable Given to(String node, long epoch) {
        Lease lease = leases.get(node);
        return lease != null && lease.epoch == epoch ? lease : null;
    }

    /** See {@link NodeLeases#leave}. */
    public synchronized void leave(int group, List<NodeLeases.Given> given) {
        left.computeIfAbsent(group, _ -> new ArrayList<>()).addAll(given);
        left.values().removeIf(all -> all.stream().allMatch(NodeLeases.Given::hasEnded));
    }

    /** See {@link NodeLeases#leftBy}. */
    public synchronized List<NodeLeases.Given> leftBy(int group) {
        return List.copyOf(left.getOrDefault(group, List.of()));
    }

    private void countIncident(String node) {
        long nowNanos = nanos.getAsLong();
        incidents.values().removeIf(old -> nowNanos - old.bannedUntilNanos > MEMORY_NANOS);
        int count = incidents.getOrDefault(node, new Incidents(0, nowNanos)).count + 1;
        int bans = Math.min(count - TOLERATED_INCIDENTS, Byte.SIZE);
        long banNanos = bans <= 0 ? 0 : Math.min(LONGEST_BAN_NANOS, FIRST_BAN_NANOS << (bans - 1));
        incidents.put(node, new Incidents(count, nowNanos + banNanos));
        if (banNanos > 0) {
            LOG.info(
                    "node {} has delayed writes {} times, and gets no read lease from this node for {} s. Its reads"
                            + " ask the leader meanwhile. Check its garbage collection, processors and network",
                    node,
                    count,
                    TimeUnit.NANOSECONDS.toSeconds(banNanos));
        }
    }

    /** A lease, which is renewed only while it is in {@link #leases}. */
    private final class Lease implements NodeLeases.Given {
        final String node;
        final long epoch;
        long endNanos;

        Lease(String node, long epoch) {
            this.node = node;
            this.epoch = epoch;
        }

        @Override
        public boolean hasEnded() {
            synchronized (GivenLeases.this) {
                boolean ended = nanos.getAsLong() - endNanos >= 0;
                if (ended) {
                    leases.remove(node, this);
                }
                return ended;
            }
        }

        @Override
        public void withdraw(boolean slow) {
            synchronized (GivenLeases.this) {
                if (leases.remove(node, this) && slow) {
                    countIncident(node);
                }
            }
        }
    }
}
