package io.elastickv.embedded.it.meeting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.meeting.DatabaseServer;
import io.elastickv.embedded.meeting.PostgresServer;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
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
}
