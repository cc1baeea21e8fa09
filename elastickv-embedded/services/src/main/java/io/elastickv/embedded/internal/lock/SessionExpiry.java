package io.elastickv.embedded.internal.lock;

import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.lock.state.Leases;

/** Ends the sessions of nodes that have stopped renewing them. Without this periodic check, no session ever expires. */
public final class SessionExpiry {
    /** The interval at which every replica that {@linkplain Leases#needsChecks needs checks} must be checked. */
    public static final long CHECK_MILLIS = 200;

    private SessionExpiry() {}

    /**
     * Checks one replica for nodes that have stopped renewing the leases of their locks. Every replica tracks the time
     * since each renewal, but only the leader sends the commands that end an expired lease and hand its locks on. Must
     * be called on the replica's event loop.
     *
     * @param clockMillis the clock with which the replica would stamp a command
     */
    public static void check(Store store, Leases leases, long clockMillis, boolean leads) {
        leases.dueCommands(store.nanoTime(), clockMillis, leads)
                .forEach(command -> Futures.ignore(store.direct().write(command), "ending an expired lease"));
    }
}
