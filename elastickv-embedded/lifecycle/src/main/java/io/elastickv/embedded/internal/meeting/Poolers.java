package io.elastickv.embedded.internal.meeting;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** Finds out whether a pooler such as PgBouncer can be the reason why a statement gets no answer. */
final class Poolers {
    private Poolers() {}

    /**
     * Returns whether the connection is known to lead straight to the database. PostgreSQL tells a new client the ID of
     * its server process, whereas a pooler has to invent that ID. The connection must be in auto-commit mode.
     */
    static boolean isDirect(Connection connection, SqlDialect dialect) {
        if (dialect != SqlDialect.POSTGRESQL) {
            return dialect == SqlDialect.H2;
        }
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT pg_backend_pid()")) {
            Connection driver = connection.unwrap(Connection.class);
            return row.next()
                    && driver.getClass()
                            .getMethod("getBackendPID")
                            .invoke(driver)
                            .equals(row.getInt(1));
        } catch (SQLException | ReflectiveOperationException | RuntimeException e) {
            return false; // The driver is optional, and a pool need not reveal the driver's connection.
        }
    }
}
