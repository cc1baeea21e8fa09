package io.elastickv.embedded.internal.meeting;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;

/** The differences between the supported databases: column types and error codes. */
enum SqlDialect {
    POSTGRESQL("TEXT", "BYTEA", ""),
    MYSQL("MEDIUMTEXT", "MEDIUMBLOB", " ENGINE=InnoDB DEFAULT CHARSET=ascii"),
    H2("VARCHAR(1000000)", "VARBINARY(1000000)", "");

    /** Reports a database product that has no dialect. */
    static final class UnsupportedDatabaseException extends SQLException {
        UnsupportedDatabaseException(String product) {
            super(product + " is not supported. Use PostgreSQL, MySQL, MariaDB or H2, or choose another kind of"
                    + " meeting place.");
        }
    }

    private static final int MARIADB_RECORD_CHANGED = 1020;
    private static final int MYSQL_DUPLICATE_KEY = 1062;
    private static final int MYSQL_TABLE_ACCESS_DENIED = 1142;

    private final String textType;
    private final String bytesType;
    private final String tableOptions;

    SqlDialect(String textType, String bytesType, String tableOptions) {
        this.textType = textType;
        this.bytesType = bytesType;
        this.tableOptions = tableOptions;
    }

    static SqlDialect of(Connection connection) throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName();
        return switch (product) {
            case "PostgreSQL" -> POSTGRESQL;
            case "MySQL", "MariaDB" -> MYSQL;
            case "H2" -> H2;
            default -> throw new UnsupportedDatabaseException(product);
        };
    }

    /** Returns the statements that create the tables. */
    List<String> tables() {
        String key = "cluster_name VARCHAR(255) NOT NULL, name VARCHAR(64) NOT NULL";
        return List.of(
                "CREATE TABLE IF NOT EXISTS elastickv_records (" + key + ", version VARCHAR(36) NOT NULL, content "
                        + textType + " NOT NULL, PRIMARY KEY (cluster_name, name))" + tableOptions,
                "CREATE TABLE IF NOT EXISTS elastickv_streams (" + key + ", chunk INTEGER NOT NULL,"
                        + " stream_length BIGINT NOT NULL, content " + bytesType + " NOT NULL,"
                        + " PRIMARY KEY (cluster_name, name, chunk))" + tableOptions);
    }

    /** Returns optional statements for new tables. PostgreSQL's compression would double the time of a large write. */
    List<String> tuning() {
        return this == POSTGRESQL
                ? List.of(
                        "ALTER TABLE elastickv_records ALTER content SET STORAGE EXTERNAL",
                        "ALTER TABLE elastickv_streams ALTER content SET STORAGE EXTERNAL")
                : List.of();
    }

    /** Completes a statement that changes rows. */
    String change(String sql) {
        return this == POSTGRESQL ? sql + " RETURNING " + CleanCommits.SETTINGS : sql;
    }

    /** Returns whether a statement can see uncommitted rows. In MySQL, a write locks the rows that it reads. */
    boolean allowsDirtyReads(String sql) {
        return this == H2 || (this == MYSQL && sql.startsWith("SELECT"));
    }

    static boolean isDuplicateKey(SQLException e) {
        return hasState(e, "23505") || (hasState(e, "23000") && e.getErrorCode() == MYSQL_DUPLICATE_KEY);
    }

    /** Recognizes serialization failures, deadlocks and concurrent updates, which all undo the statement. */
    static boolean isConflict(SQLException e) {
        return hasState(e, "40001", "40P01", "90131")
                || (hasState(e, "HY000") && e.getErrorCode() == MARIADB_RECORD_CHANGED);
    }

    /** Recognizes a missing table and a missing privilege. MySQL does not always tell the two cases apart. */
    static boolean isTableUnusable(SQLException e) {
        return hasState(e, "42P01", "42501", "42S02", "42S03", "42S04", "90096")
                || (hasState(e, "42000") && e.getErrorCode() == MYSQL_TABLE_ACCESS_DENIED);
    }

    private static boolean hasState(SQLException e, String... states) {
        return e.getSQLState() != null && Set.of(states).contains(e.getSQLState());
    }
}
