package io.elastickv.embedded.it.meeting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.elastickv.embedded.internal.meeting.JdbcMeetingPlace;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.embedded.meeting.PostgresServer;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Makes a real PostgreSQL unusable in several ways, and checks that the advice fits each of them. */
@Tag("ci")
@Timeout(120)
final class UnusableDatabaseIT {
    private static PostgresServer server;

    @BeforeAll
    static void start() throws Exception {
        server = PostgresServer.launch();
        execute("CREATE USER limited CONNECTION LIMIT 0; CREATE USER guest");
        execute("CREATE DATABASE closed");
        execute("REVOKE CONNECT ON DATABASE closed FROM PUBLIC; CREATE SCHEMA empty");
        place(server.jdbcUrl()).read("cluster");
    }

    @AfterAll
    static void stop() throws IOException {
        if (server != null) {
            server.close();
        }
    }

    private static void execute(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(server.jdbcUrl());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static MeetingStore place(String url) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setURL(url);
        return new JdbcMeetingPlace(source, UUID.randomUUID().toString());
    }

    private static HikariDataSource pool(int size) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(server.jdbcUrl());
        pool.setMaximumPoolSize(size);
        return pool;
    }

    @ParameterizedTest
    @CsvSource({
        "nobody, postgres, '', refuses the login",
        "limited, postgres, '', allows no further connection",
        "postgres, absent, '', does not exist on that server",
        "postgres, postgres, &sslmode=require, cannot agree on TLS",
        "postgres, postgres, &currentSchema=absent, no usable schema",
        "postgres, postgres, &options=-c%20default_transaction_read_only=on, is read-only",
        "postgres, postgres, &currentSchema=empty&options=-c%20default_transaction_read_only=on, is read-only",
        "guest, closed, '', denies access",
        "guest, postgres, '', the privilege INSERT"
    })
    void aFailureNamesItsCause(String user, String database, String options, String cause) {
        MeetingStore place = place(server.jdbcUrl(user, "word").replace("/postgres?", "/" + database + "?") + options);

        String message = catchThrowable(() -> place.compareAndSet("cluster", null, "text"))
                .getMessage();

        assertThat(message).contains(cause).doesNotContain("PgBouncer");
        assertThat(message.contains("SELECT, INSERT")).as("advice on grants").isEqualTo(user.equals("guest"));
    }

    @Test
    void aStoppedDatabaseIsNamedWithAndWithoutAPool() throws Exception {
        try (HikariDataSource pool = pool(10)) {
            MeetingStore pooled = new JdbcMeetingPlace(pool, "stopped");
            try (AutoCloseable node = pooled.reserve()) {
                pooled.read("cluster");
                server.stop();

                assertThatIOException()
                        .isThrownBy(() -> place(server.jdbcUrl()).read("cluster"))
                        .withMessageContaining("The database is stopped or unreachable");
                assertThat(awaitTrouble(pooled, "cannot open one")).doesNotContain("PgBouncer", "Grant", "in use");
            }
        } finally {
            server.start();
        }
    }

    @Test
    void aStatementOnADirectConnectionDoesNotBlameAPooler() throws Exception {
        try (HikariDataSource pool = pool(10);
                Connection locker = DriverManager.getConnection(server.jdbcUrl());
                Statement statement = locker.createStatement()) {
            MeetingStore place = new JdbcMeetingPlace(pool, "locked");
            try (AutoCloseable node = place.reserve()) {
                locker.setAutoCommit(false);
                statement.execute("LOCK TABLE elastickv_records");

                assertThat(awaitTrouble(place, "look for locks")).doesNotContain("pool");
            }
        }
    }

    /** Polls like a node until the store reports the expected trouble, and returns the whole report. */
    private static String awaitTrouble(MeetingStore place, String expected) {
        AtomicBoolean done = new AtomicBoolean();
        Thread poller = new Thread(() -> await().forever().until(() -> {
            catchThrowable(() -> place.read("cluster"));
            return done.get();
        }));
        poller.start();
        try {
            return await().atMost(Duration.ofSeconds(60))
                    .until(() -> place.trouble().orElse(""), trouble -> trouble.contains(expected));
        } finally {
            done.set(true);
        }
    }
}
