package io.elastickv.redis.internal.command;

import io.elastickv.redis.internal.resp.Reply;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.LongAdder;

/** The counters that {@code INFO} reports. Thread-safe. */
public final class Statistics {

    /** Scripts can invent any number of error codes, so only this many codes are counted separately. */
    private static final int MAX_ERROR_CODES = 128;

    private static final int MAX_ERROR_CODE_LENGTH = 64;

    /** The number of clients that were disconnected to free memory. */
    public final LongAdder evictedClients = new LongAdder();

    /** The number of reads of keys that existed. See {@link Lookups}. */
    public final LongAdder hits = new LongAdder();

    /** The number of reads of keys that did not exist. */
    public final LongAdder misses = new LongAdder();

    /** The number of error replies. */
    public final LongAdder errorReplies = new LongAdder();

    /** The number of accepted connections. */
    public final LongAdder connections = new LongAdder();
    /** The number of connections rejected because the client limit was reached. */
    public final LongAdder rejectedConnections = new LongAdder();
    /** The number of processed commands. */
    public final LongAdder commands = new LongAdder();
    /** The number of error replies for each error code. */
    private final ConcurrentMap<String, LongAdder> errors = new ConcurrentHashMap<>();
    /** The number of bytes received. */
    public final LongAdder bytesIn = new LongAdder();
    /** The number of bytes sent. */
    public final LongAdder bytesOut = new LongAdder();

    /** Counts an error reply under its error code, which is the first word of the reply. */
    public void error(Reply.Failure failure) {
        int end = failure.line().indexOf(' ');
        String code = end < 0 ? failure.line() : failure.line().substring(0, end);
        errorReplies.increment();
        if (errors.containsKey(code) || (errors.size() < MAX_ERROR_CODES && code.length() <= MAX_ERROR_CODE_LENGTH)) {
            errors.computeIfAbsent(code, _ -> new LongAdder()).increment();
        }
    }

    /** Returns the number of error replies for each error code. */
    public SortedMap<String, Long> errors() {
        SortedMap<String, Long> result = new TreeMap<>();
        errors.forEach((code, count) -> result.put(code, count.sum()));
        return result;
    }

    /** Resets all counters to zero for {@code CONFIG RESETSTAT}. */
    public void reset() {
        connections.reset();
        rejectedConnections.reset();
        commands.reset();
        errors.clear();
        errorReplies.reset();
        hits.reset();
        misses.reset();
        evictedClients.reset();
        bytesIn.reset();
        bytesOut.reset();
    }
}
