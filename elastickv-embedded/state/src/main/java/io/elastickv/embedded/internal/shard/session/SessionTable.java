package io.elastickv.embedded.internal.shard.session;

import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.shard.session.SessionStore.Captured;
import io.elastickv.embedded.internal.shard.session.SessionStore.Session;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Retains the results of commands, so that a retry receives the original result instead of being applied again. The
 * design follows D. Ongaro, "Consensus: Bridging Theory and Practice" (2014), section 6.3. As in RIFL (C. Lee et al.,
 * SOSP 2015), a session may have many outstanding commands, which may arrive in any order.
 *
 * <p>A shard can receive a command from a valid session that it has never seen. For example, shard A moves a slot to
 * shard B, along with a copy of A's sessions. A client opens a session at A just too late for that copy, and then sends
 * a command for the slot to B. Shard B adds the session when that command arrives (ADR 0014).
 *
 * <p>A shard must not add an unknown session that was in fact closed earlier, either by this shard or by a shard that
 * it received slots from. Closing a session discards its results. If the session were added again, the shard would not
 * recognize a retried command and would apply the command twice.
 *
 * <p>To tell new sessions from closed ones, a shard keeps a single timestamp: the latest time at which any closed
 * session was used. Suppose that this time is 10:00. An unknown session that was opened at 10:01 cannot be among the
 * closed sessions, so the shard accepts it. An unknown session that was opened at 10:00 or earlier is refused.
 *
 * <p>Every replica discards the same sessions and results at the same log position. Used on the apply thread only.
 */
public final class SessionTable {

    private static final CommandResult FORGOTTEN = new CommandResult.OutcomeForgotten();
    private static final CommandResult UNKNOWN = new CommandResult.SessionUnknown();

    private SessionLimits limits;
    /** Whether a log entry has set the limits. */
    private boolean limitedByLog;

    private final SessionStore sessions;

    public SessionTable(SessionLimits limits) {
        this(limits, false);
    }

    /** Creates an empty table. {@code limitedByLog} is true if a log entry has set the limits. */
    public SessionTable(SessionLimits limits, boolean limitedByLog) {
        this(limits, limitedByLog, new SessionStore());
    }

    private SessionTable(SessionLimits limits, boolean limitedByLog, SessionStore sessions) {
        this.limits = limits;
        this.limitedByLog = limitedByLog;
        this.sessions = sessions;
    }

    /** Applies new limits from a log entry, and also closes idle sessions. */
    public void limit(SessionLimits others, long nowMillis) {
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

    /** Returns the limits that a log entry has set, or null if the initial limits still apply. */
    public @Nullable SessionLimits limitsOfLog() {
        return limitedByLog ? limits : null;
    }

    /** Returns whether any session has been idle for long enough to be closed at {@code nowMillis}. */
    public boolean hasIdle(long nowMillis) {
        return !sessions.isEmpty() && nowMillis - sessions.eldest().results().lastUseMillis >= limits.idleMillis();
    }

    /** Opens a session. If there are too many sessions, the least recently used session is closed. */
    public void open(long id, long nowMillis) {
        closeIdle(nowMillis);
        add(id, nowMillis);
    }

    private void add(long id, long nowMillis) {
        sessions.add(id, nowMillis);
        if (sessions.size() > limits.maxSessions()) {
            closeEldest();
        }
    }

    /**
     * Checks whether a command should be applied.
     *
     * @param openedMillis the time at which another shard opened the session, or 0 if this shard opened it
     * @return the result to return instead of applying the command, or null if the caller should apply the command and
     *     then call {@link #finish}
     */
    public @Nullable CommandResult begin(long id, long openedMillis, long sequence, long ackedBelow, long nowMillis) {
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

    /** Stores the result of a command for which {@link #begin} returned null. */
    public void finish(long id, long sequence, CommandResult result) {
        Session session = sessions.use(id);
        if (session == null) {
            throw new IllegalStateException(
                    "session " + id + " was closed while one of its commands was being applied");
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

    /**
     * Discards the oldest results that contain values while the total size of the values exceeds the limit. The
     * sequence numbers of those results stay known, so a retry is not applied again and receives
     * {@link CommandResult.OutcomeForgotten}.
     */
    private void forgetValues() {
        sessions.replaceValues(limits.maxPayloadBytes(), FORGOTTEN);
    }

    /**
     * Discards stored results if the sessions exceed the heap limit. The sessions stay open, so no command is applied
     * twice.
     *
     * <p>The least recently used sessions lose their stored results first, because their clients are probably gone. The
     * session that is executing the current command, {@code present}, is spared as long as possible. It loses the older
     * half of its results only if emptying all other sessions does not free enough heap.
     */
    private void makeRoom(@Nullable Session present) {
        if (!limits.countHeap() || sessions.heapBytes() <= limits.maxHeapBytes()) {
            return;
        }
        // Discard enough results to get one eighth below the limit, which leaves room for the next commands.
        long enough = limits.maxHeapBytes() - limits.maxHeapBytes() / 8;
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

    /** Returns the total size of the previous values in the retained results. */
    public long payloadBytes() {
        return sessions.valueBytes();
    }

    /** Returns the approximate heap size of all sessions, excluding previous values. */
    public long heapBytes() {
        return sessions.heapBytes();
    }

    /**
     * Returns a copy-on-write snapshot of all sessions, least recently used first. Takes a few nanoseconds per session.
     */
    public List<Captured> capture() {
        return sessions.capture();
    }

    /**
     * Returns an independent copy. Takes as long as {@link #capture}, plus about ten nanoseconds for each result that
     * carries values.
     */
    public SessionTable copy() {
        return new SessionTable(limits, limitedByLog, sessions.copy());
    }

    /** Converts a snapshot of sessions to the form in which a merge sends sessions to another shard. */
    public static List<MergeChunk.Session> export(List<Captured> all) {
        List<MergeChunk.Session> exported = new ArrayList<>(all.size());
        for (Captured captured : all) {
            List<MergeChunk.Result> results = new ArrayList<>();
            captured.results()
                    .forEach((sequence, result, order) -> results.add(new MergeChunk.Result(sequence, result)));
            exported.add(new MergeChunk.Session(
                    captured.id(), captured.results().lastUseMillis, captured.results().floor, results));
        }
        return exported;
    }

    /**
     * Merges the sessions of another shard into this table.
     *
     * <p>If both shards know a session, the merged session keeps the command results from both shards. These results
     * never conflict, because each command was applied only by the shard that owned the command's slot.
     *
     * <p>If only one of the two shards knows a session, keeping the session open can be unsafe. The other shard may
     * have known the session earlier, applied some of its commands, and then closed it. The results of those commands
     * are gone, so the merged shard would apply a retry of such a command a second time.
     *
     * <p>Suppose that shard A knows a session and shard B does not. The merge decides as follows:
     *
     * <ul>
     *   <li>Normally, shard B has closed only sessions that had reached the idle timeout. A session that is still in
     *       use cannot be one of them, so the merge keeps the session open.
     *   <li>If B has closed any session that was used more recently, B may have closed this session too. The merge then
     *       closes the session.
     * </ul>
     *
     * @param nowMillis the log time, which must not be earlier than the other shard's log time
     */
    public void absorb(List<MergeChunk.Session> others, long nowMillis) {
        boolean full = hasClosedActiveSession(sessions.lastClosedMillis(), nowMillis);
        Set<Long> known = new HashSet<>();
        boolean fullThere = false;
        for (MergeChunk.Session other : others) {
            known.add(other.id());
            fullThere |= other.id() == SessionStore.CLOSED && hasClosedActiveSession(other.lastUseMillis(), nowMillis);
        }
        if (fullThere) {
            for (Session session : List.copyOf(sessions.all())) {
                if (!known.contains(session.id)) {
                    sessions.close(session);
                }
            }
        }
        for (MergeChunk.Session other : others) {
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
            for (MergeChunk.Result result : other.results()) {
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

    /**
     * Adds a session from a snapshot of another table. Sessions must be restored in least-recently-used order, before
     * any other operation.
     */
    public void restore(Captured captured) {
        sessions.restore(captured);
    }

    /** Rebuilds the index of results that carry values. Call this method after all sessions are restored. */
    public void restorePayloads() {
        sessions.restoreValues(this::sizeOf);
    }

    /**
     * Returns whether a result contains stored values. Such results are numbered in log order when they are retained,
     * so that the oldest can be discarded first.
     */
    public static boolean carriesValues(CommandResult result) {
        return ResultSizes.ofValues(result) > 0;
    }

    private void closeIdle(long nowMillis) {
        while (hasIdle(nowMillis)) {
            closeEldest();
        }
    }

    private boolean hasClosedActiveSession(long lastClosed, long nowMillis) {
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
