package io.elastickv.embedded.internal.client.coordination;

import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.servicestate.Leases;

/** Ends the sessions of nodes that have stopped renewing them. Without this periodic check, no session ever expires. */
public final class SessionExpiry {
    /** The interval at which every replica that {@linkplain Leases#needsChecks needs checks} must be checked. */
    public static final long CHECK_MILLIS = 200;

    private SessionExpiry() {}

    /**
     * Updates how long the lock leases in one replica have gone without a renewal. If the replica is the leader, also
     * sends the commands that are due, such as those that end expired sessions. Must be called on the replica's event
     * loop.
     *
     * @param clockMillis the clock with which the replica would stamp a command
     */
    public static void check(Store store, Leases leases, long clockMillis, boolean leads) {
        leases.dueCommands(store.nanoTime(), clockMillis, leads)
                .forEach(command -> Futures.ignore(store.direct().write(command), "ending an expired lease"));
    }
}
