package io.elastickv.embedded.internal.member;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Counts the handlers that have led to a call. A handler waits only for deeper calls, so handlers cannot deadlock if
 * each depth has its own threads. The depth travels in a header, which earlier releases ignore.
 */
final class CallDepth {

    /** Deeper calls count as the last level, which bounds the number of threads. */
    static final int LEVELS = 16;

    private static final String HEADER = "elastickv-depth";
    private static final List<String> TEXTS =
            IntStream.range(0, LEVELS).mapToObj(Integer::toString).toList();
    private static final ThreadLocal<Integer> CURRENT = ThreadLocal.withInitial(() -> 0);

    private CallDepth() {}

    /** Returns the depth of the calls that the calling thread makes. */
    static int current() {
        return CURRENT.get();
    }

    /** Sets the depth of the calling thread, and returns the previous depth, which the caller must restore. */
    static int swap(int depth) {
        int previous = CURRENT.get();
        CURRENT.set(Math.min(depth, LEVELS - 1));
        return previous;
    }

    /** Returns the depth that headers state, or 0 if they state no valid depth. */
    static int of(Map<String, String> headers) {
        return Math.max(0, TEXTS.indexOf(headers.getOrDefault(HEADER, "0")));
    }

    static Map<String, String> addTo(Map<String, String> headers, int depth) {
        if (depth == 0) {
            return headers;
        }
        Map<String, String> more = new TreeMap<>(headers);
        more.put(HEADER, TEXTS.get(depth));
        return more;
    }

    static Map<String, String> removeFrom(Map<String, String> headers) {
        Map<String, String> rest = new TreeMap<>(headers);
        rest.remove(HEADER);
        return rest;
    }
}
