package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RestorePoint;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLogWriter;
import io.elastickv.embedded.internal.meeting.VerifiedUpload;
import io.elastickv.embedded.internal.node.base.Tasks;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotStream;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies a snapshot of every group to the meeting place, while the log is shipped as usual. The snapshots are from
 * different times, and a restore replays each group from its own snapshot. The methods are called by the shipping
 * thread, and the copying has threads of its own.
 */
final class BaseUpload {
    private static final Logger LOG = LoggerFactory.getLogger(BaseUpload.class);

    /** The number of snapshots that are copied at once while nothing can be restored. An upload may buffer 5 MiB. */
    private static final int URGENT_COPIES = (int) Math.max(1, Math.min(4, HeapBudget.HEAP_BYTES >> 27));

    private static final int MAX_THREADS = 8;

    /** A few failures are normal when a replica moves. */
    private static final int QUIET_FAILURES = 4;

    /** A copy that takes longer than this time plus ten seconds per megabyte is left to hang, and starts again. */
    private static final long STALL_NANOS = 60_000_000_000L;

    private static final long STALL_NANOS_PER_BYTE = 10_000;

    private record Stored(int stream, long index, long bytes) {}

    final ShippedLogWriter.BaseStart start;

    private final NodeContext context;
    private final Environment environment;
    private final ShippingTask task;
    private final Runnable onStored;
    private final Map<Integer, Position> startPositions;
    private final Map<Integer, Long> recoveries = new HashMap<>();
    private final Map<Integer, Stored> stored = new ConcurrentHashMap<>();
    private final AtomicInteger streams = new AtomicInteger();
    private final AtomicInteger threads = new AtomicInteger();
    private final int copies;

    /** The deadline of each group whose snapshot is being copied. */
    private final Map<Integer, Long> copying = new ConcurrentHashMap<>();

    private final OncePerInterval warnings;

    /** The node from which to fetch each group's snapshot. */
    private volatile Map<Integer, String> wanted = Map.of();

    /**
     * Begins a base at the writer's positions.
     *
     * @param onStored is called when no snapshot is missing any more
     */
    BaseUpload(ShippingTask task, ShippedLogWriter writer, long liveBytes, Runnable onStored) throws IOException {
        this.task = task;
        this.context = task.context();
        this.environment = context.config().environment();
        this.onStored = onStored;
        this.start = writer.beginBase(liveBytes);
        this.copies = writer.log().hasBase() ? 1 : URGENT_COPIES;
        this.startPositions = Map.copyOf(writer.log().positions());
        this.warnings = new OncePerInterval(Duration.ofMinutes(1));
    }

    /** Starts to copy the snapshots that are missing, and returns whether none is missing. */
    boolean advance(Standings standings, Set<Integer> shippedGroups) {
        String self = context.config().name();
        Map<Integer, String> nodes = new TreeMap<>();
        for (int group : standings.groups()) {
            if (shippedGroups.contains(group)) {
                boolean isHere = standings.replicasOf(group).stream()
                        .anyMatch(replica -> replica.node().equals(self)
                                && standings.lead(group).voters().contains(replica.member()));
                nodes.put(group, isHere ? self : standings.leader(group).node());
            }
        }
        wanted = nodes;
        startCopies();
        return stored.keySet().containsAll(nodes.keySet());
    }

    private synchronized void startCopies() {
        long now = environment.nanoTime();
        copying.values().removeIf(deadline -> now - deadline >= 0);
        for (int group : wanted.keySet()) {
            if (copying.size() < copies
                    && threads.get() < MAX_THREADS
                    && !stored.containsKey(group)
                    && copying.putIfAbsent(group, now + STALL_NANOS) == null) {
                threads.incrementAndGet();
                Tasks.tryExecute(task.jobs(), () -> copy(group), "the base is not written because the node is closing");
            }
        }
    }

    /** Returns whether a group has lost its majority meanwhile, so that its snapshot may contain lost entries. */
    boolean isOutdatedBy(Standings standings) {
        return standings.groups().stream().anyMatch(group -> {
            long now = standings.lead(group).stored().recoveries();
            return recoveries.computeIfAbsent(group, first -> now) != now;
        });
    }

    void cancel() {
        wanted = Map.of();
    }

    private void copy(int group) {
        int failures = 0;
        try {
            for (int attempt = 0; !Thread.currentThread().isInterrupted(); attempt++) {
                String node = wanted.get(group);
                if (node == null || stored.containsKey(group)) {
                    return;
                }
                copying.put(group, environment.nanoTime() + STALL_NANOS);
                try {
                    if (!copySnapshot(group, node)) {
                        environment.park(Backoff.BUSY.nanos(attempt));
                    }
                } catch (IOException | RuntimeException | Error e) {
                    if (++failures > QUIET_FAILURES && warnings.tryAcquire(environment.nanoTime())) {
                        LOG.warn(
                                "node {} cannot write a base to the meeting place, and keeps trying: {}",
                                context.config().name(),
                                e.toString());
                    }
                    environment.park(Backoff.SLOW.firstNanos());
                }
            }
        } finally {
            copying.remove(group);
            threads.decrementAndGet();
            if (!Thread.currentThread().isInterrupted()) {
                startCopies();
            }
            if (stored.keySet().containsAll(wanted.keySet())) {
                onStored.run();
            }
        }
    }

    private boolean copySnapshot(int group, String node) throws IOException {
        Position least = startPositions.get(group);
        MeetingStore place = task.place();
        try (SnapshotStream snapshot = SnapshotStream.open(
                environment,
                context.channel().rpc(),
                node,
                group,
                least == null ? 1 : Math.max(1, least.last().index()))) {
            if (snapshot == null) {
                return false;
            }
            copying.put(group, environment.nanoTime() + STALL_NANOS + snapshot.length() * STALL_NANOS_PER_BYTE);
            int stream = streams.incrementAndGet();
            String name = RestorePoint.Base.streamName(start.name(), stream);
            try {
                VerifiedUpload.write(place, name, snapshot, snapshot.length());
            } catch (IOException e) {
                place.deleteStream(name); // Repeated attempts must not fill the meeting place.
                throw e;
            }
            stored.putIfAbsent(group, new Stored(stream, snapshot.index(), snapshot.length()));
            return true;
        }
    }

    /** Publishes the base if the shipped cut includes all its snapshots, and returns whether that is so. */
    boolean publish(ShippedLogWriter writer, Standings cut) throws IOException {
        if (!advance(cut, writer.log().positions().keySet()) || !cut.isWhole()) {
            return false;
        }
        SortedMap<Integer, Integer> numbers = new TreeMap<>();
        long bytes = 0;
        for (int group : wanted.keySet()) {
            Stored snapshot = Objects.requireNonNull(stored.get(group));
            if (snapshot.index > cut.lead(group).committed().index()) {
                return false;
            }
            numbers.put(group, snapshot.stream);
            bytes += snapshot.bytes;
        }
        writer.publish(start, numbers, bytes, task.retentionClock().millis(), task.retention());
        LOG.debug(
                "node {} has written a base of {} bytes to the meeting place",
                context.config().name(),
                bytes);
        return true;
    }
}
