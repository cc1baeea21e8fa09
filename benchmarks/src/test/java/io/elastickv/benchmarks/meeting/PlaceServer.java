package io.elastickv.benchmarks.meeting;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.meeting.DatabaseServer;
import io.elastickv.embedded.meeting.MariaDbServer;
import io.elastickv.embedded.meeting.PostgresServer;
import io.elastickv.embedded.meeting.SeaweedServer;
import io.elastickv.embedded.meeting.ServerProcess;
import io.elastickv.s3.S3MeetingPlace;
import java.io.IOException;
import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * A real server for meeting places.
 *
 * @param url the JDBC URL or the S3 endpoint
 */
record PlaceServer(ServerProcess process, String url) implements AutoCloseable {
    static final String BUCKET = "elastickv";

    /** Starts the kind of server that the property {@code meeting.place} names. */
    static PlaceServer launch() throws IOException {
        return switch (System.getProperty("meeting.place", "postgresql")) {
            case "postgresql" -> of(PostgresServer.launch());
            case "mariadb" -> of(MariaDbServer.launch());
            case "s3" -> launchS3();
            default -> throw new IllegalArgumentException("meeting.place must be postgresql, mariadb or s3");
        };
    }

    private static PlaceServer of(DatabaseServer database) {
        return new PlaceServer(database, database.jdbcUrl());
    }

    static PlaceServer launchS3() throws IOException {
        SeaweedServer server = SeaweedServer.launch();
        try (S3Client client = client(server.endpoint().toString(), List.of())) {
            client.createBucket(request -> request.bucket(BUCKET));
            // The first write makes the server add volumes, and the second write waits for them.
            for (String key : List.of("first", "second")) {
                client.putObject(request -> request.bucket(BUCKET).key(key), RequestBody.fromString(key));
            }
        } catch (RuntimeException e) {
            server.close();
            throw e;
        }
        return new PlaceServer(server, server.endpoint().toString());
    }

    /** Opens the meeting place of a cluster. The pool or the client lasts as long as the JVM. */
    static MeetingPlace open(String url, String cluster, ExecutionInterceptor... s3Observers) {
        if (!url.startsWith("jdbc:")) {
            return S3MeetingPlace.of(client(url, List.of(s3Observers)), BUCKET, cluster);
        }
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(4);
        return MeetingPlace.jdbc(pool, cluster);
    }

    /** Returns a client that uses neither the machine's credentials nor its configuration. */
    static S3Client client(String endpoint, List<ExecutionInterceptor> observers) {
        System.setProperty("aws.disableEc2Metadata", "true");
        return S3Client.builder()
                .overrideConfiguration(settings -> settings.executionInterceptors(observers)
                        .defaultProfileFile(ProfileFile.aggregator().build()))
                .credentialsProvider(StaticCredentialsProvider.create(
                        AwsBasicCredentials.create(SeaweedServer.ACCESS_KEY, SeaweedServer.SECRET_KEY)))
                .region(Region.of(SeaweedServer.REGION))
                .endpointOverride(URI.create(endpoint))
                .forcePathStyle(true)
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .build();
    }

    /** Returns the number of bytes that the database has written to its own write-ahead log. */
    long loggedBytes() {
        String query = process instanceof PostgresServer
                ? "SELECT 'position', pg_current_wal_lsn() - '0/0'"
                : "SHOW GLOBAL STATUS LIKE 'Innodb_lsn_current'";
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            assertThat(row.next()).isTrue();
            return row.getLong(2);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() throws IOException {
        process.close();
    }
}
