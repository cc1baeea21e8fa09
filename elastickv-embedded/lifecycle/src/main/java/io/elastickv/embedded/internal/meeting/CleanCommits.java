package io.elastickv.embedded.internal.meeting;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;

/**
 * Recognizes a commit that PostgreSQL has reported as successful although its wait for the synchronous standby was
 * canceled. The only sign is a warning. The rows are visible afterwards, but a failover loses them (ADR 0095).
 */
final class CleanCommits {

    /**
     * Two columns that make the commit wait, and that keep the session from suppressing the warning. The settings end
     * with the transaction, so they also work behind a pooler, and do not affect the application.
     */
    static final String SETTINGS = "set_config('client_min_messages', 'warning', true),"
            + " CASE WHEN current_setting('synchronous_commit') IN ('off', 'local')"
            + " THEN set_config('synchronous_commit', 'on', true) END";

    /** Whether a reader must confirm a record. A user who cannot write is no node, and could not lock the row. */
    static final String MUST_CONFIRM = "current_setting('synchronous_standby_names') <> ''"
            + " AND current_setting('transaction_read_only') = 'off'"
            + " AND has_table_privilege('elastickv_records', 'UPDATE')";

    private CleanCommits() {}

    /** Runs a change that returns the {@link #SETTINGS}, and returns the number of changed rows. */
    static int update(PreparedStatement statement) throws SQLException {
        int count = 0;
        try (ResultSet rows = statement.executeQuery()) {
            while (rows.next()) {
                count++;
            }
        }
        check(statement);
        return count;
    }

    /** Rejects every warning that may come from the wait for the standby. */
    static void check(PreparedStatement executed) throws SQLException {
        for (SQLWarning warning = executed.getWarnings(); warning != null; warning = warning.getNextWarning()) {
            if (!"00000".equals(warning.getSQLState()) && mayConcernStandby(warning)) {
                throw new SQLException(
                        "a commit may not have reached the synchronous standby, because it ended with a warning: "
                                + warning.getMessage(),
                        warning);
            }
        }
    }

    /**
     * Returns false if the warning is known to have another cause than the wait for the standby. The text of a warning
     * is translated and its SQL state is generic, so only the name of the server's routine tells the cause. The
     * PostgreSQL driver provides that name. The driver is the application's dependency, so it is called by reflection.
     */
    private static boolean mayConcernStandby(SQLWarning warning) {
        try {
            Object message =
                    warning.getClass().getMethod("getServerErrorMessage").invoke(warning);
            Object routine = message == null
                    ? null
                    : message.getClass().getMethod("getRoutine").invoke(message);
            return !(routine instanceof String name) || name.startsWith("SyncRep");
        } catch (ReflectiveOperationException e) {
            return true;
        }
    }
}
