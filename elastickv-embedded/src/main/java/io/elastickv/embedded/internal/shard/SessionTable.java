package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Piece;
import io.elastickv.embedded.internal.shard.SessionStore.Captured;
import io.elastickv.embedded.internal.shard.SessionStore.Session;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the results of commands, so that a retry is answered with the first result instead of being applied again.
 * Source: D. Ongaro, "Consensus: Bridging Theory and Practice" (2014), section 6.3; here with many outstanding commands
 * per session, in any order, as RIFL has them (C. Lee et al., SOSP 2015).
 *
 * <p>A command whose slot has become this shard's may come with a session that another shard opened, and that is not
 * known here because the slot came before. It is taken in with its first command (ADR 0014), unless it may be one that
 * was closed, here or where slots came from: then the command may have been applied.
 *
 * <p>Everything it forgets, it forgets at a place in the log that is the same on every replica. For the apply thread
 * only.
 */
final class SessionTable {

    private static final CommandResult FORGOTTEN = new CommandResult.OutcomeForgotten();
    private static final CommandResult UNKNOWN = new CommandResult.SessionUnknown();

    private SessionLimits limits;
    /** Whether the log has set them. */
    private boolean limitedByLog;

    private final SessionStore sessions;

    SessionTable(SessionLimits limits) {
        this(limits, false);
    }

    /** An empty one, {@code limitedByLog} if the log has set the limits. */
    SessionTable(SessionLimits limits, boolean limitedByLog) {
        this(limits, limitedByLog, new SessionStore());
    }

    private SessionTable(SessionLimits limits, boolean limitedByLog, SessionStore sessions) {
        this.limits = limits;
        this.limitedByLog = limitedByLog;
        this.sessions = sessions;
    }

    /** Other limits are in force from now on, set by the log. Idle sessions are closed, too. */
    void limit(SessionLimits others, long nowMillis) {
        limits = others;
        limitedByLog = true;
        sessions.resizeValues(this::sizeOf);
        closeIdle(nowMillis);
        while (sessions.size() > limits.maxSessions()) {
            closeEldest();
        }
        for (Session session : sessions.all()) {
            sessions.raiseFloor(session, session.results().last - limits.maxResultsPerSession() + 1);
        }
        forgetValues();
        makeRoom(null);
    }

    /** The limits that the log has set; null if it has not. */
    @Nullable
    SessionLimits limitsOfLog() {
        return limitedByLog ? limits : null;
    }

    /** Whether a session was not used for so long that it would be closed at {@code nowMillis}. */
    boolean hasIdle(long nowMillis) {
        return !sessions.isEmpty() && nowMillis - sessions.eldest().results().lastUseMillis >= limits.idleMillis();
    }

    /** Opens a session; the one used longest ago gives way if there are too many. */
    void open(long id, long nowMillis) {
        closeIdle(nowMillis);
        add(id, nowMillis);
    }

    private void add(long id, long nowMillis) {
        sessions.add(id, nowMillis);
        if (sessions.size() > limits.maxSessions()) {
            closeEldest();
        }
    }

    /** As {@link #begin(long, long, long, long, long)}, in a session of this shard. */
    @Nullable
    CommandResult begin(long id, long sequence, long ackedBelow, long nowMillis) {
        return begin(id, 0, sequence, ackedBelow, nowMillis);
    }

    /**
     * Begins a command.
     *
     * @param openedMillis when another shard opened the session; 0 if this one did
     * @return what to answer instead of applying it; null to apply it, and then call {@link #finish}
     */
    @Nullable
    CommandResult begin(long id, long openedMillis, long sequence, long ackedBelow, long nowMillis) {
        closeIdle(nowMillis);
        if (openedMillis > sessions.lastClosedMillis() && !sessions.contains(id)) {
            add(id, Math.max(openedMillis, nowMillis));
        }
        Session session = sessions.use(id);
        if (session == null) {
            return UNKNOWN;
        }
        sessions.used(session, nowMillis);
        sessions.raiseFloor(session, ackedBelow);
        SessionResults results = session.results();
        return sequence < results.floor ? FORGOTTEN : results.get(sequence);
    }

    /** Keeps the result of a command that {@link #begin} let through. */
    void finish(long id, long sequence, CommandResult result) {
        Session session = sessions.use(id);
        if (session == null) {
            throw new IllegalStateException("session " + id + " vanished during a command");
        }
        keep(session, sequence, result);
        makeRoom(session);
    }

    private void keep(Session session, long sequence, CommandResult result) {
        if (sequence - session.results().floor >= limits.maxResultsPerSession()) {
            sessions.raiseFloor(session, sequence - limits.maxResultsPerSession() + 1);
        }
        sessions.keep(session, sequence, result, sizeOf(result));
        forgetValues();
    }

    /** The sequences stay known, so a retry is not applied; what it answers is that the result is forgotten. */
    private void forgetValues() {
        sessions.replaceValues(limits.maxPayloadBytes(), FORGOTTEN);
    }

    /**
     * Forgets results if all sessions together take too much: those of the sessions used longest ago, which most likely
     * nobody uses any more, and of {@code present}, whose turn it is, the older half. The sessions stay, so that
     * nothing is applied again.
     */
    private void makeRoom(@Nullable Session present) {
        if (!limits.countHeap() || sessions.heapBytes() <= limits.maxHeapBytes()) {
            return;
        }
        long enough = limits.maxHeapBytes() - limits.maxHeapBytes() / 8; // not again with the next command
        for (Session session : sessions.all()) {
            if (session != present && session.results().span() > 0) {
                sessions.raiseFloor(session, session.results().last + 1);
            }
            if (sessions.heapBytes() <= enough) {
                return;
            }
        }
        if (present != null) {
            sessions.raiseFloor(
                    present, present.results().floor + present.results().span() / 2);
        }
    }

    int size() {
        return sessions.size();
    }

    /** The bytes of previous values that are kept. */
    long payloadBytes() {
        return sessions.valueBytes();
    }

    /** About what all sessions take on the heap, without such values. */
    long heapBytes() {
        return sessions.heapBytes();
    }

    /** All sessions as they are now, the one used longest ago first. Takes a few nanoseconds per session. */
    List<Captured> capture() {
        return sessions.capture();
    }

    /**
     * A table of its own that remembers the same. Takes as long as {@link #capture}, and some ten nanoseconds for each
     * result that carries values.
     */
    SessionTable copy() {
        return new SessionTable(limits, limitedByLog, sessions.copy());
    }

    /** What is remembered of all sessions, to be added to another table. */
    static List<Piece.Session> export(List<Captured> all) {
        List<Piece.Session> exported = new ArrayList<>(all.size());
        for (Captured captured : all) {
            List<Piece.Result> results = new ArrayList<>();
            captured.results().forEach((sequence, result, order) -> results.add(new Piece.Result(sequence, result)));
            exported.add(new Piece.Session(
                    captured.id(), captured.results().lastUseMillis, captured.results().floor, results));
        }
        return exported;
    }

    /**
     * Adds what another shard remembers. Of a session that both know each has results that the other has not, and never
     * another result of the same command: only the owner of its slot decided it. One that only one of them knows the
     * other may have closed, with results in it. If it closes sessions that are not idle, this one is closed as well: a
     * retry would be applied again.
     *
     * @param nowMillis the log's time, not before that of the other shard
     */
    void absorb(List<Piece.Session> others, long nowMillis) {
        boolean full = closesBusyOnes(sessions.lastClosedMillis(), nowMillis);
        Set<Long> known = new HashSet<>();
        boolean fullThere = false;
        for (Piece.Session other : others) {
            known.add(other.id());
            fullThere |= other.id() == SessionStore.CLOSED && closesBusyOnes(other.lastUseMillis(), nowMillis);
        }
        if (fullThere) {
            for (Session session : List.copyOf(sessions.all())) {
                if (!known.contains(session.id)) {
                    sessions.close(session);
                }
            }
        }
        for (Piece.Session other : others) {
            Session session = sessions.use(other.id());
            if (other.id() == SessionStore.CLOSED || (session == null && full)) {
                sessions.closedElsewhere(other.lastUseMillis());
                continue;
            }
            if (session == null) {
                session = sessions.add(other.id(), other.lastUseMillis(), other.floor());
            }
            sessions.raiseFloor(session, other.floor());
            sessions.used(session, other.lastUseMillis());
            for (Piece.Result result : other.results()) {
                if (result.sequence() >= session.results().floor
                        && session.results().get(result.sequence()) == null) {
                    keep(session, result.sequence(), result.result());
                }
            }
        }
        sessions.sort();
        while (sessions.size() > limits.maxSessions()) {
            closeEldest();
        }
        makeRoom(null);
    }

    /** Takes over a session that another table had, in the order of their last use, before anything else happens. */
    void restore(Captured captured) {
        sessions.restore(captured);
    }

    /** Takes over which results carry values, after all sessions are restored. */
    void restorePayloads() {
        sessions.restoreValues(this::sizeOf);
    }

    /** Whether a result must have been numbered when it was kept. */
    static boolean carriesValues(CommandResult result) {
        return ResultSizes.ofValues(result) > 0;
    }

    private void closeIdle(long nowMillis) {
        while (!sessions.isEmpty()) {
            Session eldest = sessions.eldest();
            if (nowMillis - eldest.results().lastUseMillis < limits.idleMillis()) {
                return;
            }
            closeEldest();
        }
    }

    private boolean closesBusyOnes(long lastClosed, long nowMillis) {
        return lastClosed != 0 && nowMillis - lastClosed < limits.idleMillis();
    }

    private void closeEldest() {
        sessions.close(sessions.eldest());
    }

    private int sizeOf(CommandResult result) {
        int values = ResultSizes.ofValues(result);
        return values > 0 && limits.countHeap() ? ResultSizes.onHeap(result) : values;
    }
}
