package io.elastickv.embedded.internal.replicas.checkpoint;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the progress of other nodes that are fetching a snapshot of a replica on this node. A snapshot is a checkpoint
 * (the replica's state on disk) that is sent to another node. Thread-safe.
 *
 * <p>Sending a large snapshot takes minutes, so a waiting caller needs to tell a slow transfer from a stalled one.
 *
 * <p>Two phases of a snapshot transfer report no progress: this node writing the checkpoint, and the receiver loading
 * it. Each phase therefore gets a <em>time allowance</em>, which grows with the checkpoint's size. The phase counts as
 * stalled only when its allowance is used up.
 */
public final class StateReaders {

    /** The fixed part of the time allowance for writing or loading a checkpoint. */
    private static final long LEAST_NANOS = 30_000_000_000L;

    /**
     * The disk throughput that is assumed when calculating how long writing or loading a checkpoint may take. Any disk
     * that is suitable for storing data is faster.
     */
    private static final long BYTES_PER_SECOND = 8 << 20;

    private static final long STEP_SECONDS = 5;

    private static final String BASE_READER = " (for a base)";

    private static final class Reader {
        final String node;
        final long index;
        final long totalBytes;
        /** Whether a leader has sent the node here. That leader supplies the log after the snapshot. */
        final boolean referred;

        final AtomicLong bytes = new AtomicLong();
        /** The time at which the node finished fetching and started loading, or null while it is still fetching. */
        volatile @Nullable Long loadsSinceNanos;

        Reader(String node, long index, long totalBytes, boolean referred) {
            this.referred = referred;
            this.node = node;
            this.index = index;
            this.totalBytes = totalBytes;
        }
    }

    private record Waiting(long sinceNanos, long lastNanos) {}

    /** A node's latest report, with the times at which the node sent that report first and last. */
    private record Reported(SnapshotProtocol.Progress progress, long sinceNanos, long lastNanos) {
        boolean hasExpired(long now) {
            return now - lastNanos >= allowanceNanos(progress.isComplete() ? progress.totalBytes() : 0);
        }
    }

    private final LongSupplier nanos;
    private final Map<Long, Reader> readers = new ConcurrentHashMap<>();
    /** The nodes that are waiting for a checkpoint to be written, by name. */
    private final Map<String, Waiting> waiting = new ConcurrentHashMap<>();

    /** The nodes that fetch from another replica, and will continue with this leader's log. */
    private final Map<String, Reported> elsewhere = new ConcurrentHashMap<>();

    StateReaders(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /**
     * Returns the name under which a node reads a base for the meeting place. Its replica may fetch at the same time.
     */
    static String baseReaderOn(String node) {
        return node + BASE_READER;
    }

    /** Returns whether the reader continues with the log entries that follow its snapshot. */
    static boolean needsLog(String reader) {
        return !reader.endsWith(BASE_READER);
    }

    /** Returns the time allowance for writing or loading a checkpoint of the given size, in nanoseconds. */
    static long allowanceNanos(long bytes) {
        return LEAST_NANOS + diskNanos(bytes);
    }

    /** Returns the part of the allowance that depends on the size. */
    static long diskNanos(long bytes) {
        return bytes / BYTES_PER_SECOND * 1_000_000_000L;
    }

    /** Records a node's periodic request for a checkpoint, and returns how many nanoseconds the node has waited. */
    long waits(String node) {
        elsewhere.remove(node);
        long now = nanos.getAsLong();
        waiting.values().removeIf(other -> now - other.lastNanos > LEAST_NANOS);
        return now
                - waiting.merge(node, new Waiting(now, now), (before, _) -> new Waiting(before.sinceNanos, now))
                        .sinceNanos;
    }

    /** Records that the node has started reading the checkpoint at log index {@code index}. */
    void begins(long lease, String node, long index, long totalBytes, boolean referred) {
        waiting.remove(node);
        elsewhere.remove(node);
        readers.put(lease, new Reader(node, index, totalBytes, referred));
    }

    /** Records the progress of a node that fetches its snapshot from another replica. */
    void fetchesElsewhere(String node, SnapshotProtocol.Progress progress) {
        long now = nanos.getAsLong();
        waiting.remove(node);
        elsewhere.compute(
                node,
                (key, before) -> new Reported(
                        progress, before != null && before.progress.equals(progress) ? before.sinceNanos : now, now));
    }

    void served(long lease, long bytes) {
        Reader reader = readers.get(lease);
        if (reader != null) {
            reader.bytes.addAndGet(bytes);
            elsewhere.remove(reader.node);
        }
    }

    /** Records that the reader has fetched the whole snapshot and is loading it. */
    void loads(long lease) {
        Reader reader = readers.get(lease);
        if (reader != null && reader.loadsSinceNanos == null) {
            reader.loadsSinceNanos = nanos.getAsLong();
        }
    }

    /** Records that the node has loaded the snapshot and is following the log again. */
    void follows(String node) {
        elsewhere.remove(node);
        readers.values().removeIf(reader -> reader.loadsSinceNanos != null && reader.node.equals(node));
    }

    void ends(long lease) {
        readers.remove(lease);
    }

    /**
     * Returns the lowest index of a checkpoint that a replica is fetching, or {@link Long#MAX_VALUE} if there is none.
     */
    long leastIndex() {
        elsewhere.values().removeIf(reported -> reported.hasExpired(nanos.getAsLong()));
        long least = Long.MAX_VALUE;
        for (Reported reported : elsewhere.values()) {
            least = Math.min(least, reported.progress.index());
        }
        for (Reader reader : readers.values()) {
            if (needsLog(reader.node) && !(reader.referred && reader.loadsSinceNanos != null)) {
                least = Math.min(least, reader.index);
            }
        }
        return least;
    }

    /**
     * Returns a human-readable description of how far {@code node} has got in fetching a snapshot. Callers may treat
     * the transfer as stalled if the text stops changing. While data is being sent, the text shows the percentage sent.
     * While the snapshot is being written or loaded, no progress can be measured, so the text shows the elapsed time,
     * which stops counting when that phase has taken too long.
     *
     * @param stateBytes the approximate size of the checkpoint, if a checkpoint must be written first
     * @return the description, or an empty string if the node is not known to fetch a snapshot
     */
    public String progressOf(String node, long stateBytes) {
        long now = nanos.getAsLong();
        Reported reported = elsewhere.get(node);
        if (reported != null && !reported.hasExpired(now)) {
            SnapshotProtocol.Progress progress = reported.progress;
            long forNanos = now - reported.sinceNanos;
            if (progress.totalBytes() == 0) {
                return "a follower is writing a checkpoint for the replica" + elapsed(forNanos, stateBytes);
            }
            return progress.isComplete()
                    ? loading(forNanos, progress.totalBytes())
                    : fetching(progress.fetchedBytes(), progress.totalBytes());
        }
        Waiting waits = waiting.get(node);
        if (waits != null) {
            return "the leader is writing a checkpoint for the replica" + elapsed(now - waits.sinceNanos, stateBytes);
        }
        for (Reader reader : readers.values()) {
            if (reader.node.equals(node)) {
                Long since = reader.loadsSinceNanos;
                return since != null
                        ? loading(now - since, reader.totalBytes)
                        : fetching(reader.bytes.get(), reader.totalBytes);
            }
        }
        return "";
    }

    private static String loading(long forNanos, long totalBytes) {
        return "the replica is loading a snapshot of " + totalBytes + " bytes" + elapsed(forNanos, totalBytes);
    }

    private static String fetching(long bytes, long totalBytes) {
        double percent = 100.0 * bytes / Math.max(1, totalBytes);
        return String.format("the replica has fetched %.1f %% of a snapshot of %d bytes", percent, totalBytes);
    }

    private static String elapsed(long forNanos, long bytes) {
        long seconds = Math.min(forNanos, allowanceNanos(bytes)) / 1_000_000_000L;
        return " (" + seconds / STEP_SECONDS * STEP_SECONDS + " s so far)";
    }
}
