package io.elastickv.embedded;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a disposable instance continues from the data that a stopped release left in a meeting place. */
@Timeout(240)
abstract class ReleasedMeetingPlaceContract {
    static final String DIRECTORY = "directory/meeting";
    private static final String TABLES = "database/tables.sql";
    private static final Bytes KEY = Bytes.utf8("after the upgrade");

    final ReleasedContents contents;
    private final String archive;
    private final String host;

    @TempDir
    Path root;

    ReleasedMeetingPlaceContract(ReleasedContents contents, String archive, String host) {
        this.contents = contents;
        this.archive = archive;
        this.host = host;
    }

    /** Generates the meeting places in {@code data}. The nodes keep their own files in {@code nodes}. */
    final void generate(Path data, Path nodes) throws IOException, SQLException {
        writeAndStop(MeetingPlace.directory(data.resolve(DIRECTORY)), data.resolve("directory"), nodes.resolve("a"));
        DataSource database = newDatabase();
        try (Connection connection = database.getConnection()) {
            writeAndStop(MeetingPlace.jdbc(database), data.resolve("database"), nodes.resolve("b"));
            execute(connection, "SCRIPT NOPASSWORDS NOSETTINGS TO ?", data.resolve(TABLES));
        }
    }

    @BeforeEach
    void unpack() throws IOException {
        ReleasedDataContract.extract(getClass(), archive, root);
    }

    @Test
    void theClusterContinuesFromADirectory() throws Exception {
        continueTwice(MeetingPlace.directory(root.resolve(DIRECTORY)), root.resolve("directory"));
    }

    @Test
    void theClusterContinuesFromDatabaseTables() throws Exception {
        DataSource database = newDatabase();
        try (Connection connection = database.getConnection()) {
            execute(connection, "RUNSCRIPT FROM ?", root.resolve(TABLES));
            continueTwice(MeetingPlace.jdbc(database), root.resolve("database"));
        }
    }

    private void writeAndStop(MeetingPlace place, Path notesDirectory, Path nodes) throws IOException {
        Properties notes = new Properties();
        try (DisposableCluster cluster = cluster(nodes, place)) {
            ElastickvNode node = start(cluster, "released", Duration.ZERO);
            write(node, notes);
            cluster.stop(List.of(node));
        }
        ReleasedDataContract.save(notes, Files.createDirectories(notesDirectory));
    }

    final void write(ElastickvNode node, Properties notes) {
        contents.write(node, InstantSource.system(), notes);
        if (contents.hasMembers()) {
            ReleasedMembers.join(node, notes);
        }
    }

    /** The second instance continues from the log that this version has shipped to the meeting place. */
    final void continueTwice(MeetingPlace place, Path notesDirectory) throws Exception {
        Properties notes = ReleasedDataContract.load(notesDirectory);
        Duration offset = ReleasedDataContract.clockOffset(notes);
        InstantSource clock = InstantSource.offset(InstantSource.system(), offset);
        try (DisposableCluster cluster = cluster(root, place)) {
            ElastickvNode first = start(cluster, "first", offset);
            assertThat(first.statistics().acceptedLosses()).isZero();
            contents.check(first, clock, notes);
            if (contents.hasMembers()) {
                ReleasedMembers.check(first, notes, 1);
            }
            first.store().put(KEY, KEY);
            cluster.stop(List.of(first));

            ElastickvNode second = start(cluster, "second", offset);
            assertThat(second.statistics().acceptedLosses()).isZero();
            assertThat(second.store().get(KEY)).isPresent();
            contents.keepUsing(second, clock, notes);
            cluster.stop(List.of(second));
        }
    }

    final DisposableCluster cluster(Path nodes, MeetingPlace place) {
        return new DisposableCluster(
                nodes,
                builder -> builder.meetingPlace(place)
                        .address(host, 0)
                        .shards(2)
                        .requestTimeout(PATIENCE)
                        .handOverTimeout(PATIENCE));
    }

    static ElastickvNode start(DisposableCluster cluster, String name, Duration clockOffset) {
        ElastickvNode node =
                cluster.start(name, cluster.directoryOf(name), builder -> cluster.shiftClock(builder, clockOffset));
        node.awaitReady(PATIENCE);
        ReleasedDataContract.awaitCurrentVersion(node);
        return node;
    }

    /** Returns an empty database that exists as long as a connection is open. */
    private static DataSource newDatabase() {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:" + UUID.randomUUID());
        return database;
    }

    private static void execute(Connection connection, String sql, Path file) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setString(1, file.toString());
            statement.execute();
        }
    }
}
