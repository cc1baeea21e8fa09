package io.elastickv.embedded.internal.meeting;

import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs single statements on the application's data source, and creates the tables when they are missing.
 *
 * <p>Each statement runs in auto-commit mode. A paused process therefore holds no lock in the database, and every query
 * sees all earlier commits at any isolation level. The connection gets its settings back afterwards, because not every
 * pool resets them.
 */
final class SqlStatements {

    private static final Logger LOG = LoggerFactory.getLogger(SqlStatements.class);

    private static final int QUERY_TIMEOUT_SECONDS = 10;
    /** Longer than the query timeout, because a network timeout closes the connection. */
    private static final int NETWORK_TIMEOUT_MILLIS = 15_000;

    private static final int CONFLICT_ATTEMPTS = 10;
    private static final long STREAK_NANOS = 1_000_000;

    /** A statement that takes longer than this time counts as {@link #trouble}. */
    private static final long STALL_NANOS = 500_000_000L;

    /** The time for which a failure counts as {@link #trouble}, which is longer than the pause between two polls. */
    private static final long FAILURE_NANOS = 5_000_000_000L;

    private static final Set<DatabaseFailure> LACK_OF_RIGHTS =
            Set.of(DatabaseFailure.DENIED, DatabaseFailure.LOGIN, DatabaseFailure.NO_TABLES);

    private record Failure(DatabaseFailure kind, long nanos) {}

    /** Executes a statement whose parameters are set, and returns its result. */
    interface Execution<T> {
        T apply(PreparedStatement statement) throws SQLException;
    }

    /** An execution that depends on the database product. */
    private interface DialectExecution<T> {
        T apply(SqlDialect dialect, PreparedStatement statement) throws SQLException;
    }

    /** Restores a setting. */
    private interface Reset extends AutoCloseable {
        @Override
        void close() throws SQLException;
    }

    private final Connections connections;
    private final Set<String> reported = ConcurrentHashMap.newKeySet();

    /** When the last {@link #update} succeeded. */
    private volatile long updatedNanos = System.nanoTime() - STREAK_NANOS;

    private volatile @Nullable Failure lastFailure;

    SqlStatements(DataSource dataSource) {
        this.connections = new Connections(dataSource);
    }

    /** See {@link JdbcMeetingPlace#whyUnsupported}. */
    Optional<String> whyUnsupported() throws SQLException {
        try {
            connections.use(SqlDialect::of);
            return Optional.empty();
        } catch (SqlDialect.UnsupportedDatabaseException e) {
            return Optional.ofNullable(e.getMessage());
        }
    }

    AutoCloseable reserve() {
        return connections.reserve();
    }

    <T> T query(String sql, List<?> parameters, Execution<T> execution) throws IOException {
        return query(dialect -> sql, parameters, execution);
    }

    <T> T query(Function<SqlDialect, String> sql, List<?> parameters, Execution<T> execution) throws IOException {
        return run(sql, parameters, (dialect, statement) -> execution.apply(statement), false);
    }

    /**
     * Runs a change, and returns the number of changed rows once they are durable. The driver's query timer wakes a
     * thread for each statement, so only the network timeout limits a change that directly follows a successful one.
     */
    int update(String sql, List<?> parameters) throws IOException {
        boolean inStreak = System.nanoTime() - updatedNanos < STREAK_NANOS;
        DialectExecution<Integer> change = (dialect, statement) -> {
            if (inStreak && hasNetworkTimeout(statement.getConnection())) {
                statement.setQueryTimeout(0);
            }
            return commit(dialect, statement);
        };
        int rows = run(dialect -> dialect.change(sql), parameters, change, false);
        updatedNanos = System.nanoTime();
        return rows;
    }

    private static int commit(SqlDialect dialect, PreparedStatement statement) throws SQLException {
        return dialect == SqlDialect.POSTGRESQL ? CleanCommits.update(statement) : statement.executeUpdate();
    }

    private static boolean hasNetworkTimeout(Connection connection) throws SQLException {
        try {
            return connection.getNetworkTimeout() > 0;
        } catch (SQLFeatureNotSupportedException e) {
            return false;
        }
    }

    /** Runs the insertion of a record, and returns false if the primary key rejects a duplicate. */
    boolean insertRecord(String sql, List<?> parameters) throws IOException {
        DialectExecution<Boolean> insertion = (dialect, statement) -> {
            try {
                return commit(dialect, statement) == 1;
            } catch (SQLException e) {
                if (SqlDialect.isDuplicateKey(e)) {
                    return false;
                }
                throw e;
            }
        };
        // A restore adds the primary key after the rows. This clause makes the insertion fail until then.
        String guarded = sql + " ON CONFLICT (cluster_name, name) DO NOTHING";
        return run(
                dialect -> dialect.change(dialect == SqlDialect.POSTGRESQL ? guarded : sql),
                parameters,
                insertion,
                true);
    }

    private <T> T run(
            Function<SqlDialect, String> sql, List<?> parameters, DialectExecution<T> execution, boolean needsKey)
            throws IOException {
        try {
            return connections.use(connection -> runOn(connection, sql, parameters, execution, needsKey));
        } catch (SQLException | RuntimeException e) {
            remember(e);
            throw new IOException("The database of the meeting place cannot be used: " + DatabaseFailure.explain(e), e);
        } catch (IOException e) {
            remember(e);
            throw e;
        }
    }

    private void remember(Exception e) {
        lastFailure = DatabaseFailure.of(e)
                .map(kind -> new Failure(kind, System.nanoTime()))
                .orElse(null);
    }

    /** See {@link JdbcMeetingPlace#trouble}. A success does not clear a failure, because reads may still work. */
    Optional<String> trouble() {
        return connections
                .whyStalled(STALL_NANOS)
                .or(() -> Optional.ofNullable(lastFailure)
                        .filter(failure -> System.nanoTime() - failure.nanos() < FAILURE_NANOS)
                        .map(failure -> failure.kind().advice()));
    }

    private <T> T runOn(
            Connection connection,
            Function<SqlDialect, String> text,
            List<?> parameters,
            DialectExecution<T> execution,
            boolean needsKey)
            throws SQLException, IOException {
        try (Reset timeout = limitNetworkWait(connection);
                Reset autoCommit = enableAutoCommit(connection)) {
            SqlDialect dialect = SqlDialect.of(connection);
            connections.inspect(connection, dialect);
            String sql = text.apply(dialect);
            try (Reset isolation = dialect.allowsDirtyReads(sql) ? preventDirtyReads(connection) : () -> {}) {
                if (needsKey && dialect == SqlDialect.H2) {
                    awaitPrimaryKeys(connection);
                }
                return runWithTables(
                        connection, dialect, sql, parameters, statement -> execution.apply(dialect, statement));
            }
        }
    }

    /**
     * H2 lets other connections insert into a new table before the table has its primary key. A second statement that
     * creates the table waits until the first one has finished.
     */
    private static void awaitPrimaryKeys(Connection connection) throws SQLException {
        try {
            for (String table : SqlDialect.H2.tables()) {
                execute(connection, table, List.of(), PreparedStatement::execute);
            }
        } catch (SQLException e) {
            // A user who may not create tables gets access to a table only after its creation.
            if (!SqlDialect.isTableUnusable(e)) {
                throw e;
            }
        }
    }

    private <T> T runWithTables(
            Connection connection, SqlDialect dialect, String sql, List<?> parameters, Execution<T> execution)
            throws SQLException, IOException {
        try {
            return execute(connection, sql, parameters, execution);
        } catch (SQLException e) {
            if (!SqlDialect.isTableUnusable(e)) {
                throw e;
            }
        }
        SQLException creationFailure = null;
        for (String table : dialect.tables()) {
            try {
                execute(connection, table, List.of(), PreparedStatement::execute);
            } catch (SQLException e) {
                // In PostgreSQL, even IF NOT EXISTS fails if another instance creates the table at the same time.
                creationFailure = e;
            }
        }
        for (String tuning : dialect.tuning()) {
            try {
                execute(connection, tuning, List.of(), PreparedStatement::execute);
            } catch (SQLException e) {
                reportOnce("the tables keep their compression, which slows large writes down", e);
            }
        }
        try {
            return execute(connection, sql, parameters, execution);
        } catch (SQLException e) {
            if (!SqlDialect.isTableUnusable(e)) {
                throw e;
            }
            if (creationFailure != null) {
                e.addSuppressed(creationFailure);
                // No privilege helps if the database is read-only, for example.
                if (DatabaseFailure.of(creationFailure)
                        .filter(kind -> !LACK_OF_RIGHTS.contains(kind))
                        .isPresent()) {
                    throw creationFailure;
                }
            }
            throw new IOException(
                    "The meeting place needs " + privilegeFor(sql) + ", but the privilege or the table is missing ("
                            + e.getMessage()
                            + (creationFailure == null
                                    ? ""
                                    : "; creating the tables failed: " + creationFailure.getMessage())
                            + "). Create the tables with these statements, and grant SELECT, INSERT, UPDATE and DELETE"
                            + " on them to the application's user: " + String.join("; ", dialect.tables()) + ";",
                    e);
        }
    }

    /** A change also needs SELECT if it has a condition. */
    private static String privilegeFor(String sql) {
        String verb = sql.substring(0, sql.indexOf(' '));
        String table = sql.contains("elastickv_records") ? "elastickv_records" : "elastickv_streams";
        return "the privilege " + verb + " on the table " + table + (verb.equals("SELECT") ? "" : ", besides SELECT");
    }

    private static <T> T execute(Connection connection, String sql, List<?> parameters, Execution<T> execution)
            throws SQLException {
        for (int attempt = 1; ; attempt++) {
            try (PreparedStatement statement = connection.prepareStatement(sql);
                    Reset timeout = limitQueryTime(statement)) {
                for (int i = 0; i < parameters.size(); i++) {
                    statement.setObject(i + 1, parameters.get(i));
                }
                return execution.apply(statement);
            } catch (SQLException e) {
                if (!SqlDialect.isConflict(e) || attempt == CONFLICT_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /** H2 applies a statement's timeout to the whole connection, so this setting must be restored too. */
    private static Reset limitQueryTime(PreparedStatement statement) throws SQLException {
        int previous = statement.getQueryTimeout();
        statement.setQueryTimeout(QUERY_TIMEOUT_SECONDS);
        return () -> statement.setQueryTimeout(previous);
    }

    private Reset limitNetworkWait(Connection connection) throws SQLException {
        try {
            int previous = connection.getNetworkTimeout();
            connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
            return () -> connection.setNetworkTimeout(Runnable::run, previous);
        } catch (SQLFeatureNotSupportedException e) {
            reportOnce("the JDBC driver has no network timeout, so only the query timeout applies", e);
            return () -> {};
        }
    }

    private void reportOnce(String limitation, SQLException cause) {
        if (reported.add(limitation)) {
            LOG.info("in the meeting place, {}: {}", limitation, cause.getMessage());
        }
    }

    private static Reset enableAutoCommit(Connection connection) throws SQLException {
        if (connection.getAutoCommit()) {
            return () -> {};
        }
        connection.setAutoCommit(true);
        return () -> connection.setAutoCommit(false);
    }

    /** Most drivers ask the server for the isolation level, which costs a round trip. */
    private static Reset preventDirtyReads(Connection connection) throws SQLException {
        if (connection.getTransactionIsolation() != Connection.TRANSACTION_READ_UNCOMMITTED) {
            return () -> {};
        }
        connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
        return () -> connection.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
    }
}
