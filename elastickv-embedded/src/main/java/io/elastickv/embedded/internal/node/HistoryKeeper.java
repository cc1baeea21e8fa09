package io.elastickv.embedded.internal.node;

import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.LimitHistory;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.memory.HistoryBudget;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.replicas.replica.LocalShard;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.watch.state.Feeds;
import io.elastickv.embedded.internal.watch.state.HistoryLimits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the watch history of this node's replicas by size and by age (ADR 0030). The watch history is the list of
 * recent changes that a shard keeps for its watchers. The history must fit into the node's memory. Runs on the node's
 * control thread.
 *
 * <p>The watch history is replicated state, so this class deletes nothing directly. Instead, this class sends commands
 * to the shards. It does so both for shards that this node leads and for shards in which this node is a follower.
 */
final class HistoryKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(HistoryKeeper.class);
    private static final long POLL_MILLIS = 100;

    /**
     * The minimum time between two commands to the same shard. A command that lowers the history's size limit is sent
     * without this pause.
     */
    private static final long PAUSE_NANOS = 1_000_000_000L;

    /**
     * Every replica of a shard can request the removal of expired watch history. A follower waits this much longer than
     * the leader, so that the leader's request usually makes the follower's request unnecessary.
     */
    private static final long FOLLOWER_DELAY_MILLIS = 3_000;

    /**
     * The {@code HistoryKeeper} of every node in this JVM. These nodes share the JVM's memory, so they also share one
     * memory budget for watch history.
     */
    private static final Set<HistoryKeeper> IN_THIS_JVM = Collections.newSetFromMap(new WeakHashMap<>());

    private record Watched(LocalShard host, Feeds.Usage usage, HistoryLimits limits) {}

    private record Sent(long nanos, long maxBytes) {}

    private final ServiceContext context;
    private final Environment environment;
    private final Store store;
    private final MemoryGuard memory;
    private final LongSupplier wallMillis;
    private final Map<LocalShard, Sent> lastSent = new WeakHashMap<>();
    private final Set<LocalShard> inFlight = ConcurrentHashMap.newKeySet();

    HistoryKeeper(ServiceContext context, Store store, MemoryGuard memory) {
        this.environment = context.config().environment();
        this.context = context;
        this.store = store.direct();
        this.memory = memory;
        this.wallMillis = context.clock();
    }

    /** Starts the periodic checks. */
    void begin() {
        synchronized (IN_THIS_JVM) {
            IN_THIS_JVM.add(this);
        }
        context.threads().everyUnlessIdle(POLL_MILLIS, this::poll);
    }

    private List<Watched> watchedShards() {
        List<Watched> watched = new ArrayList<>();
        for (LocalShard host : context.shards().values()) {
            Feeds feeds = host.stateMachine().system().feeds;
            Feeds.Usage usage = feeds.usage();
            if (usage.isWatched()) {
                watched.add(new Watched(host, usage, feeds.limits()));
            }
        }
        return watched;
    }

    /** Ignores the nodes of other environments, because each simulated process has its own memory. */
    private List<List<Watched>> watchedShardsOfEachNode() {
        synchronized (IN_THIS_JVM) {
            IN_THIS_JVM.removeIf(keeper -> keeper.store.hasEnded());
            return IN_THIS_JVM.stream()
                    .filter(keeper -> keeper.environment.equals(environment))
                    .map(HistoryKeeper::watchedShards)
                    .filter(shards -> !shards.isEmpty())
                    .toList();
        }
    }

    private void poll() {
        context.threads().assertOnControlThread();
        List<List<Watched>> nodes = watchedShardsOfEachNode();
        if (nodes.isEmpty()) {
            memory.setDroppableBytes(0);
            return;
        }
        long historyBytes = nodes.stream()
                .flatMap(List::stream)
                .mapToLong(shard -> shard.usage.storedBytes())
                .sum();
        HistoryBudget budget =
                new HistoryBudget(memory.historyCapacityBytes(), memory.headroomBytes() + historyBytes, nodes.size());
        boolean canLimit = context.version().isActive(ClusterFeature.HISTORY_LIMITS);
        memory.setDroppableBytes(canLimit ? Math.max(0, historyBytes - budget.reservedBytes()) : 0);

        List<Watched> shards = watchedShards();
        int allSlots = shards.stream().mapToInt(shard -> shard.limits.slots()).sum();
        for (Watched shard : shards) {
            ShardRoute route = context.router().route(shard.host.groupId());
            if (route == null || route.slots().isEmpty() || inFlight.contains(shard.host)) {
                continue;
            }
            int slot = route.slots().get(0).first();
            if (canLimit) {
                limit(shard, slot, route.replicas(), budget.shareBytes(shard.limits.slots(), allSlots, shards.size()));
            } else if (isDue(shard, shard.usage.nextExpiryMillis())) {
                // A watch registration has expired, and a shard removes expired registrations only after it applies a
                // write command. On an idle shard, this class must therefore send a command. The usual choice,
                // LimitHistory, needs cluster version 3, which is not active yet. So send a write that changes nothing:
                // an eviction of no keys.
                send(shard.host, slot, new Command.EvictExpired(List.of()), LimitHistory.UNLIMITED);
            }
        }
    }

    private void limit(Watched shard, int slot, List<String> replicas, long shareBytes) {
        String self = context.config().name();
        if (!replicas.contains(self)) {
            return; // This node is not a voter yet, and each voter's LimitHistory removes the limits of non-voters.
        }
        long maxAgeMillis = context.config().storage().watchHistoryMaxAge().toMillis();
        Map<String, Long> limits = shard.limits.bytesByNode();
        long current = limits.getOrDefault(self, LimitHistory.UNLIMITED);
        long wanted = HistoryBudget.limitFor(shareBytes, current, shard.limits.builtInBytes());
        if (wanted != current
                || !replicas.containsAll(limits.keySet())
                || isDue(shard, shard.usage.nextExpiryMillis())
                || (shard.usage.bytes() > 0 && isDue(shard, shard.usage.oldestMillis() + maxAgeMillis))) {
            send(shard.host, slot, new LimitHistory(slot, self, replicas, wanted, maxAgeMillis), wanted);
        }
    }

    private boolean isDue(Watched shard, long logMillis) {
        long delayMillis = shard.host.isLeader() ? 0 : FOLLOWER_DELAY_MILLIS;
        return wallMillis.getAsLong() + shard.host.group().clockAheadMillis() - delayMillis >= logMillis;
    }

    /**
     * Sends a command without retrying. If the command fails, the condition that caused it persists, so a later
     * periodic check sends the command again.
     */
    private void send(LocalShard host, int slot, Command command, long maxBytes) {
        long nowNanos = environment.nanoTime();
        Sent last = lastSent.get(host);
        if (last != null && nowNanos - last.nanos < PAUSE_NANOS && maxBytes >= last.maxBytes) {
            return;
        }
        lastSent.put(host, new Sent(nowNanos, maxBytes));
        inFlight.add(host);
        Futures.consume(store.write(slot, command, Router.ALWAYS_ADMITTED), done -> inFlight.remove(host), failure -> {
            inFlight.remove(host);
            LOG.debug("the watch history of shard {} could not be trimmed; retrying", host.groupId(), failure);
        });
    }
}
