package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Writes the segments of a large batch concurrently, because one stream rarely fills a connection. Not thread-safe. */
final class SegmentUploads {
    private static final int MAX_UPLOADS = 3;
    private static final long MAX_BYTES = HeapBudget.HEAP_BYTES / 64;

    /** The largest segment in a meeting place that bills requests. */
    private static final long LARGE_BYTES = Math.min(16 << 20, 2 * MAX_BYTES);

    /** The time that the upload of such a segment may take. */
    private static final long LARGE_NANOS = 3_000_000_000L;

    private record Upload(CompletableFuture<?> stored, int bytes) {}

    private final MeetingStore place;
    private final Environment environment;
    private final Queue<Upload> running = new ArrayDeque<>();
    private final int usualBytes;
    private long runningBytes;

    /** The size at which a batch continues in another segment. */
    volatile long segmentBytes;

    Executor executor = Runnable::run;

    SegmentUploads(MeetingStore place, Environment environment, int usualBytes) {
        this.usualBytes = usualBytes;
        this.segmentBytes = usualBytes;
        this.place = place;
        this.environment = environment;
    }

    /** Starts to write a segment, and waits only if too many are in progress. */
    void start(String name, byte[] segment) throws IOException {
        IoTasks.Task<Boolean> upload = () -> {
            write(name, segment);
            return true;
        };
        running.add(new Upload(IoTasks.start(executor, upload), segment.length));
        runningBytes += segment.length;
        while (running.size() > MAX_UPLOADS
                || runningBytes > Math.max(MAX_BYTES, place.billsRequests() ? 3 * LARGE_BYTES / 2 : 0)) {
            awaitOldest();
        }
    }

    /** Writes a segment on the calling thread. */
    void write(String name, byte[] segment) throws IOException {
        long startNanos = environment.nanoTime();
        place.writeStream(name, new ByteArrayInputStream(segment), segment.length);
        if (place.billsRequests() && segment.length >= usualBytes) {
            long fitting = segment.length * LARGE_NANOS / Math.max(1, environment.nanoTime() - startNanos);
            segmentBytes = Math.max(usualBytes, Math.min(LARGE_BYTES, fitting));
        }
    }

    /** Runs a task on another thread once all started segments are stored. */
    <T> CompletableFuture<T> afterAll(IoTasks.Task<T> task) {
        return CompletableFuture.allOf(running.stream().map(Upload::stored).toArray(CompletableFuture<?>[]::new))
                .thenCompose(stored -> IoTasks.start(executor, task));
    }

    /** Waits until all started segments are stored. */
    void awaitAll() throws IOException {
        while (!running.isEmpty()) {
            awaitOldest();
        }
    }

    private void awaitOldest() throws IOException {
        Upload oldest = running.remove();
        runningBytes -= oldest.bytes;
        IoTasks.join(environment, oldest.stored);
    }
}
