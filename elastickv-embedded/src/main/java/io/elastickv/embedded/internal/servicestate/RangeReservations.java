package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.command.Blocker;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionId;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The key ranges in which a read or a delete waits for transactions to finish. The leader delays the prepare phase of
 * new transactions in these ranges. Otherwise the locks of successive transactions could overlap forever, and the read
 * or delete would starve.
 *
 * <p>Reservations influence only when the leader proposes a command, never how a command is applied. Replicas therefore
 * need not agree on them, and a lost reservation only costs time. Only the apply thread may use this class.
 */
public final class RangeReservations {

    /** The time after which a reservation ends if its caller has neither renewed nor ended it. */
    private static final long LIFETIME_MILLIS = 1_000;

    /** @param oldest the oldest transaction with a lock in the range, or null if the range has no locks */
    private record Reservation(
            RangeCommand.Reserve range, @Nullable TransactionId oldest, long untilMillis) {

        /** A transaction waits only for older transactions, so reservations in different slots cannot deadlock. */
        boolean delays(TransactionCommand.Prepare prepare) {
            boolean younger =
                    oldest == null || (prepare.id().compareTo(oldest) > 0 && !oldest.isOfSameAttempt(prepare.id()));
            return younger
                    && prepare.slot() == range.slot()
                    && Stream.concat(
                                    prepare.batch().requirements().stream().map(Command.Requirement::key),
                                    prepare.batch().steps().stream().map(Command.Step::key))
                            .anyMatch(KeyRanges.accessible(range.keys())::contains);
        }
    }

    private final Map<Long, Reservation> byId = new HashMap<>();

    /**
     * Creates, renews or ends a reservation.
     *
     * @param blocker the oldest transaction with a lock in the range, or null if the range has no locks
     */
    public void update(RangeCommand.Reserve command, @Nullable Blocker blocker, long nowMillis) {
        removeExpired(nowMillis);
        if (command.active()) {
            TransactionId oldest = blocker == null ? null : blocker.transaction();
            byId.put(command.id(), new Reservation(command, oldest, nowMillis + LIFETIME_MILLIS));
        } else {
            byId.remove(command.id());
        }
    }

    public boolean isEmpty() {
        return byId.isEmpty();
    }

    /** Returns whether the leader should refuse to propose a command for now. */
    public boolean delays(Command command, long nowMillis) {
        removeExpired(nowMillis);
        return command instanceof TransactionCommand.Prepare prepare
                && byId.values().stream().anyMatch(reservation -> reservation.delays(prepare));
    }

    private void removeExpired(long nowMillis) {
        byId.values().removeIf(reservation -> reservation.untilMillis <= nowMillis);
    }
}
