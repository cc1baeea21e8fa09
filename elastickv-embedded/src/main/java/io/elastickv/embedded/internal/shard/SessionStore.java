package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.CommandResult;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of a {@link SessionTable} with their results, in the order of their last use, and how much they take.
 * What {@link #capture} returns may be read by another thread, because from then on a session is copied before it
 * changes.
 */
final class SessionStore {

    /** One session. */
    static final class Session {

        final long id;
        private SessionResults results;

        private Session(long id, SessionResults results) {
            this.id = id;
            this.results = results;
        }

        /** To be read only. */
        SessionResults results() {
            return results;
        }
    }

    /**
     * In place of a session's id: all that were closed; the last use is that of the one used last. No session has it.
     */
    static final long CLOSED = 0;

    /**
     * A session at some time; immutable as long as somebody may read it.
     *
     * @param id the session's id, or {@link #CLOSED}
     * @param results what is remembered of it
     */
    record Captured(long id, SessionResults results) {}

    private final LinkedHashMap<Long, Session> sessions = new LinkedHashMap<>(16, 0.75f, true);
    private final ValueResults values = new ValueResults();

    /** No session that was closed, here or where slots came from, was used later, by the log's time. */
    private long lastClosedMillis;

    /** The sum of what the sessions take. */
    private long heapBytes;
    /** What a session had before the present period may be read elsewhere. */
    private int period;

    boolean isEmpty() {
        return sessions.isEmpty();
    }

    int size() {
        return sessions.size();
    }

    /** All, the one used longest ago first. */
    Collection<Session> all() {
        return Collections.unmodifiableCollection(sessions.values());
    }

    /** The one used longest ago; there is one. */
    Session eldest() {
        return sessions.values().iterator().next();
    }

    boolean contains(long id) {
        return sessions.containsKey(id);
    }

    /** The session, which is used now; null if it is not known. */
    @Nullable
    Session use(long id) {
        return sessions.get(id);
    }

    /** Adds one without results. */
    void add(long id, long nowMillis) {
        put(new Session(id, new SessionResults(period, nowMillis)));
    }

    /** Adds one whose results below {@code floor} are forgotten. */
    Session add(long id, long lastUseMillis, long floor) {
        Session session = new Session(id, new SessionResults(period, lastUseMillis, floor, floor - 1));
        put(session);
        return session;
    }

    private void put(Session session) {
        sessions.put(session.id, session);
        heapBytes += session.results.heapBytes();
    }

    /**
     * Notes a use, by the log's time. Not backwards: the log that it was used in before may have been ahead of this
     * one.
     */
    void used(Session session, long millis) {
        SessionResults results = writable(session);
        results.lastUseMillis = Math.max(results.lastUseMillis, millis);
    }

    /** Keeps a result, the values in which have {@code size} bytes. */
    void keep(Session session, long sequence, CommandResult result, int size) {
        put(session, sequence, result, size > 0 ? values.add(session, sequence, size) : 0);
    }

    private void put(Session session, long sequence, CommandResult result, long order) {
        SessionResults results = writable(session);
        heapBytes -= results.heapBytes();
        results.put(sequence, result, order);
        heapBytes += results.heapBytes();
    }

    /**
     * Puts {@code instead} in the place of the eldest results with values, until these have {@code maxBytes} or are
     * one.
     */
    void replaceValues(long maxBytes, CommandResult instead) {
        while (values.bytes() > maxBytes && values.size() > 1) {
            ValueResults.Value eldest = values.removeEldest();
            put(eldest.session(), eldest.sequence(), instead, 0);
        }
    }

    /** Measures the results with values anew. */
    void resizeValues(ToIntFunction<CommandResult> size) {
        values.resize(value -> {
            CommandResult result = value.session().results.get(value.sequence());
            if (result == null) {
                throw new IllegalStateException("a result with values is not there");
            }
            return size.applyAsInt(result);
        });
    }

    /** Forgets the results below {@code floor}. */
    void raiseFloor(Session session, long floor) {
        if (floor > session.results.floor) {
            SessionResults results = writable(session);
            heapBytes -= results.heapBytes();
            results.raiseFloor(floor, (sequence, result, order) -> {
                if (order > 0) {
                    values.remove(session.id, sequence);
                }
            });
            heapBytes += results.heapBytes();
        }
    }

    /** Forgets the session, but for when it was used if no closed one was later. */
    void close(Session session) {
        session.results.forEach((sequence, result, order) -> {
            if (order > 0) {
                values.remove(session.id, sequence);
            }
        });
        closedElsewhere(session.results.lastUseMillis);
        heapBytes -= session.results.heapBytes();
        sessions.remove(session.id);
    }

    /** A session that was used last at {@code lastUseMillis} is not known here, and must not be taken for a new one. */
    void closedElsewhere(long lastUseMillis) {
        lastClosedMillis = Math.max(lastClosedMillis, lastUseMillis);
    }

    /** When the closed one that was used last was; 0 if none was closed. */
    long lastClosedMillis() {
        return lastClosedMillis;
    }

    /** Puts them in the order of their last use again, after sessions of another log were added. */
    void sort() {
        List<Session> byUse = new ArrayList<>(sessions.values());
        byUse.sort(Comparator.comparingLong(session -> session.results.lastUseMillis));
        sessions.clear();
        byUse.forEach(session -> sessions.put(session.id, session));
    }

    /** The bytes of previous values that are kept. */
    long valueBytes() {
        return values.bytes();
    }

    /** About what all sessions take on the heap, without such values. */
    long heapBytes() {
        return heapBytes;
    }

    /** All sessions as they are now, the one used longest ago first. Takes a few nanoseconds per session. */
    List<Captured> capture() {
        period++;
        List<Captured> captured = new ArrayList<>(sessions.size() + 1);
        if (lastClosedMillis != 0) {
            captured.add(new Captured(CLOSED, new SessionResults(period, lastClosedMillis, 0, -1)));
        }
        for (Session session : sessions.values()) {
            captured.add(new Captured(session.id, session.results));
        }
        return captured;
    }

    /**
     * One of its own with the same. Takes as long as {@link #capture}, and some ten nanoseconds for each result that
     * carries values.
     */
    SessionStore copy() {
        List<Captured> all = capture();
        SessionStore copy = new SessionStore();
        copy.period = period; // what is shared is older, so both copy before they change it
        Map<Long, Session> byId = new HashMap<>();
        for (Captured captured : all) {
            Session session = copy.restore(captured);
            if (session != null) {
                byId.put(session.id, session);
            }
        }
        values.forEach(value -> {
            Session session = byId.get(value.session().id);
            if (session == null) {
                throw new IllegalStateException("a result of session " + value.session().id + ", which is closed");
            }
            copy.values.restore(session, value.sequence(), value.bytes());
        });
        copy.values.restoreLast(values.last());
        return copy;
    }

    /** Takes over a session that another store had, in the order of their last use, before anything else happens. */
    @Nullable
    Session restore(Captured captured) {
        if (captured.id() == CLOSED) {
            lastClosedMillis = captured.results().lastUseMillis;
            return null;
        }
        Session session = new Session(captured.id(), captured.results());
        put(session);
        return session;
    }

    /** Takes over which results carry values, after all sessions are restored. */
    void restoreValues(ToIntFunction<CommandResult> size) {
        record Found(long order, Session session, long sequence, int size) {}
        List<Found> found = new ArrayList<>();
        for (Session session : sessions.values()) {
            session.results.forEach((sequence, result, order) -> {
                if (order > 0) {
                    found.add(new Found(order, session, sequence, size.applyAsInt(result)));
                }
            });
        }
        found.sort((a, b) -> Long.compare(a.order(), b.order()));
        for (Found value : found) {
            values.restore(value.session(), value.sequence(), value.size());
            values.restoreLast(value.order());
        }
    }

    private SessionResults writable(Session session) {
        if (session.results.period != period) {
            session.results = session.results.copy(period);
        }
        return session.results;
    }
}
