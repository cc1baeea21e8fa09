package io.elastickv.embedded.internal.index;

import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.index.IndexProtocol.IndexId;
import io.elastickv.embedded.internal.index.IndexProtocol.Sample;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.MapChanges;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.StateDiscardedException;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.BiPredicate;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maintains one index for all replicas of a node, on at most one thread at a time. Thread-safe. */
final class IndexWorker {

    private static final Logger LOG = LoggerFactory.getLogger(IndexWorker.class);

    /** Changes gather for this time, unless a query needs them. Large batches find the trees in the CPU's cache. */
    private static final long GATHER_NANOS = 500_000_000;

    /** The memory for the changes that all workers of a node have not taken yet. */
    static final long BACKLOG_BYTES = MemoryLimits.HERE.pendingBytes() / 8;

    private static final long GATHER_BYTES = Math.min(2 << 20, BACKLOG_BYTES / 4);

    /** An index that has filled the node together with the data must fit again after a restart. */
    private static final double MAX_HEAP_USE_OF_BUILD = 1.07;

    private static final long MAX_OPTIONAL_BYTES = HeapBudget.HEAP_BYTES / 10;

    /** A complete index survives on a full node, which refuses the writes that would enlarge the index. */
    private static final double MAX_HEAP_USE = 1.15;

    private static final int BYTES_PER_CHECK = 64 << 10;
    private static final int SAMPLES = 16;
    private static final int MAX_SAMPLE_BYTES = 8 << 10;

    /** Distinguishes this worker from the worker of an earlier process with the same name. */
    final long id;

    final WatchedFunction function;
    final IndexDefinition<?, ?, ?> definition;
    private final NodeIndexes.Host host;
    private final AtomicLong freeBacklogBytes;
    private final AtomicBoolean running = new AtomicBoolean();
    private final AtomicBoolean gathering = new AtomicBoolean();
    private final AtomicReferenceArray<@Nullable Sample> samples = new AtomicReferenceArray<>(SAMPLES);
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));
    private final OncePerInterval omissionWarnings = new OncePerInterval(Duration.ofMinutes(1));

    /** Makes the warning about the latest omitted term from the number of entries, or is null once that is logged. */
    private volatile @Nullable LongFunction<String> omissionWarning;

    private volatile boolean omissionWarningIsDue;

    /** Replaced on each change, under this object's lock. */
    private volatile Map<ShardStateMachine, ReplicaIndex> replicas = Map.of();

    /** Whether the index gives way before the node evicts entries or refuses writes. */
    volatile boolean optional;

    private volatile boolean dropped;
    private volatile boolean wasComplete;
    private volatile boolean wanted;
    private volatile boolean lacksRoom;
    private volatile long nextBuildNanos;
    private volatile int changedInputs;
    private int failedBuilds;
    private int nextSample;
    private long uncheckedBytes;

    IndexWorker(IndexDefinition<?, ?, ?> definition, NodeIndexes.Host host, AtomicLong freeBacklogBytes) {
        this.definition = definition;
        this.host = host;
        this.freeBacklogBytes = freeBacklogBytes;
        this.function = new WatchedFunction(definition);
        this.id = host.store().scheduler().randomId();
    }

    /** Returns whether the last attempt to index all replicas ran out of memory. */
    boolean lacksRoom() {
        return lacksRoom;
    }

    /** Returns a replica's index, which may be new. Returns null during the pause after a lack of memory. */
    @Nullable
    ReplicaIndex indexOf(ShardEndpoint replica) {
        ReplicaIndex index = replicas.get(replica.stateMachine());
        return index != null ? index : open(replica);
    }

    private boolean isPausing() {
        return lacksRoom && host.store().nanoTime() - nextBuildNanos < 0;
    }

    private synchronized @Nullable ReplicaIndex open(ShardEndpoint replica) {
        ShardStateMachine machine = replica.stateMachine();
        if (!replicas.containsKey(machine) && !isPausing() && !dropped) {
            ReplicaIndex index = new ReplicaIndex(machine, definition.prefix, freeBacklogBytes, this::wakeSoon);
            Map<ShardStateMachine, ReplicaIndex> more = new LinkedHashMap<>(replicas);
            more.put(machine, index);
            replicas = more;
            replica.group().loop().executeUnlessEnded(() -> {
                index.changes.start();
                wake();
            });
        }
        return replicas.get(machine);
    }

    /** Indexes exactly the given replicas from now on, and replaces the indexes that have failed. */
    void follow(List<ShardEndpoint> current) {
        Set<ShardStateMachine> kept =
                current.stream().map(ShardEndpoint::stateMachine).collect(Collectors.toSet());
        retain((machine, index) -> kept.contains(machine));
        current.forEach(this::indexOf);
    }

    /**
     * Discards the terms if an input of the function has changed for the first time, as a field does that is injected
     * after the declaration. Further changes are ignored, because a counter in the function would cause endless builds.
     */
    void checkInputs() {
        int changed = definition.version.mutable().countChanged();
        if (changed > changedInputs) {
            follow(List.of());
            IntStream.range(0, SAMPLES).forEach(i -> samples.set(i, null));
            changedInputs = changed;
            LOG.warn(
                    "{}: A field or collection that the function reads has changed, so the node builds the index again."
                            + " A further change of that input causes no build. Declare the index after its settings"
                            + " are injected. To change a setting later, drop the index and declare it again.",
                    definition.id);
        }
    }

    /** Takes note of a query's term, which shows that the codec works. */
    void queried(Object term) {
        if (definition.rememberEncodable(term)) {
            replicas.values().forEach(ReplicaIndex::retryOne);
        }
    }

    /** Frees the indexes of all replicas for good. */
    void drop() {
        dropped = true;
        follow(List.of());
    }

    boolean isDropped() {
        return dropped;
    }

    private void retain(BiPredicate<ShardStateMachine, ReplicaIndex> kept) {
        Map<ShardStateMachine, ReplicaIndex> before;
        Map<ShardStateMachine, ReplicaIndex> after;
        synchronized (this) {
            before = replicas;
            after = new LinkedHashMap<>(before);
            after.entrySet()
                    .removeIf(entry -> !kept.test(entry.getKey(), entry.getValue())
                            || entry.getValue().isClosed());
            replicas = after;
        }
        before.forEach((machine, index) -> {
            if (after.containsKey(machine)) {
                index.releaseWaiters();
                index.retryOne();
            } else {
                index.close();
            }
        });
    }

    /** Must be called once per second. */
    void review(List<ShardEndpoint> current) {
        if (isInTheWay()) {
            giveUp(true);
        }
        follow(current);
        function.review();
        if (omissionWarning != null && omissionWarnings.tryAcquire(host.store().nanoTime())) {
            omissionWarningIsDue = true;
            wake();
        }
    }

    private boolean isInTheWay() {
        return optional
                && (host.heapUse().getAsDouble() > ShardStore.DROP_INDEXES_ABOVE
                        || replicas.values().stream()
                                        .mapToLong(index -> index.table.bytes())
                                        .sum()
                                > MAX_OPTIONAL_BYTES);
    }

    List<Sample> samples() {
        return IntStream.range(0, SAMPLES)
                .mapToObj(samples::get)
                .filter(Objects::nonNull)
                .toList();
    }

    private void wakeSoon() {
        if (freeBacklogBytes.get() < BACKLOG_BYTES - GATHER_BYTES) {
            wake();
        } else if (!gathering.get() && gathering.compareAndSet(false, true)) {
            try {
                host.store().scheduler().after(GATHER_NANOS, () -> {
                    gathering.set(false);
                    wake();
                });
            } catch (RuntimeException | Error e) {
                gathering.set(false); // The write must not fail. The next write or query wakes the worker.
            }
        }
    }

    void wake() {
        wanted = true;
        if (!host.store().hasEnded() && running.compareAndSet(false, true)) {
            start(() -> {});
        }
    }

    /** Starts a thread that first runs the given task. Returns false if no thread is available. */
    private boolean start(Runnable first) {
        try {
            host.workers().execute(() -> work(first));
            return true;
        } catch (RuntimeException | Error e) {
            running.set(false);
            LOG.debug("{}: no thread is available, so the next write or query tries again", definition.id, e);
            return false;
        }
    }

    private void work(Runnable first) {
        boolean abandoned = false;
        try {
            first.run();
            while (wanted && !host.store().hasEnded()) {
                wanted = false;
                Collection<ReplicaIndex> all = replicas.values();
                for (ReplicaIndex index : all) {
                    abandoned = !takeTurn(index);
                    if (abandoned) {
                        return;
                    }
                    checkInputs(); // An input may get its old value again before the next query.
                }
                if ((lacksRoom || !wasComplete)
                        && !isPausing()
                        && !all.isEmpty()
                        && all.stream().allMatch(one -> one.isBuilt() && !one.isClosed())) {
                    lacksRoom = false;
                    wasComplete = true;
                }
                reportOmissions(all);
            }
        } catch (RuntimeException | Error e) {
            follow(List.of());
            LOG.warn("{}: the worker has failed, and builds the index again", definition.id, e);
        } finally {
            if (!abandoned) {
                running.set(false);
            }
        }
        if (wanted) {
            wake();
        }
    }

    /** Runs on the worker's thread, because the warning needs the application's codec for keys. */
    private void reportOmissions(Collection<ReplicaIndex> all) {
        LongFunction<String> warning = omissionWarning;
        if (warning != null
                && all.stream().allMatch(ReplicaIndex::isBuilt)
                && (omissionWarningIsDue
                        || omissionWarnings.tryAcquire(host.store().nanoTime()))) {
            omissionWarning = null;
            omissionWarningIsDue = false;
            long count =
                    all.stream().mapToLong(index -> index.table.omissions.get()).sum();
            if (count > 0) {
                LOG.warn("{}", warning.apply(count));
            }
        }
    }

    /** Returns false if another thread has taken over, because the function seemed to hang. */
    private boolean takeTurn(ReplicaIndex index) {
        MapChanges.Written entry;
        try {
            index.beginTurn();
            entry = index.next();
            while (entry != null && update(index, entry)) {
                entry = index.next();
            }
            if (entry == null && index.endTurn()) {
                wanted = true;
            }
        } catch (StorageException | StateDiscardedException e) {
            LOG.debug("{}: a replica has been closed or is loading a snapshot", definition.id, e);
            index.close();
            return true;
        } catch (OutOfMemoryError e) {
            giveUp(true);
            return true;
        }
        return entry == null;
    }

    private boolean update(ReplicaIndex index, MapChanges.Written entry) {
        Terms terms = function.apply(entry.key(), entry.value(), hang -> {
            wanted = true;
            if (!start(() -> put(index, entry, hang.get()))) {
                index.close();
            }
        });
        if (terms == null) {
            index.retry(entry.key());
            return false;
        }
        put(index, entry, terms);
        return true;
    }

    private void put(ReplicaIndex index, MapChanges.Written entry, Terms terms) {
        long before = index.table.bytes();
        index.put(entry, terms);
        if (terms.omitsTerm()) {
            byte[] key = entry.key();
            omissionWarning = count -> definition.describeOmissions(count, "on node " + host.self(), key, terms);
        }
        if (terms.failed()) {
            if (warnings.tryAcquire(host.store().nanoTime())) {
                LOG.warn(
                        "{}: The terms of an entry cannot be computed. Queries fail and name the entry.",
                        definition.id);
            }
        } else if (entry.value().length + terms.bytes().length <= MAX_SAMPLE_BYTES) {
            nextSample = (nextSample + 1) % SAMPLES;
            samples.lazySet(nextSample, new Sample(entry.value(), terms.bytes()));
        }
        uncheckedBytes = Math.max(0, uncheckedBytes + index.table.bytes() - before);
        if (uncheckedBytes > BYTES_PER_CHECK) {
            uncheckedBytes = 0;
            replicas.values().forEach(ReplicaIndex::countMemory);
            if (isInTheWay()
                    || host.heapUse().getAsDouble() > (index.isBuilt() ? MAX_HEAP_USE : MAX_HEAP_USE_OF_BUILD)) {
                giveUp(optional || index.isBuilt() || !wasComplete);
            }
        }
    }

    /** Frees the indexes of all replicas, or only the incomplete indexes, and pauses before the next build. */
    private void giveUp(boolean all) {
        synchronized (this) {
            nextBuildNanos = host.store().nanoTime() + Backoff.SLOW.nanos(failedBuilds++);
            lacksRoom = true;
        }
        if (all) {
            wasComplete = false;
        }
        retain((machine, index) -> !all && index.isBuilt());
        if (!optional && warnings.tryAcquire(host.store().nanoTime())) {
            LOG.warn("{}", noRoom(definition.id, host.self()));
        }
    }

    static String noRoom(IndexId index, String node) {
        return index + " does not fit into the memory of node " + node + ". Raise -Xmx and memoryLimit, add nodes,"
                + " delete entries, or use fewer or shorter terms. The node tries again within a minute.";
    }
}
