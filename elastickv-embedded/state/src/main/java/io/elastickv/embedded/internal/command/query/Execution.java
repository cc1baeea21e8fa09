package io.elastickv.embedded.internal.command.query;

/** Where a replica runs a query. */
public enum Execution {
    /** The query is short, and any thread may run it. */
    QUICK,
    /** The query may take long, so it must not run on an event loop. */
    SLOW,
    /** The query uses state that belongs to the group's event loop. */
    ON_LOOP,
    /** Like {@link #ON_LOOP}, but the replica may hold back the answer until there is news. */
    LONG_POLL,
    /** The leader's lock table answers the query, which never reaches the state machine. */
    LOCK_TABLE;

    private static final int MANY_KEYS = 256;

    static Execution forKeys(int count) {
        return count > MANY_KEYS ? SLOW : QUICK;
    }
}
