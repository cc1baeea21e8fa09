package io.elastickv.embedded.it.meeting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.meeting.DatabaseServer;
import io.elastickv.embedded.meeting.PostgresServer;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class PostgresMeetingPlaceIT extends JdbcContract {

    @Override
    DatabaseServer launch() throws IOException {
        return PostgresServer.launch();
    }

    @Override
    List<String> createUser() {
        return List.of("CREATE USER app PASSWORD 'secret'", "REVOKE CREATE ON SCHEMA public FROM PUBLIC");
    }

    @Test
    void noRecordIsInsertedWhileARestoreHasNotAddedThePrimaryKey() throws IOException, SQLException {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(server.jdbcUrl());
            MeetingPlace place = MeetingPlace.jdbc(pool);
            assertThat(place.read("cluster")).isEmpty();
            try (Connection connection = pool.getConnection();
                    Statement statement = connection.createStatement()) {
                statement.execute("ALTER TABLE elastickv_records DROP CONSTRAINT elastickv_records_pkey");
                assertThatThrownBy(() -> place.compareAndSet("cluster", null, "text"))
                        .isInstanceOf(IOException.class);

                statement.execute("ALTER TABLE elastickv_records ADD PRIMARY KEY (cluster_name, name)");
                assertThat(place.compareAndSet("cluster", null, "text")).isTrue();
            }
        }
    }

    @Test
    void aCommitWhoseWaitForTheStandbyIsCanceledIsNeitherAcknowledgedNorRead() throws Exception {
        HikariDataSource pool =
                pool(server.jdbcUrl() + "&options=-c%20client_min_messages=error%20-c%20synchronous_commit=off");
        MeetingPlace place = MeetingPlace.jdbc(pool);
        place.compareAndSet("cluster", null, "durable");
        MeetingPlace.Entry durable = place.read("cluster").orElseThrow();
        execute(List.of("ALTER SYSTEM SET synchronous_standby_names = 'absent'"));
        // Unlike a reload, a restart leaves no session with the old setting.
        server.stop();
        server.start();
        pool.getHikariPoolMXBean().softEvictConnections();
        try {
            execute(List.of("CHECKPOINT")); // The checkpointer publishes the setting when it starts.
            assertThat(place.read("cluster")).contains(durable);

            assertFailsWhenCanceled(() -> place.compareAndSet("cluster", durable, "local"));
            assertFailsWhenCanceled(() -> place.compareAndSet("new", null, "local"));
            assertFailsWhenCanceled(() -> write(place, "segment", bytes(10)));
            assertFailsWhenCanceled(() -> place.read("cluster"));
            assertFailsWhenCanceled(() -> open().read("cluster"));

            String readOnly = server.jdbcUrl() + "&options=-c%20default_transaction_read_only=on";
            assertThat(MeetingPlace.jdbc(pool(readOnly)).read("cluster")).isPresent();
        } finally {
            execute(List.of("ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()"));
        }
        assertThat(place.read("cluster").orElseThrow().text()).isEqualTo("local");
        try (Connection connection = pool.getConnection();
                ResultSet row = connection.createStatement().executeQuery("SHOW synchronous_commit")) {
            assertThat(row.next()).isTrue();
            assertThat(row.getString(1)).isEqualTo("off");
        }
    }

    @Test
    void aWarningThatDoesNotConcernTheStandbyFailsNoCommit() throws IOException, SQLException {
        MeetingPlace place = open();
        place.compareAndSet("cluster", null, "first");
        execute(List.of(
                "CREATE OR REPLACE FUNCTION warn() RETURNS trigger LANGUAGE plpgsql"
                        + " AS $$ BEGIN RAISE WARNING 'harmless'; RETURN NEW; END $$",
                "CREATE TRIGGER warns BEFORE UPDATE ON elastickv_records FOR EACH ROW EXECUTE FUNCTION warn()"));

        assertThat(place.compareAndSet("cluster", place.read("cluster").orElseThrow(), "second"))
                .isTrue();
    }

    private void assertFailsWhenCanceled(ThrowingCallable call) throws Exception {
        FutureTask<Throwable> failure = new FutureTask<>(() -> catchThrowable(call));
        new Thread(failure).start();
        await().until(() -> {
            execute(List.of("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"));
            return failure.isDone();
        });
        assertThat(failure.get()).isInstanceOf(IOException.class).hasMessageContaining("synchronous standby");
    }

    @Test
    void newTablesAreNotCompressed() throws IOException, SQLException {
        MeetingPlace place = open();
        place.compareAndSet("tail", null, "x".repeat(50_000));
        write(place, "segment", new byte[50_000]);

        try (Connection connection = DriverManager.getConnection(server.jdbcUrl());
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT pg_column_size(r.content) + pg_column_size(s.content)"
                        + " FROM elastickv_records r, elastickv_streams s")) {
            assertThat(row.next()).isTrue();
            assertThat(row.getInt(1)).isEqualTo(100_000);
        }
    }
}
