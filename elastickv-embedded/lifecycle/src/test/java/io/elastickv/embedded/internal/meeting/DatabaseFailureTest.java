package io.elastickv.embedded.internal.meeting;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.ConnectException;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DatabaseFailureTest {
    private static SQLException poolTimeout(SQLException lastAttempt) {
        return new SQLTransientConnectionException(
                "HikariPool-1 - Connection is not available, request timed out after 30000ms", lastAttempt);
    }

    @ParameterizedTest
    @CsvSource({
        "08004, 1040, Too many connections, TOO_MANY_CONNECTIONS",
        "08P01, 0, FATAL: query_wait_timeout, POOLER_FULL",
        "08P01, 0, FATAL: SASL authentication failed, LOGIN",
        "08P01, 0, FATAL: no such database: shop, NO_DATABASE",
        "08006, 0, The hostname db could not be verified by hostnameverifier PgjdbcHostnameVerifier., TLS",
        "08001, 0, Could not find a server with specified targetServerType: primary, NO_PRIMARY",
        "28000, 1045, Access denied for user, LOGIN",
        "42000, 1049, Unknown database, NO_DATABASE",
        "HY000, 1290, running with the --read-only option, READ_ONLY",
        "57P03, 0, the database system is starting up, NOT_ACCEPTING",
        "08S01, 0, Communications link failure, BROKEN"
    })
    void theCauseIsFoundBehindAPoolsTimeout(String state, int code, String message, DatabaseFailure expected) {
        assertThat(DatabaseFailure.of(poolTimeout(new SQLException(message, state, code))))
                .contains(expected);
    }

    @Test
    void aNetworkErrorIsMoreSpecificThanTheDriversState() {
        assertThat(DatabaseFailure.of(poolTimeout(new SQLException("failed", "08001", new ConnectException()))))
                .contains(DatabaseFailure.NOT_LISTENING);
        assertThat(DatabaseFailure.of(new SQLException("failed", "08001", new UnknownHostException())))
                .contains(DatabaseFailure.UNKNOWN_HOST);
    }

    @Test
    void aPoolIsBlamedOnlyIfNoAttemptToConnectHasFailed() {
        assertThat(DatabaseFailure.of(poolTimeout(null))).contains(DatabaseFailure.POOL_EXHAUSTED);
        assertThat(DatabaseFailure.of(poolTimeout(new SQLException("unusual")))).isEmpty();
    }

    @Test
    void aPoolWithoutAnyConnectionIsNotCalledExhausted() {
        SQLException timeout = new SQLTransientConnectionException("HikariPool-1 - Connection is not available,"
                + " request timed out after 30000ms (total=0, active=0, idle=0, waiting=0)");
        assertThat(DatabaseFailure.of(timeout)).contains(DatabaseFailure.POOL_CANNOT_CONNECT);
    }

    @Test
    void anUnknownFailureGetsNoAdviceEvenIfItsCausesFormACycle() {
        SQLException first = new SQLException("unusual");
        first.initCause(new SQLException("wrapped", first));
        assertThat(DatabaseFailure.explain(first)).isEqualTo("unusual");
    }
}
