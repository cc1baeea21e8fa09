package io.elastickv.benchmarks.meeting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.meeting.PostgresServer;
import io.elastickv.s3.S3MeetingPlace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** Holds the meeting places of many clusters, and damages their files, rows or objects directly. Thread-safe. */
interface RawStore extends AutoCloseable {
    enum Damage {
        DELETE,
        TRUNCATE,
        FLIP;

        private byte[] applyTo(byte[] bytes) {
            bytes[bytes.length / 2] ^= 1;
            return this == TRUNCATE ? Arrays.copyOf(bytes, bytes.length / 2) : bytes;
        }
    }

    /** A record, a stream or one chunk of a stream. The group is {@code records} or {@code streams}. */
    record Part(String group, String name, int chunk) {
        static final int WHOLE = -1;

        static Part record(String name) {
            return new Part("records", name, WHOLE);
        }

        static Part stream(String name, int chunk) {
            return new Part("streams", name, chunk);
        }

        boolean isRecord() {
            return group.equals("records");
        }
    }

    MeetingPlace open(String cluster);

    /** Damages a part, and fails if that part does not exist. */
    void damage(String cluster, Part part, Damage damage) throws IOException, SQLException;

    @Override
    default void close() throws IOException {}

    record Directory(Path root) implements RawStore {
        @Override
        public MeetingPlace open(String cluster) {
            return MeetingPlace.directory(root.resolve(cluster));
        }

        @Override
        public void damage(String cluster, Part part, Damage damage) throws IOException {
            Path file = root.resolve(cluster).resolve(part.group()).resolve(part.name());
            if (damage == Damage.DELETE) {
                // A record is a directory, which only a move can remove in one step.
                Files.move(file, root.resolve(cluster + ".deleted"));
                return;
            }
            // A running node may replace a record's file in the meantime.
            await().pollDelay(Duration.ZERO)
                    .ignoreException(NoSuchFileException.class)
                    .untilAsserted(() -> {
                        Path current = part.isRecord()
                                ? file.resolve(open(cluster)
                                                .read(part.name())
                                                .orElseThrow()
                                                .version() + ".text")
                                : file;
                        Files.write(
                                current,
                                damage.applyTo(Files.readAllBytes(current)),
                                StandardOpenOption.TRUNCATE_EXISTING);
                    });
        }
    }

    record Bucket(PlaceServer server, S3Client client) implements RawStore {
        static Bucket launch() throws IOException {
            PlaceServer server = PlaceServer.launchS3();
            return new Bucket(server, PlaceServer.client(server.url(), List.of()));
        }

        @Override
        public MeetingPlace open(String cluster) {
            return S3MeetingPlace.of(client, PlaceServer.BUCKET, cluster);
        }

        @Override
        public void damage(String cluster, Part part, Damage damage) {
            String key = cluster + "/" + part.group() + "/" + part.name();
            byte[] bytes = client.getObjectAsBytes(
                            request -> request.bucket(PlaceServer.BUCKET).key(key))
                    .asByteArray();
            if (damage == Damage.DELETE) {
                client.deleteObject(
                        request -> request.bucket(PlaceServer.BUCKET).key(key));
            } else {
                client.putObject(
                        request -> request.bucket(PlaceServer.BUCKET).key(key),
                        RequestBody.fromBytes(damage.applyTo(bytes)));
            }
        }

        @Override
        public void close() throws IOException {
            client.close();
            server.close();
        }
    }

    record Database(PostgresServer server, HikariDataSource pool) implements RawStore {
        private static final String MIDDLE = "length(content) / 2";

        static Database launch() throws IOException {
            PostgresServer server = PostgresServer.launch();
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(server.jdbcUrl());
            pool.setMinimumIdle(1);
            pool.setMaximumPoolSize(80);
            return new Database(server, pool);
        }

        @Override
        public MeetingPlace open(String cluster) {
            return MeetingPlace.jdbc(pool, cluster);
        }

        @Override
        public void damage(String cluster, Part part, Damage damage) throws SQLException {
            String table = "elastickv_" + part.group();
            String update = "UPDATE " + table + " SET content = ";
            String flipped = part.isRecord()
                    ? "overlay(content PLACING chr(ascii(substr(content, %1$s)) # 1) FROM %1$s)"
                    : "set_byte(content, %1$s, get_byte(content, %1$s) # 1)";
            String change = switch (damage) {
                case DELETE -> "DELETE FROM " + table;
                case TRUNCATE -> update + "substr(content, 1, " + MIDDLE + ")";
                case FLIP -> update + flipped.formatted(MIDDLE);
            };
            String chunk = part.chunk() == Part.WHOLE ? "" : " AND chunk = " + part.chunk();
            try (Connection connection = pool.getConnection();
                    PreparedStatement statement =
                            connection.prepareStatement(change + " WHERE cluster_name = ? AND name = ?" + chunk)) {
                statement.setString(1, cluster);
                statement.setString(2, part.name());
                assertThat(statement.executeUpdate()).as("the rows of %s", part).isPositive();
            }
        }

        @Override
        public void close() throws IOException {
            pool.close();
            server.close();
        }
    }
}
