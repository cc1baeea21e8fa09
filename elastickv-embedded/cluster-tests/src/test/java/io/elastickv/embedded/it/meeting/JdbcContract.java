package io.elastickv.embedded.it.meeting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.zaxxer.hikari.HikariDataSource;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlace.Entry;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.embedded.meeting.ChildJvm;
import io.elastickv.embedded.meeting.DatabaseServer;
import io.elastickv.embedded.meeting.MeetingPlaceContract;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.file.NoSuchFileException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The contract on a database. Every instance has its own pool of one connection, with auto-commit off. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class JdbcContract extends MeetingPlaceContract {

    private final Queue<HikariDataSource> pools = new ConcurrentLinkedQueue<>();
    DatabaseServer server;

    abstract DatabaseServer launch() throws IOException;

    /** Returns the statements that create the user {@code app} with the password {@code secret}. */
    abstract List<String> createUser();

    @BeforeAll
    void startServer() throws IOException {
        server = launch();
    }

    @AfterAll
    void stopServer() throws IOException {
        if (server != null) {
            server.close();
        }
    }

    @AfterEach
    void dropTables() throws SQLException {
        pools.forEach(HikariDataSource::close);
        pools.clear();
        execute(List.of("DROP TABLE IF EXISTS elastickv_records", "DROP TABLE IF EXISTS elastickv_streams"));
    }

    private static HikariDataSource newPool(String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(1);
        pool.setAutoCommit(false);
        pool.setConnectionTimeout(5_000);
        return pool;
    }

    HikariDataSource pool(String url) {
        HikariDataSource pool = newPool(url);
        pools.add(pool);
        return pool;
    }

    void execute(List<String> statements) throws SQLException {
        try (Connection connection = DriverManager.getConnection(server.jdbcUrl());
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    @Override
    protected MeetingPlace open() {
        return MeetingPlace.jdbc(pool(server.jdbcUrl()));
    }

    @Override
    protected MeetingPlace openForOutage() {
        HikariDataSource pool = pool(server.jdbcUrl());
        pool.setConnectionTimeout(250);
        return MeetingPlace.jdbc(pool);
    }

    @Override
    protected ProcessBuilder largeStreamProcess(String heapOption) {
        return new ProcessBuilder(ChildJvm.command(heapOption, JdbcContract.class.getName(), server.jdbcUrl()));
    }

    public static void main(String[] arguments) throws IOException {
        try (HikariDataSource pool = newPool(arguments[0])) {
            copyLargeStream(MeetingPlace.jdbc(pool));
        }
    }

    @Override
    protected void beginOutage() throws IOException {
        server.stop();
    }

    @Override
    protected void endOutage() throws IOException {
        server.start();
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ_UNCOMMITTED", "READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE"})
    void everyIsolationLevelHasOneWinnerWithAndWithoutAutoCommit(String level) throws Exception {
        assertOneWinnerPerRound(() -> {
            HikariDataSource pool = pool(server.jdbcUrl());
            pool.setTransactionIsolation("TRANSACTION_" + level);
            pool.setAutoCommit(pools.size() % 2 == 0);
            return MeetingPlace.jdbc(pool);
        });
    }

    @Test
    void aDataSourceNeedsNoPool() throws Exception {
        MeetingPlace place = MeetingPlace.jdbc((DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, arguments) -> DriverManager.getConnection(server.jdbcUrl())));

        assertThat(place.compareAndSet("cluster", null, "text")).isTrue();
        write(place, "backup", bytes(600_000));

        assertThat(place.read("cluster").map(Entry::text)).contains("text");
        assertThat(read(place, "backup")).isEqualTo(bytes(600_000));
    }

    @Test
    void manyInstancesCreateTheTablesAtOnce() throws Exception {
        List<MeetingPlace> places = Stream.generate(this::open).limit(INSTANCES).toList();
        for (int round = 0; round < 10; round++) {
            List<Boolean> results = atOnce(i -> places.get(i).compareAndSet("cluster", null, "by " + i));

            assertThat(results).containsOnlyOnce(true);
            execute(List.of("DROP TABLE elastickv_records", "DROP TABLE elastickv_streams"));
        }
    }

    @Test
    void aConnectionReadsNoUncommittedRecordAndKeepsItsSettings() throws Exception {
        open().compareAndSet("cluster", null, "committed");
        try (Connection writer = uncommittedUpdate();
                Connection connection = DriverManager.getConnection(server.jdbcUrl())) {
            connection.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
            connection.setAutoCommit(false);

            assertThat(MeetingPlace.jdbc(lending(connection)).read("cluster").map(Entry::text))
                    .contains("committed");

            assertThat(connection.getAutoCommit()).isFalse();
            assertThat(connection.getTransactionIsolation()).isEqualTo(Connection.TRANSACTION_READ_UNCOMMITTED);
            assertThat(connection.getNetworkTimeout()).isZero();
            try (Statement statement = connection.createStatement()) {
                assertThat(statement.getQueryTimeout()).isZero();
            }
        }
    }

    /** Returns a pool that resets nothing. */
    static DataSource lending(Connection connection) {
        ClassLoader loader = JdbcContract.class.getClassLoader();
        Object unclosable = Proxy.newProxyInstance(
                loader,
                new Class<?>[] {Connection.class},
                (proxy, method, arguments) ->
                        method.getName().equals("close") ? null : method.invoke(connection, arguments));
        return (DataSource) Proxy.newProxyInstance(
                loader, new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> unclosable);
    }

    private Connection uncommittedUpdate() throws SQLException {
        Connection connection = DriverManager.getConnection(server.jdbcUrl());
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            statement.execute("UPDATE elastickv_records SET content = 'uncommitted'");
        }
        return connection;
    }

    @Test
    @Tag("extended")
    @Timeout(value = 25, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aWriteGivesUpIfAnotherProgramLocksTheRecord() throws Exception {
        MeetingPlace place = open();
        place.compareAndSet("cluster", null, "committed");
        Entry entry = place.read("cluster").orElseThrow();
        try (Connection writer = uncommittedUpdate()) {
            assertThatIOException().isThrownBy(() -> place.compareAndSet("cluster", entry, "blocked"));
        }
    }

    @Test
    void anOpenStreamHoldsNoConnectionAndNoticesAMissingChunk() throws Exception {
        MeetingPlace place = open();
        write(place, "backup", bytes(1_200_000));
        try (InputStream in = place.readStream("backup")) {
            assertThat(in.readNBytes(600_000)).hasSize(600_000);
            assertThat(place.streams()).containsExactly("backup");
            execute(List.of("DELETE FROM elastickv_streams WHERE chunk = 2"));

            assertThatIOException().isThrownBy(in::readAllBytes).withMessageContaining("no chunk 2");
        }
    }

    @Test
    void aUserWithoutTheRightToCreateTablesIsToldTheStatements() throws Exception {
        execute(createUser());
        MeetingPlace place = MeetingPlace.jdbc(pool(server.jdbcUrl("app", "secret")));

        String message = catchThrowableOfType(IOException.class, () -> place.read("cluster"))
                .getMessage();
        assertThat(message + place).contains("CREATE TABLE").doesNotContain("secret");
        execute(List.of(message.substring(message.lastIndexOf("user: ") + 6).split(";")));
        execute(List.of(
                "GRANT SELECT, INSERT, UPDATE, DELETE ON elastickv_records TO app",
                "GRANT SELECT, INSERT, UPDATE, DELETE ON elastickv_streams TO app"));

        assertThat(place.compareAndSet("cluster", null, "first")).isTrue();
        assertThat(place.compareAndSet("cluster", place.read("cluster").orElseThrow(), "second"))
                .isTrue();
        write(place, "backup", bytes(10));
        assertThat(read(place, "backup")).isEqualTo(bytes(10));
        place.deleteStream("backup");
        assertThat(place.streams()).isEmpty();

        execute(List.of("REVOKE DELETE ON elastickv_streams FROM app"));
        assertThatIOException()
                .isThrownBy(() -> place.deleteStream("backup"))
                .withMessageContaining("privilege DELETE on the table elastickv_streams");
    }

    @Test
    void aStreamWithAMissingOrShortChunkIsNotWhole() throws Exception {
        MeetingPlace place = open();
        MeetingStore store = ((MeetingStore.Holder) place).store();
        List<String> damaged = List.of("first", "last", "short", "length");
        for (String name : damaged) {
            write(place, name, bytes(500_010));
        }
        write(place, "empty", bytes(0));
        write(place, "whole", bytes(1_000_000));
        execute(List.of(
                "DELETE FROM elastickv_streams WHERE name = 'first' AND chunk = 0",
                "DELETE FROM elastickv_streams WHERE name = 'last' AND chunk = 1",
                "UPDATE elastickv_streams SET content = SUBSTRING(content, 2) WHERE name = 'short' AND chunk = 1",
                "UPDATE elastickv_streams SET stream_length = 500001 WHERE name = 'length' AND chunk = 0"));

        assertThat(store.wholeStreams()).containsExactlyInAnyOrder("empty", "whole");
        for (String name : damaged) {
            assertThatIOException().isThrownBy(() -> read(place, name)).isInstanceOf(NoSuchFileException.class);
        }

        // The log now seems too large for MySQL to measure its chunks.
        execute(List.of("UPDATE elastickv_streams SET stream_length = 1000000000 WHERE name = 'short'"));
        assertThat(store.wholeStreams()).containsExactlyInAnyOrder("empty", "whole");
    }

    @Test
    void similarClusterNamesShareNothing() throws Exception {
        DataSource pool = pool(server.jdbcUrl());
        List<String> names = List.of(
                "shop",
                "Shop",
                "%53hop",
                "shop ",
                "shöp",
                "sh_p",
                "%",
                "o'shop; --\\",
                "x' OR '1'='1",
                "x'; DROP TABLE elastickv_records; --",
                "店🛒",
                "x".repeat(255));
        for (int i = 0; i < names.size(); i++) {
            MeetingPlace place = MeetingPlace.jdbc(pool, names.get(i));
            assertThat(place.compareAndSet("cluster", null, "text " + i))
                    .as(names.get(i))
                    .isTrue();
            write(place, "backup" + i, bytes(1));
        }

        for (int i = 0; i < names.size(); i++) {
            MeetingPlace place = MeetingPlace.jdbc(pool, names.get(i));
            assertThat(place.read("cluster").map(Entry::text)).contains("text " + i);
            assertThat(place.streams()).containsExactly("backup" + i);
        }
        for (String name : List.of("", " ", "${CLUSTER}", "x".repeat(256))) {
            assertThatIllegalArgumentException().isThrownBy(() -> MeetingPlace.jdbc(pool, name));
        }
    }

    @Test
    void aReplacementReturnsTheEntryThatTheNextOneExpects() throws Exception {
        checkReplacements(open());
    }
}
