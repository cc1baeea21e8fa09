package io.elastickv.embedded.internal.node.shipping.stored;

import io.elastickv.embedded.internal.common.Environment;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Reads a few streams at once, and returns the results in order. Not thread-safe. */
final class ReadAhead<T> {
    interface Download<T> {
        T of(String name) throws IOException;
    }

    /** The number of streams that are read at once. A segment can be as large as the largest command. */
    private static final int STREAMS =
            (int) Math.max(1, Math.min(8, Runtime.getRuntime().maxMemory() >> 27));

    private final Environment environment;
    private final Executor readers;
    private final Iterator<String> names;
    private final Download<T> download;
    private final Queue<CompletableFuture<T>> started = new ArrayDeque<>();

    ReadAhead(Environment environment, Executor readers, List<String> names, Download<T> download) {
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
        while (started.size() < STREAMS && names.hasNext()) {
            String name = names.next();
            started.add(IoTasks.start(readers, () -> download.of(name)));
        }
        return IoTasks.join(environment, started.remove());
    }
}
