package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.heap.HeapBudget;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.ToIntFunction;

/** Reads a few streams at once, and returns the results in order. Not thread-safe. */
final class ReadAhead<T> {
    interface Download<T> {
        T of(String name) throws IOException;
    }

    private static final int MAX_STREAMS = (int) Math.max(1, Math.min(8, HeapBudget.HEAP_BYTES >> 27));
    private static final long MAX_BYTES = HeapBudget.HEAP_BYTES / 32;

    private final Environment environment;
    private final Executor readers;
    private final Iterator<String> names;
    private final Download<T> download;
    private final ToIntFunction<T> heapBytes;
    private final Queue<CompletableFuture<T>> started = new ArrayDeque<>();

    /** The number of streams to read at once, which follows the size of the last result. */
    private long streams = 1;

    ReadAhead(
            Environment environment,
            Executor readers,
            List<String> names,
            Download<T> download,
            ToIntFunction<T> heapBytes) {
        this.heapBytes = heapBytes;
        this.environment = environment;
        this.readers = readers;
        this.names = names.iterator();
        this.download = download;
    }

    boolean hasNext() {
        return !started.isEmpty() || names.hasNext();
    }

    /** Returns the next result. Blocks. */
    T next() throws IOException {
        while (started.size() < streams && names.hasNext()) {
            String name = names.next();
            started.add(IoTasks.start(readers, () -> download.of(name)));
        }
        T result = IoTasks.join(environment, started.remove());
        streams =
                Math.min(Math.min(MAX_STREAMS, streams + 1), 1 + MAX_BYTES / Math.max(1, heapBytes.applyAsInt(result)));
        return result;
    }
}
