package io.elastickv.embedded.internal.shard.session;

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
 * Stores the client sessions of a {@link SessionTable} with the results of their commands, and tracks the memory of the
 * sessions. The least recently used session comes first.
 *
 * <p>Another thread may safely read the snapshot that {@link #capture} returns. Before this store modifies data that a
 * snapshot refers to, the store copies the data.
 */
public final class SessionStore {

    /** A client session. */
    static final class Session {

        final long id;
        private SessionResults results;

        private Session(long id, SessionResults results) {
            this.id = id;
            this.results = results;
        }

        /** Returns the session's results, which the caller must not modify. */
        SessionResults results() {
            return results;
        }
    }

    /**
     * The ID of a pseudo-session that stands for all closed sessions. The pseudo-session records only the latest time
     * at which any closed session was used. No real session has this ID.
     */
    static final long CLOSED = 0;

    /**
     * A session as it was when a snapshot was taken. Later changes to the live session do not affect this record.
     *
     * @param id the session's ID, or {@link #CLOSED}
     * @param results the session's retained results
     */
    public record Captured(long id, SessionResults results) {}

    private final LinkedHashMap<Long, Session> sessions = new LinkedHashMap<>(16, 0.75f, true);
    private final ValueResults values = new ValueResults();

    /** The last session in {@link #sessions}, or null if unknown. Consecutive commands usually share a session. */
    private @Nullable Session newest;

    /**
     * The timestamp of the newest command among all sessions that have since been closed. The timestamp comes from the
     * Raft log. Sessions that another shard closed before passing slots to this shard are included.
     */
    private long lastClosedMillis;

    /** The total heap size of the sessions. */
    private long heapBytes;
    /**
     * The number of copy-on-write snapshots that {@link #capture} has taken of this store. Each {@link SessionResults}
     * object records the value that this counter had when the object was created. If the counter has grown since, a
     * snapshot may share the object, so the object must be copied before it is modified.
     */
    private int period;

    boolean isEmpty() {
        return sessions.isEmpty();
    }

    int size() {
        return sessions.size();
    }

    /** Returns all sessions, least recently used first. */
    Collection<Session> all() {
        return Collections.unmodifiableCollection(sessions.values());
    }

    /** Returns the least recently used session. The store must not be empty. */
    Session eldest() {
        return sessions.values().iterator().next();
    }

    boolean contains(long id) {
        return (newest != null && newest.id == id) || sessions.containsKey(id);
    }

    /** Returns the session and marks it as most recently used, or returns null if the session is unknown. */
    @Nullable
    Session use(long id) {
        if (newest == null || newest.id != id) {
            newest = sessions.get(id);
        }
        return newest;
    }

    /** Adds a session without results. */
    void add(long id, long nowMillis) {
        put(new Session(id, new SessionResults(period, nowMillis)));
    }

    /** Adds a session whose results below {@code floor} have been discarded. */
    Session add(long id, long lastUseMillis, long floor) {
        Session session = new Session(id, new SessionResults(period, lastUseMillis, floor, floor - 1));
        put(session);
        return session;
    }

    private void put(Session session) {
        newest = null;
        sessions.put(session.id, session);
        heapBytes += session.results.heapBytes();
    }

    /**
     * Sets the session's time of last use to the log timestamp {@code millis}, unless the stored time is already later.
     * The stored time can be later if the session came from another shard, because the timestamps of two shards' logs
     * can differ.
     */
    void used(Session session, long millis) {
        SessionResults results = writable(session);
        results.lastUseMillis = Math.max(results.lastUseMillis, millis);
    }

    /** Stores a result whose values have a total of {@code size} bytes. */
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
     * Limits the memory taken by the command results that are kept for retries. Some results contain values, such as a
     * key's previous value. The method replaces those results with the placeholder {@code instead}, oldest first, until
     * the remaining values take at most {@code maxBytes}. The newest result that contains values is always kept.
     */
    void replaceValues(long maxBytes, CommandResult instead) {
        while (values.bytes() > maxBytes && values.size() > 1) {
            ValueResults.Value eldest = values.removeEldest();
            put(eldest.session(), eldest.sequence(), instead, 0);
        }
    }

    /** Recomputes the sizes of the results that carry values. */
    void resizeValues(ToIntFunction<CommandResult> size) {
        values.resize(value -> {
            CommandResult result = value.session().results.get(value.sequence());
            if (result == null) {
                throw new IllegalStateException("an indexed result with values is missing");
            }
            return size.applyAsInt(result);
        });
    }

    /** Discards the session's results below {@code floor}. */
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

    /**
     * Removes the session together with its results. Also raises {@link #lastClosedMillis} to the time at which the
     * session was last used.
     */
    void close(Session session) {
        session.results.forEach((sequence, result, order) -> {
            if (order > 0) {
                values.remove(session.id, sequence);
            }
        });
        closedElsewhere(session.results.lastUseMillis);
        heapBytes -= session.results.heapBytes();
        sessions.remove(session.id);
        newest = null;
    }

    /**
     * Records that a session has been closed, by raising {@link #lastClosedMillis} to at least {@code lastUseMillis}.
     * The session need not be in this store. For example, a merge calls this method for sessions that the other shard
     * has closed.
     *
     * <p>Of all closed sessions, the store keeps only the latest time of use, in {@link #lastClosedMillis}. That time
     * lets the shard judge a command from an unknown session. If the session was opened after that time, the session
     * must be new. If it was opened earlier, it may have been closed, and the command may be a delayed retry.
     */
    void closedElsewhere(long lastUseMillis) {
        lastClosedMillis = Math.max(lastClosedMillis, lastUseMillis);
    }

    /** Returns the latest time at which a closed session was used, or 0 if no session was closed. */
    long lastClosedMillis() {
        return lastClosedMillis;
    }

    /** Restores the least-recently-used order after sessions from another shard were added. */
    void sort() {
        List<Session> byUse = new ArrayList<>(sessions.values());
        byUse.sort(Comparator.comparingLong(session -> session.results.lastUseMillis));
        sessions.clear();
        newest = null;
        byUse.forEach(session -> sessions.put(session.id, session));
    }

    /** Returns the total size of the previous values in the retained results. */
    long valueBytes() {
        return values.bytes();
    }

    /** Returns the approximate heap size of all sessions, excluding previous values. */
    long heapBytes() {
        return heapBytes;
    }

    /**
     * Returns a copy-on-write snapshot of all sessions, least recently used first. Takes a few nanoseconds per session.
     */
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
     * Returns an independent copy. Takes as long as {@link #capture}, plus about ten nanoseconds for each result that
     * carries values.
     */
    SessionStore copy() {
        List<Captured> all = capture();
        SessionStore copy = new SessionStore();
        // Both stores will share the same SessionResults objects, so each store must clone an object before modifying
        // it. A store clones any object that was created in an earlier "period" (a copy-on-write counter). capture()
        // has just started a new period in this store. Give the copy the same period, so that the copy also clones
        // every shared object.
        copy.period = period;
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
                throw new IllegalStateException("found a result of the closed session " + value.session().id);
            }
            copy.values.restore(session, value.sequence(), value.bytes());
        });
        copy.values.restoreLast(values.last());
        return copy;
    }

    /**
     * Adds a session from a snapshot of another store. Sessions must be restored in least-recently-used order, before
     * any other operation.
     */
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

    /**
     * Rebuilds the index of the retained command results that contain values from the store. Call this method after all
     * sessions are restored.
     */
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
