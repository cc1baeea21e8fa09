package io.elastickv.embedded.internal.node.checkpoint;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that get the state of a replica here, and how far each is: a large state takes minutes, and whoever waits
 * for the new replica has to know whether it comes. What cannot be measured, it is given time for by the size of the
 * state. Thread-safe.
 */
public final class StateReaders {

    /** What making and loading a state takes besides what its size does. */
    private static final long LEAST_NANOS = 30_000_000_000L;

    /** Slower than any disk that one would store data on. */
    private static final long BYTES_PER_SECOND = 8 << 20;

    private static final long STEP_SECONDS = 5;

    private static final class Reader {
        final String node;
        final long index;
        final long totalBytes;
        final AtomicLong bytes = new AtomicLong();
        /** Since when it has all of it. */
        volatile @Nullable Long loadsSinceNanos;

        Reader(String node, long index, long totalBytes) {
            this.node = node;
            this.index = index;
            this.totalBytes = totalBytes;
        }
    }

    private record Waiting(long sinceNanos, long lastNanos) {}

    private final LongSupplier nanos;
    private final Map<Long, Reader> readers = new ConcurrentHashMap<>();
    /** Those for whom a checkpoint has to be made first, by node. */
    private final Map<String, Waiting> waiting = new ConcurrentHashMap<>();

    StateReaders(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** How long making or loading a state of this size may take. */
    static long patienceNanos(long bytes) {
        return LEAST_NANOS + bytes / BYTES_PER_SECOND * 1_000_000_000L;
    }

    /** There is nothing yet that the node could read; it asks again every now and then. */
    void waits(String node) {
        long now = nanos.getAsLong();
        waiting.values().removeIf(other -> now - other.lastNanos > LEAST_NANOS);
        waiting.compute(node, (key, before) -> new Waiting(before == null ? now : before.sinceNanos, now));
    }

    /** The node reads the checkpoint of entry {@code index} from now on. */
    void begins(long lease, String node, long index, long totalBytes) {
        waiting.remove(node);
        readers.put(lease, new Reader(node, index, totalBytes));
    }

    void served(long lease, long bytes) {
        Reader reader = readers.get(lease);
        if (reader != null) {
            reader.bytes.addAndGet(bytes);
        }
    }

    /** The node has all of it, and loads it. */
    void loads(long lease) {
        Reader reader = readers.get(lease);
        if (reader != null && reader.loadsSinceNanos == null) {
            reader.loadsSinceNanos = nanos.getAsLong();
        }
    }

    /** The node goes on with what it has loaded. */
    void follows(String node) {
        readers.values().removeIf(reader -> reader.loadsSinceNanos != null && reader.node.equals(node));
    }

    void ends(long lease) {
        readers.remove(lease);
    }

    /** The least index of a checkpoint that is being read, {@link Long#MAX_VALUE} if there is none. */
    long leastIndex() {
        long least = Long.MAX_VALUE;
        for (Reader reader : readers.values()) {
            least = Math.min(least, reader.index);
        }
        return least;
    }

    /**
     * How far the node is, for people; another text each time as long as it gets further, or may.
     *
     * @param stateBytes about how large a checkpoint will be, if one has to be made
     * @return empty if it gets no state from here
     */
    public String progressOf(String node, long stateBytes) {
        long now = nanos.getAsLong();
        Waiting waits = waiting.get(node);
        if (waits != null) {
            return "a checkpoint is being made for it" + elapsed(now - waits.sinceNanos, stateBytes);
        }
        for (Reader reader : readers.values()) {
            if (reader.node.equals(node)) {
                Long since = reader.loadsSinceNanos;
                if (since != null) {
                    return "it loads the " + reader.totalBytes + " bytes that it has fetched"
                            + elapsed(now - since, reader.totalBytes);
                }
                double percent = 100.0 * reader.bytes.get() / Math.max(1, reader.totalBytes);
                return String.format("it has fetched %.1f %% of %d bytes", percent, reader.totalBytes);
            }
        }
        return "";
    }

    private static String elapsed(long forNanos, long bytes) {
        long seconds = Math.min(forNanos, patienceNanos(bytes)) / 1_000_000_000L;
        return ", for " + seconds / STEP_SECONDS * STEP_SECONDS + " s";
    }
}
