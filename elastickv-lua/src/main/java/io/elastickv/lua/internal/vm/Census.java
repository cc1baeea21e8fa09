package io.elastickv.lua.internal.vm;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Set;

/** Measures the memory that a run can still reach. The traversal uses a work list, because data can nest deeply. */
final class Census {

    /**
     * Shorter strings are counted once per reference, because remembering such a string costs as much as the string.
     */
    private static final int LONG_STRING = 64;

    private final int number;
    private final Deque<HeapObject> unvisited = new ArrayDeque<>();
    private final Set<Object> counted = Collections.newSetFromMap(new IdentityHashMap<>());
    private long bytes;

    /** Creates a census that leaves out {@code script}, whose code belongs to the script cache and not to the run. */
    Census(int number, Chunk script) {
        this.number = number;
        counted.add(script);
    }

    void add(Object value) {
        if (value instanceof Double) {
            bytes += Meter.NUMBER_BYTES;
        } else if (value instanceof String text) {
            if (text.length() < LONG_STRING || counted.add(text)) {
                bytes += Meter.STRING_BYTES + text.length();
            }
        } else if (value instanceof HeapObject object) {
            if (object.lastCensus != number && !object.shared()) {
                object.lastCensus = number;
                unvisited.push(object);
            }
        } else if (value instanceof Chunk chunk && counted.add(chunk)) {
            bytes += chunk.weight();
        }
    }

    void addAll(Object[] values) {
        for (Object value : values) {
            add(value);
        }
    }

    long total() {
        while (!unvisited.isEmpty()) {
            long own = unvisited.pop().measure(this);
            bytes += own;
        }
        return bytes;
    }
}
