package io.elastickv.embedded.internal.shared;

import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Passes the headers of a trace between an observer and the node, within one thread. The observer sets the headers
 * while it sends a message, and the node sets them while it runs a handler. The node does not interpret the headers.
 */
public final class TraceHeaders {

    /** The limit for the total number of characters in the names and values of a message's headers. */
    public static final int MAX_LENGTH = 1_024;

    private static final ThreadLocal<Map<String, String>> CURRENT = new ThreadLocal<>();

    private TraceHeaders() {}

    /** Returns the headers of the calling thread. */
    public static Map<String, String> current() {
        return Objects.requireNonNullElse(CURRENT.get(), Map.of());
    }

    /**
     * Sets the headers of the calling thread, and returns the previous headers, which the caller must restore. The
     * longest headers are dropped until the rest fits the limit, so that large baggage does not displace the trace's
     * ID.
     */
    public static Map<String, String> swap(Map<String, String> headers) {
        Map<String, String> previous = current();
        Map<String, String> kept = new TreeMap<>(headers);
        while (length(kept) > MAX_LENGTH) {
            kept.remove(Collections.max(kept.entrySet(), Comparator.comparingInt(TraceHeaders::lengthOf))
                    .getKey());
        }
        CURRENT.set(kept);
        return previous;
    }

    /** Returns the total number of characters in the names and values. */
    public static int length(Map<String, String> headers) {
        return headers.isEmpty()
                ? 0
                : headers.entrySet().stream().mapToInt(TraceHeaders::lengthOf).sum();
    }

    private static int lengthOf(Map.Entry<String, String> header) {
        return header.getKey().length() + header.getValue().length();
    }
}
