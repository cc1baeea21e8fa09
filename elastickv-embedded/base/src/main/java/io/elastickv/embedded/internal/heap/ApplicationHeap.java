package io.elastickv.embedded.internal.heap;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures the live heap that no account explains, which mostly belongs to the application. Not thread-safe.
 *
 * <p>Every collection gives an upper bound, but only a complete collection excludes the garbage in the old generation.
 * The estimate therefore falls after any collection, and rises only after a complete one. G1 makes no complete
 * collection until the heap is exhausted, so the budget can ask for one when a decision depends on the result.
 */
final class ApplicationHeap {
    private static final long SECOND_NANOS = 1_000_000_000L;

    /** Collections that change nothing take at most one part in this number of the time. */
    private static final int PAUSE_FACTOR = 50;

    /** The same factor for collections that have changed the estimate, or that follow a growth of the data. */
    private static final int USEFUL_PAUSE_FACTOR = 5;

    /** The pause between the needless collections doubles from one second up to 256 seconds. */
    private static final int MAX_DOUBLINGS = 8;

    /** While writes are refused, the pause doubles only up to eight seconds. */
    private static final int MAX_DOUBLINGS_IF_FULL = 3;

    private final Collector collector;
    private final LongSupplier nanos;
    private final long heapBytes;

    /** Differences below this size do not justify a collection. */
    final long marginBytes;

    final SoftHeap soft;

    /** The estimate, which contains no garbage. */
    long bytes;

    /** The upper bound according to the latest collection. */
    long boundBytes;

    /** The number of requested collections in a row that have not changed the estimate. */
    int needlessCollections;

    /** Whether a complete collection has ended since the latest request. */
    private boolean confirmed;

    private long accountedBytes;
    private @Nullable CompletableFuture<?> requested;
    private long requestedNanos;
    private long bytesAtRequest;
    private long endedNanos;
    private long tookNanos;

    ApplicationHeap(Collector collector, LongSupplier nanos, long heapBytes) {
        this.collector = collector;
        this.nanos = nanos;
        this.heapBytes = heapBytes;
        this.marginBytes = heapBytes / 32;
        this.soft = new SoftHeap(collector, nanos, marginBytes);
        this.endedNanos = nanos.getAsLong() - SECOND_NANOS;
    }

    /** Takes note of the collections since the previous call, given the present total of all accounts. */
    void update(long accountedNowBytes) {
        boolean answered = requested != null && requested.isDone();
        // The total at the moment of the collection is unknown. Each change of the estimate uses the cautious guess.
        long least = Math.min(accountedBytes, accountedNowBytes);
        long most = Math.max(accountedBytes, accountedNowBytes);
        accountedBytes = accountedNowBytes;
        Collector.Reading reading = collector.read();
        if (reading != null) {
            boundBytes = Math.max(0, reading.usedBytes() - least);
            bytes = Math.min(bytes, boundBytes);
            if (reading.complete()) {
                bytes = Math.max(bytes, reading.usedBytes() - most);
                confirmed = true;
            }
        }
        if (answered) {
            endRequest();
        }
    }

    private void endRequest() {
        if (!confirmed) {
            // The JVM has ignored the request, or has collected concurrently. A collector that cannot keep a tenth of
            // the heap free has little garbage left to find.
            boolean exhausted = boundBytes + accountedBytes > heapBytes - heapBytes / 10;
            bytes = exhausted ? boundBytes : bytes;
        }
        requested = null;
        endedNanos = nanos.getAsLong();
        tookNanos = endedNanos - requestedNanos;
        needlessCollections = Math.abs(bytes - bytesAtRequest) > marginBytes / 2 ? 0 : needlessCollections + 1;
    }

    /**
     * Returns whether enough time has passed since the latest requested collection.
     *
     * @param hasGrown whether the nodes have taken more heap since that collection
     * @param urgent whether the heap may be nearly exhausted
     * @param full whether writes are being refused
     */
    boolean mayCollect(boolean hasGrown, boolean urgent, boolean full) {
        long pauseNanos = (urgent ? 1 : USEFUL_PAUSE_FACTOR) * tookNanos;
        if (!hasGrown && needlessCollections > 0) {
            int doublings = Math.min(needlessCollections - 1, full ? MAX_DOUBLINGS_IF_FULL : MAX_DOUBLINGS);
            // A collection that is long enough to cause an election must become rare.
            long forDuration = (PAUSE_FACTOR * tookNanos) << (tookNanos > SECOND_NANOS ? doublings : 0);
            pauseNanos = Math.max(forDuration, SECOND_NANOS << doublings);
        }
        return nanos.getAsLong() - endedNanos >= pauseNanos;
    }

    /** Starts a complete collection unless one is in progress, and returns the end of that collection. */
    CompletableFuture<?> collect() {
        if (requested == null) {
            requestedNanos = nanos.getAsLong();
            bytesAtRequest = bytes;
            confirmed = false;
            requested = collector.collect();
        }
        return requested;
    }
}
