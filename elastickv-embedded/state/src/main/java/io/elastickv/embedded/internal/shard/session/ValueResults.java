package io.elastickv.embedded.internal.shard.session;

import io.elastickv.embedded.internal.shard.session.SessionStore.Session;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;

/**
 * An index of the retained command results that contain stored values, across all client sessions of a shard. The index
 * is in log order, so that the oldest of these results can be discarded first. Not thread-safe.
 */
final class ValueResults {

    private record Key(long sessionId, long sequence) {}

    /**
     * A reference to a result that carries values.
     *
     * @param session the session that holds the result
     * @param sequence the sequence number of the command
     * @param bytes the size of the result
     */
    record Value(Session session, long sequence, int bytes) {}

    private final LinkedHashMap<Key, Value> values = new LinkedHashMap<>();
    private long bytes;
    /** The last order number that was assigned. */
    private long last;

    /** Appends a result and returns its order number. */
    long add(Session session, long sequence, int size) {
        restore(session, sequence, size);
        return ++last;
    }

    /**
     * Puts a command result back into this index while the index is being rebuilt. The caller must restore all results
     * in their original order, and then call {@link #restoreLast}.
     */
    void restore(Session session, long sequence, int size) {
        values.put(new Key(session.id, sequence), new Value(session, sequence, size));
        bytes += size;
    }

    /** Sets the last order number that was assigned. */
    void restoreLast(long number) {
        last = number;
    }

    void remove(long sessionId, long sequence) {
        Value removed = values.remove(new Key(sessionId, sequence));
        bytes -= removed == null ? 0 : removed.bytes();
    }

    /** Removes and returns the oldest result. The index must not be empty. */
    Value removeEldest() {
        Iterator<Value> iterator = values.values().iterator();
        Value eldest = iterator.next();
        iterator.remove();
        bytes -= eldest.bytes();
        return eldest;
    }

    /** Recomputes the size of each result without changing the order. */
    void resize(ToIntFunction<Value> size) {
        bytes = 0;
        values.replaceAll((key, value) -> new Value(value.session(), value.sequence(), size.applyAsInt(value)));
        values.values().forEach(value -> bytes += value.bytes());
    }

    int size() {
        return values.size();
    }

    long bytes() {
        return bytes;
    }

    long last() {
        return last;
    }

    /** Visits all results, oldest first. */
    void forEach(Consumer<Value> visitor) {
        values.values().forEach(visitor);
    }
}
