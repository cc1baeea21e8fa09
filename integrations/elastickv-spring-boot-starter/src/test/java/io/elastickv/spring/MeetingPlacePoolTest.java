package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.PooledConnection;
import org.apache.tomcat.jdbc.pool.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.mock.env.MockEnvironment;

class MeetingPlacePoolTest {
    @Test
    void tomcatsPoolReplacesABrokenConnection() throws SQLException {
        DataSource pool = (DataSource)
                MeetingPlacePool.create("jdbc:h2:mem:", new MockEnvironment(), new FilteredClassLoader("com.zaxxer"));
        pool.setValidationInterval(0);
        try {
            Connection physical;
            try (Connection first = pool.getConnection()) {
                physical = ((PooledConnection) first).getConnection();
            }
            physical.close();

            try (Connection second = pool.getConnection()) {
                assertThat(second.isValid(1)).isTrue();
            }
        } finally {
            MeetingPlacePool.close(pool);
        }
    }
}
