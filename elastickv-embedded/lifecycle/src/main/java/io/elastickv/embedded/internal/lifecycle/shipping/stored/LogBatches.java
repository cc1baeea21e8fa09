package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteReader;
import java.io.IOException;
import java.util.Collections;
import java.util.Iterator;
import java.util.concurrent.Executor;

/** Returns the items of each segment and tail record between a point's base and the point. Not thread-safe. */
final class LogBatches {
    private final ReadAhead<byte[]> segments;
    private final Iterator<byte[]> tail;
    private long nextSegment;

    LogBatches(ShippedLog log, RestorePoint point, Downloads downloads, Executor readers) {
        this(log, point.base().firstSegment(), point, downloads, readers);
    }

    /** Begins at a later segment than the base. */
    LogBatches(ShippedLog log, long firstSegment, RestorePoint point, Downloads downloads, Executor readers) {
        this.nextSegment = firstSegment;
        this.segments = new ReadAhead<>(
                downloads.environment(),
                readers,
                log.head.segmentNames(nextSegment, point.endSegment()),
                name -> downloads.read(name, data -> LogItems.unwrap(name, data.readAllBytes(), ByteReader::getRest)),
                items -> items.length);
        this.tail = log.endsAt(point) ? log.tail.iterator() : Collections.emptyIterator();
    }

    boolean hasNext() {
        return segments.hasNext() || tail.hasNext();
    }

    /** Returns the number after that of the last segment that {@link #next} has returned. */
    long nextSegment() {
        return nextSegment;
    }

    /** Returns the next items. Blocks. */
    byte[] next() throws IOException {
        if (!segments.hasNext()) {
            return tail.next();
        }
        nextSegment++;
        return segments.next();
    }
}
