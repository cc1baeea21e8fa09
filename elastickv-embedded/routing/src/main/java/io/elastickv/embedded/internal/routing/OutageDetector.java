package io.elastickv.embedded.internal.routing;

import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.OncePerInterval;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which shards are unavailable, so that the calls that {@linkplain Requests#failingFast fail fast} need not
 * wait for them (ADR 0108). Thread-safe.
 *
 * <p>A shard gets a {@link ShardProbe} if it has no known leader, or if requests to any shard stay unanswered. Shards
 * usually fail together, and callers should not have to discover each shard separately. The outage begins when the
 * shard has been silent for longer than two rounds of an election. The outage ends with the first answer or a new
 * leader.
 *
 * <p>The detector runs only on a node that has such calls, and sends nothing while all shards answer promptly.
 */
public final class OutageDetector {
    private static final Logger LOG = LoggerFactory.getLogger(OutageDetector.class);

    private static final long MIN_PATIENCE_NANOS = 4_000_000_000L;

    /** One round of an election takes up to two election timeouts. */
    private static final int ELECTION_TIMEOUTS = 4;

    private static final long TICK_NANOS = 100_000_000L;
    private static final long QUIET_TICK_NANOS = 200_000_000L;
    private static final long SUSPECT_NANOS = 250_000_000L;

    /** Writes get more time, because a probing write may have to reach the meeting place. */
    private static final long SUSPECT_WRITE_NANOS = 1_000_000_000L;

    /** A tick that is this late shows that this JVM has paused. The answers then get the same time to arrive. */
    private static final long PAUSE_NANOS = 1_000_000_000L;

    private final class Watched {
        final ShardRoute route;
        final ShardProbe reads;
        final ShardProbe writes;
        boolean probedWithoutLeader;

        Watched(ShardRoute route, long nowNanos) {
            this.route = route;
            this.reads = new ShardProbe(router, route, false, patienceNanos, nowNanos);
            this.writes = new ShardProbe(router, route, true, patienceNanos, nowNanos);
        }
    }

    private final String self;
    private final Router router;
    private final AtomicBoolean started = new AtomicBoolean();
    private volatile long patienceNanos = MIN_PATIENCE_NANOS;
    private volatile long startedNanos;
    private volatile boolean callHasFailed;

    // Only the ticks use the following fields, and each tick schedules the next.
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));
    private Map<Integer, Watched> shards = Map.of();
    private @Nullable RouteTable followed;
    private long tickedNanos;
    private long pausedNanos;
    private boolean warned;

    OutageDetector(String self, Router router) {
        this.self = self;
        this.router = router;
    }

    /** Lengthens the time until an outage begins if elections are slow. Must be called before {@link #start}. */
    public void allowForElections(Duration electionTimeout) {
        patienceNanos = Math.max(MIN_PATIENCE_NANOS, ELECTION_TIMEOUTS * electionTimeout.toNanos());
    }

    /** Starts to observe the shards. This method is idempotent. */
    public void start() {
        if (!started.get() && started.compareAndSet(false, true)) {
            long nowNanos = router.scheduler().nanoTime();
            startedNanos = nowNanos;
            tickedNanos = nowNanos;
            pausedNanos = nowNanos;
            router.scheduler().after(TICK_NANOS, this::tick);
        }
    }

    /** Records that a call that fails fast has failed. A start of the node is no outage until that happens. */
    public void callFailed() {
        if (router.table() == null || router.isHeld() || router.gate().isStarting()) {
            callHasFailed = true;
        }
    }

    /** Returns the known outage of the shard that owns a slot. */
    public Outage of(int slot) {
        RouteTable table = router.table();
        return table == null || router.isHeld()
                ? beforeOpening()
                : table.ofSlot(slot).outage();
    }

    /** Returns whether any shard is known to be unavailable. */
    public boolean any() {
        RouteTable table = router.table();
        return (table == null || router.isHeld())
                ? beforeOpening() != Outage.NONE
                : table.shards().stream().anyMatch(route -> route.outage() != Outage.NONE);
    }

    private Outage beforeOpening() {
        return callHasFailed && router.scheduler().nanoTime() - startedNanos >= patienceNanos
                ? Outage.ALL
                : Outage.NONE;
    }

    /** Returns the exception for a call that an outage of the slot's shard stops. */
    public UnavailableException refusal(int slot) {
        RouteTable table = router.table();
        ShardClient client =
                table == null || router.isHeld() ? null : table.ofSlot(slot).client();
        return client != null ? client.outageRefusal() : refusal();
    }

    /** Returns the exception for a call that an outage stops before the call has reached a shard. */
    UnavailableException refusal() {
        return new UnavailableException("node " + self + ": the cluster is not available ("
                + router.obstacle().orElse("the node has not reached all shards")
                + "), so the call has failed at once");
    }

    private void tick() {
        if (router.isShutDown()) {
            return;
        }
        if (router.table() != null && !router.isHeld() && !router.gate().isStarting()) {
            callHasFailed = false;
        }
        boolean probing = true;
        try {
            probing = check(router.scheduler().nanoTime());
        } finally {
            router.scheduler().after(probing ? TICK_NANOS : QUIET_TICK_NANOS, this::tick);
        }
    }

    /** Updates the outages, and returns whether a probe is active. */
    private boolean check(long nowNanos) {
        pausedNanos = nowNanos - tickedNanos > PAUSE_NANOS ? nowNanos : pausedNanos;
        tickedNanos = nowNanos;
        followRoutes(nowNanos);
        boolean probeReads = false;
        boolean probeWrites = false;
        for (Watched shard : shards.values()) {
            if (shard.route.outage() == Outage.NONE) {
                probeReads |= shard.reads.isSuspect(SUSPECT_NANOS, nowNanos)
                        || shard.writes.isSuspect(SUSPECT_NANOS, nowNanos);
                probeWrites |= !shard.reads.isSuspect(SUSPECT_NANOS, nowNanos)
                        && shard.writes.isSuspect(SUSPECT_WRITE_NANOS, nowNanos);
            }
        }
        boolean probing = false;
        for (Watched shard : shards.values()) {
            probe(shard, probeReads, probeWrites, nowNanos);
            judge(shard, nowNanos);
            probing |= shard.reads.isActive() || shard.writes.isActive();
        }
        log(nowNanos);
        return probing;
    }

    private void followRoutes(long nowNanos) {
        RouteTable table = router.table();
        if (table != null && !table.equals(followed)) {
            Map<Integer, Watched> current = new LinkedHashMap<>();
            for (ShardRoute route : table.shards()) {
                Watched known = shards.get(route.id());
                current.put(
                        route.id(), known != null && known.route.equals(route) ? known : new Watched(route, nowNanos));
            }
            shards = current;
            followed = table;
        }
    }

    private void probe(Watched shard, boolean probeReads, boolean probeWrites, long nowNanos) {
        if (shard.route.leader() != null) {
            shard.probedWithoutLeader = false;
        } else if (!shard.probedWithoutLeader) {
            shard.probedWithoutLeader = shard.reads.start(nowNanos);
        }
        if (probeReads || shard.reads.isSuspect(SUSPECT_NANOS, nowNanos)) {
            shard.reads.start(nowNanos);
        }
        if (probeWrites) {
            shard.writes.start(nowNanos);
        }
        shard.reads.advance(nowNanos);
        if (shard.route.outage() != Outage.ALL) {
            shard.writes.advance(nowNanos);
        }
    }

    private void judge(Watched shard, long nowNanos) {
        Outage found = shard.reads.hasFailed(nowNanos)
                ? Outage.ALL
                : shard.writes.hasFailed(nowNanos) ? Outage.WRITES : Outage.NONE;
        Outage known = shard.route.outage();
        boolean mayBegin = nowNanos - pausedNanos >= PAUSE_NANOS
                && (callHasFailed || !router.gate().isStarting());
        if (found != known && (mayBegin || known != Outage.NONE)) {
            shard.route.outage(found);
            ShardClient client = shard.route.client();
            if (client != null) {
                client.loop().executeUnlessEnded(client::failStoppedCalls);
            }
        }
    }

    private void log(long nowNanos) {
        boolean outage = any();
        if (outage && warnings.tryAcquire(nowNanos)) {
            warned = true;
            LOG.warn(
                    "Node {} gets no answers from some or all shards. Until they answer again, caches and sessions"
                            + " fail at once on those shards. The node's status names the cause.",
                    self);
        } else if (!outage && warned) {
            warned = false;
            LOG.info("Node {} gets answers again, so caches and sessions use all shards.", self);
        }
    }
}
