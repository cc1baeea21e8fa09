package io.elastickv.embedded.internal.meeting;

import io.elastickv.embedded.internal.shared.Causes;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;

/**
 * The ways in which a database connection can be unusable. Drivers and pools wrap each other's exceptions in vaguer
 * ones, so the constants are ordered from the most specific to the least specific, and the first match counts.
 *
 * <p>PostgreSQL is recognized by its SQL states. MySQL, MariaDB and H2 need their error codes. Pools and poolers have
 * neither, so only their messages identify them.
 */
public enum DatabaseFailure {
    UNKNOWN_HOST(
            type(UnknownHostException.class),
            "The database's host name is unknown. Check the JDBC URL and the name service"),
    TLS(
            type(SSLHandshakeException.class)
                    .or(text("does not support SSL", "SSL root certificate", "SSL certificate file", "SSL key file"))
                    .or(text("could not be verified by hostnameverifier"))
                    .or(code(3159)),
            "The database and the driver cannot agree on TLS. Check the certificates and the driver's SSL settings"),
    TOO_MANY_CONNECTIONS(
            state("53300").or(code(1040, 1203, 1226)),
            "The database allows no further connection. Raise its connection limit, or make the pools smaller"),
    POOLER_FULL(
            text("query_wait_timeout", "max_client_conn"),
            "The pooler has no free connection. " + DatabaseFailure.BYPASS_POOLER),
    PREPARED_STATEMENTS(
            state("26000", "42P05"),
            "The session has changed under its prepared statements, as happens behind a pooler. Add"
                    + " prepareThreshold=0 to the JDBC URL, or bypass the pooler"),
    LOGIN(
            state("28000", "28P01")
                    .or(code(1044, 1130, 1820, 4151))
                    .or(text("The server requested SCRAM", "The server requested password"))
                    .or(text("SASL authentication failed", "password authentication failed", "no such user")),
            "The database refuses the login. Check the user, the password and the hosts from which the user may"
                    + " connect"),
    NO_DATABASE(
            state("3D000").or(code(1046, 1049, 90013, 90146, 90149)).or(text("no such database")),
            "The database does not exist on that server. Create the database, or correct the JDBC URL"),
    NO_SCHEMA(
            state("3F000").or(code(90079)),
            "The connection has no usable schema. Check that the schema exists, is on the search path, and may be"
                    + " used by the user"),
    READ_ONLY(
            state("25006").or(code(1290, 1792, 1836, 90097)),
            "The connection is read-only. Connect to the primary server, and turn off any read-only setting of the"
                    + " pool, the user or the database"),
    NO_PRIMARY(
            text("Could not find a server with specified targetServerType"),
            "No server in the JDBC URL is the primary. Complete the failover, or correct the URL"),
    ABORTED_TRANSACTION(
            state("25P02"),
            "The connection is inside a failed transaction of the application. Give the meeting place a DataSource"
                    + " that does not join transactions"),
    DISK_FULL(state("53100").or(code(1021, 1114)), "The database is out of disk space. Free or add space"),
    OUT_OF_MEMORY(state("53200").or(code(1037, 1041)), "The database is out of memory. Check the database server"),
    DENIED(
            state("42501").or(code(1142, 90096)),
            "The database denies access. Grant the user CONNECT, and SELECT, INSERT, UPDATE and DELETE on"
                    + " elastickv_records and elastickv_streams"),
    NO_TABLES(
            state("42P01", "42S02", "42S03", "42S04"),
            "The tables elastickv_records and elastickv_streams are missing. Check the schema, or create the tables"),
    NOT_LISTENING(
            type(ConnectException.class).or(type(NoRouteToHostException.class)),
            "The database is stopped or unreachable. Start the database, or check its address and the network"),
    NOT_ACCEPTING(
            state("57P02", "57P03").or(code(1053, 90098, 90121)),
            "The database is starting, stopping or recovering. Check that the database comes up again"),
    TERMINATED(
            state("57P01", "57P05").or(code(1927, 4031)),
            "The database has ended the connection, as happens when it stops. Check that the database is running"),
    NO_ANSWER(
            type(SocketTimeoutException.class),
            "The database has not answered in time. Check that the database is running, and the network to it"),
    CANCELED(
            state("57014", "55P03", "70100", "HYT00").or(code(1205)),
            "A statement was canceled or has timed out. Check the database's load, and look for locks on the tables"
                    + " elastickv_records and elastickv_streams"),
    NO_DRIVER(text("No suitable driver"), "No JDBC driver accepts the URL. Add the driver, or correct the URL"),
    POOL_CLOSED(
            text(") has been closed", "has been disposed", "Data source is closed", "Connection pool closed"),
            "The connection pool is closed. Close the pool only after the node"),
    POOL_CANNOT_CONNECT(
            text("(total=0, active=0,").and(failure -> !(failure.getCause() instanceof SQLException)),
            "The pool cannot open a connection. Check that the database is running and reachable"),
    POOL_EXHAUSTED(
            text("Connection is not available, request timed out", "Login timeout", "Pool empty", "waiting for idle")
                    .and(failure -> !(failure.getCause() instanceof SQLException)),
            "The pool has lent no connection in time. " + DatabaseFailure.ENLARGE_POOL),
    BROKEN(
            sql(e -> String.valueOf(e.getSQLState()).startsWith("08"))
                    .or(code(90007, 90067))
                    .or(text("Connection is closed")),
            "The connection to the database is closed or broken. Check that the database is running, and the network"
                    + " to it"),
    TIMED_OUT(type(SQLTimeoutException.class), NO_ANSWER.advice);

    static final String BYPASS_POOLER = "Set elastickv.meeting-place-url to a JDBC URL that bypasses the pooler, or"
            + " pass a separate DataSource to MeetingPlace.jdbc";

    static final String ENLARGE_POOL =
            "Enlarge the pool, set elastickv.meeting-place-url, or pass a separate DataSource to MeetingPlace.jdbc";

    @SuppressWarnings("ImmutableEnumChecker") // The predicates have no state.
    private final Predicate<Throwable> sign;

    private final String advice;

    DatabaseFailure(Predicate<Throwable> sign, String advice) {
        this.sign = sign;
        this.advice = advice;
    }

    /** Returns the kind of a failure, or an empty optional if neither the failure nor its causes reveal the kind. */
    static Optional<DatabaseFailure> of(Throwable failure) {
        List<Throwable> chain = Causes.of(failure);
        return Stream.of(values())
                .filter(kind -> chain.stream().anyMatch(kind.sign))
                .findFirst();
    }

    /** Returns the cause and the remedy, if they are known, followed by the failure's own message. */
    public static String explain(Throwable failure) {
        return of(failure).map(kind -> kind.advice + ". The error was: ").orElse("")
                + Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    }

    /** Returns the cause and the remedy without a final period. The text contains no address and no credentials. */
    String advice() {
        return advice;
    }

    private static Predicate<Throwable> type(Class<?> type) {
        return type::isInstance;
    }

    private static Predicate<Throwable> text(String... phrases) {
        return failure -> Stream.of(phrases).anyMatch(String.valueOf(failure.getMessage())::contains);
    }

    private static Predicate<Throwable> state(String... states) {
        return sql(e -> Stream.of(states).anyMatch(state -> state.equals(e.getSQLState())));
    }

    private static Predicate<Throwable> code(Integer... codes) {
        return sql(e -> List.of(codes).contains(e.getErrorCode()));
    }

    private static Predicate<Throwable> sql(Predicate<SQLException> test) {
        return failure -> failure instanceof SQLException e && test.test(e);
    }
}
