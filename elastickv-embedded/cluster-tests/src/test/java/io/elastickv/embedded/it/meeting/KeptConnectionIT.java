package io.elastickv.embedded.it.meeting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.elastickv.embedded.internal.meeting.JdbcMeetingPlace;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.ByteArrayInputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcConnectionPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the connection that a running node keeps, mostly on H2's own pool. */
@Tag("ci")
@Timeout(60)
final class KeptConnectionIT {
    private final String url = "jdbc:h2:mem:" + UUID.randomUUID();
    private final JdbcConnectionPool pool = JdbcConnectionPool.create(url, "sa", "");

    /** The connections that the meeting place has borrowed. */
    private final List<Connection> lent = new CopyOnWriteArrayList<>();

    private final DataSource source = recording();
    private final MeetingStore place = new JdbcMeetingPlace(source, "default");

    private DataSource recording() {
        return (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> {
                    try {
                        Object result = method.invoke(pool, arguments);
                        if (result instanceof Connection connection) {
                            lent.add(connection);
                        }
                        return result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @AfterEach
    void allConnectionsReturn() {
        await().until(() -> pool.getActiveConnections() == 0);
        pool.dispose();
    }

    private AutoCloseable reserveOneOfThree() {
        pool.setMaxConnections(3);
        AutoCloseable reservation = place.reserve();
        await().until(() -> lent.size() >= 3 && pool.getActiveConnections() == 1);
        return reservation;
    }

    @Test
    void recordsAndEndlessUploadsTakeTurnsWhileThePoolIsExhausted() throws Exception {
        AtomicBoolean done = new AtomicBoolean();
        FutureTask<Boolean> uploads = new FutureTask<>(() -> {
            do {
                place.writeStream("base", new ByteArrayInputStream(new byte[600_000]), 600_000);
                place.deleteStream("base");
            } while (!done.get());
            return true;
        });
        try (AutoCloseable node = reserveOneOfThree();
                Connection first = pool.getConnection();
                Connection second = pool.getConnection()) {
            place.reserve().close(); // Another node on the same meeting place stops.
            new Thread(uploads).start();
            try {
                MeetingStore.Entry entry = null;
                for (int i = 0; i < 50; i++) {
                    entry = place.replace("tail", entry, "text " + i).orElseThrow();
                }
            } finally {
                done.set(true);
            }
            assertThat(uploads.get()).isTrue();
        }
    }

    @Test
    void twoMeetingPlacesOnOnePoolShareTheConnection() throws Exception {
        MeetingStore other = new JdbcMeetingPlace(source, "other");
        try (AutoCloseable node = reserveOneOfThree();
                Connection first = pool.getConnection();
                Connection second = pool.getConnection();
                AutoCloseable otherNode = other.reserve()) {
            assertThat(other.read("cluster")).isEmpty();
        }
    }

    @Test
    void aHikariPoolGrowsIfTheApplicationLeavesTooFewConnectionsForTheProbe() throws Exception {
        try (HikariDataSource hikari = new HikariDataSource()) {
            hikari.setJdbcUrl(url);
            hikari.setMaximumPoolSize(3);
            MeetingStore busy = new JdbcMeetingPlace(hikari, "default");
            try (Connection listener = hikari.getConnection();
                    AutoCloseable node = busy.reserve()) {
                await().until(() -> hikari.getMaximumPoolSize() == 4);
                try (Connection first = hikari.getConnection();
                        Connection second = hikari.getConnection()) {
                    assertThat(busy.read("cluster")).isEmpty();
                }
            }
            await().until(() -> hikari.getMaximumPoolSize() == 3);
        }
    }

    @Test
    void aConnectionThatThePoolTakesAwayIsReplaced() throws Exception {
        try (AutoCloseable node = reserveOneOfThree();
                Connection first = pool.getConnection();
                Connection second = pool.getConnection()) {
            for (Connection connection : lent) {
                connection.close();
            }
            // The read that finds the closed connection may fail, but the next read must not.
            catchThrowable(() -> place.read("cluster"));

            assertThat(place.read("cluster")).isEmpty();
            assertThat(pool.getActiveConnections()).isEqualTo(3);
        }
    }

    @Test
    void anIdleConnectionIsExchangedSoThatThePoolSeesNoLeak() throws Exception {
        try (AutoCloseable node = reserveOneOfThree()) {
            for (Connection connection : lent) {
                await().until(connection::isClosed);
            }
            assertThat(pool.getActiveConnections()).isPositive();
        }
    }

    @Test
    void theApplicationCanUseBothConnectionsOfASmallPool() throws Exception {
        pool.setMaxConnections(2);
        try (AutoCloseable node = place.reserve()) {
            await().until(() -> lent.size() >= 3);
            assertThat(place.read("cluster")).isEmpty();

            try (Connection first = pool.getConnection();
                    Connection second = pool.getConnection()) {
                assertThat(second.isValid(1)).isTrue();
            }
        }
    }

    @Test
    void aStatementReportsWhyThePoolLendsNoConnection() throws Exception {
        pool.dispose();
        try (AutoCloseable node = place.reserve()) {
            assertThatIOException().isThrownBy(() -> place.read("cluster")).withMessageContaining("disposed");
        }
    }

    @Test
    void aHikariPoolOfOneLendsASecondConnectionWithItsNewPasswordAndShrinksAgain() throws Exception {
        try (HikariDataSource hikari = new HikariDataSource()) {
            hikari.setJdbcUrl(url);
            hikari.setUsername("sa");
            hikari.setPassword("first");
            hikari.setMaximumPoolSize(1);
            MeetingStore small = new JdbcMeetingPlace(hikari, "default");
            try (Connection held = hikari.getConnection();
                    Statement statement = held.createStatement()) {
                statement.execute("SET PASSWORD 'second'");
                hikari.setPassword("second");

                assertThat(small.read("cluster")).isEmpty();
                try (AutoCloseable node = small.reserve()) {
                    assertThat(small.read("cluster")).isEmpty();
                }

                await().until(() -> hikari.getMaximumPoolSize() == 1
                        && hikari.getHikariPoolMXBean().getTotalConnections() == 1);
            }
        }
    }
}
