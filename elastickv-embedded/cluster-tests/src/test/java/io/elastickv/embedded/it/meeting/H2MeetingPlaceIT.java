package io.elastickv.embedded.it.meeting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.internal.meeting.JdbcMeetingPlace;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.embedded.meeting.DatabaseServer;
import io.elastickv.embedded.meeting.H2Server;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("ci")
final class H2MeetingPlaceIT extends JdbcContract {

    @Override
    DatabaseServer launch() throws IOException {
        return H2Server.launch();
    }

    @Override
    List<String> createUser() {
        return List.of("CREATE USER app PASSWORD 'secret'");
    }

    /** HikariCP does not recognize the errors of H2, and validates only connections that have been idle for a while. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void frequentAttemptsDoNotKeepABrokenConnectionInThePool(boolean nodeRuns) throws Exception {
        MeetingStore place = new JdbcMeetingPlace(pool(server.jdbcUrl()), "default");
        try (AutoCloseable reservation = nodeRuns ? place.reserve() : () -> {};
                Connection admin = DriverManager.getConnection(server.jdbcUrl());
                Statement statement = admin.createStatement()) {
            place.compareAndSet("cluster", null, "before");

            statement.execute("SELECT ABORT_SESSION(SESSION_ID) FROM INFORMATION_SCHEMA.SESSIONS"
                    + " WHERE SESSION_ID <> SESSION_ID()");

            await().atMost(Duration.ofSeconds(30))
                    .pollInterval(Duration.ofMillis(1))
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> place.read("cluster").isPresent());
        }
    }

    /** The gap between a new table and its primary key is short, so this test needs many rounds without a network. */
    @Test
    void noRecordIsInsertedBeforeItsTableHasAPrimaryKey() throws Exception {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:primary-key");
        MeetingPlace place = MeetingPlace.jdbc(database);
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            for (int round = 0; round < 200; round++) {
                assertThat(atOnce(i -> place.compareAndSet("cluster", null, "by " + i)))
                        .containsOnlyOnce(true);
                statement.execute("DROP TABLE elastickv_records, elastickv_streams");
            }
        }
    }
}
