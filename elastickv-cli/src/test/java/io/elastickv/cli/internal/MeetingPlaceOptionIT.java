package io.elastickv.cli.internal;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import io.elastickv.cli.Main;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.meeting.ChildJvm;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the tool takes the addresses and the secret from each kind of meeting place. */
@Tag("ci")
@Timeout(240)
final class MeetingPlaceOptionIT {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final Bytes VALUE = Bytes.utf8("tea");

    @TempDir
    private Path directory;

    private static String run(int expectedCode, String... arguments) {
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(said, true, UTF_8);
        String[] all =
                Stream.concat(Stream.of("--timeout=60s"), Stream.of(arguments)).toArray(String[]::new);
        assertThat(Client.run("tool", all, out, out)).as(said::toString).isEqualTo(expectedCode);
        return said.toString(UTF_8).strip();
    }

    private static void secured(Elastickv builder) {
        builder.shards(1).requestTimeout(PATIENCE).generateSharedSecret();
    }

    private String inDirectory() {
        return "--meeting-place=" + directory.resolve("meeting");
    }

    @Test
    void aDirectoryLeadsToAClusterBeforeAndAfterItAdoptsASecret() throws IOException {
        String place = inDirectory();
        try (DisposableCluster cluster = new DisposableCluster(directory, builder -> builder.shards(1))) {
            cluster.startReady(1);
            run(ExitCode.OK, place, "put", "key", "tea");
            assertThat(cluster.record()).doesNotContainPattern("secret=\\w");
            cluster.stop(cluster.running());
            assertThat(run(ExitCode.NOT_APPLIED, place, "get", "key")).contains("no running instance");

            cluster.start(MeetingPlaceOptionIT::secured).awaitReady(PATIENCE);
            assertThat(run(ExitCode.OK, "get", "key", place)).isEqualTo("tea");
            assertThat(run(ExitCode.USAGE, "get", "key", place, "--secret=short"))
                    .contains("16 characters");
            assertThat(run(ExitCode.USAGE, "get", "key", place, "--engine=jgroups-raft"))
                    .contains("built-in");
        }
    }

    @Test
    void aDatabaseIsReadByAUserWhoCannotWrite() throws Exception {
        String url = "jdbc:h2:" + directory.resolve("database");
        JdbcDataSource database = new JdbcDataSource();
        database.setURL(url);
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement();
                DisposableCluster cluster = new DisposableCluster(
                        directory, MeetingPlace.jdbc(database, "shop"), MeetingPlaceOptionIT::secured)) {
            cluster.startReady(1).get(0).store().put(KEY, VALUE);
            statement.execute("CREATE USER reader PASSWORD 'word'; GRANT SELECT ON SCHEMA PUBLIC TO reader");
            String place = "--meeting-place=" + url + ";PASSWORD=word";

            assertThat(run(ExitCode.OK, place, "--user=reader", "--cluster-name=shop", "get", "key"))
                    .isEqualTo("tea");
            assertThat(run(ExitCode.NOT_APPLIED, "get", "key", place, "--user=reader"))
                    .contains("--cluster-name");
        }
    }

    @Test
    void aBucketIsAskedOnlyForTheRecord() throws Exception {
        List<String> requests = new CopyOnWriteArrayList<>();
        HttpServer bucket = HttpServer.create(new InetSocketAddress(InetAddress.getAllByName("127.0.0.1")[0], 0), 0);
        bucket.start();
        try (DisposableCluster cluster = new DisposableCluster(directory, MeetingPlaceOptionIT::secured)) {
            cluster.startReady(1).get(0).store().put(KEY, VALUE);
            bucket.createContext("/", exchange -> {
                requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
                byte[] record = cluster.record().getBytes(UTF_8);
                exchange.getResponseHeaders().add("ETag", "\"1\"");
                exchange.sendResponseHeaders(200, record.length);
                exchange.getResponseBody().write(record);
                exchange.close();
            });
            Path output = directory.resolve("output");
            String absent = directory.resolve("absent").toString();
            ProcessBuilder tool = new ProcessBuilder(ChildJvm.command(
                            Main.class.getName(), "--meeting-place=s3://bucket/shop", "--timeout=60s", "get", "key"))
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile());
            tool.environment().clear();
            tool.environment()
                    .putAll(Map.of(
                            "AWS_ENDPOINT_URL_S3",
                                    "http://127.0.0.1:" + bucket.getAddress().getPort(),
                            "AWS_ACCESS_KEY_ID", "test",
                            "AWS_SECRET_ACCESS_KEY", "test",
                            "AWS_REGION", "us-east-1",
                            "AWS_EC2_METADATA_DISABLED", "true",
                            "AWS_CONFIG_FILE", absent,
                            "AWS_SHARED_CREDENTIALS_FILE", absent));
            Process process = tool.start();
            try {
                process.waitFor();
            } finally {
                process.destroyForcibly();
            }
            assertThat(output).content().containsPattern("(?m)^tea$");
            assertThat(requests).containsOnly("GET /bucket/shop/records/cluster");
        } finally {
            bucket.stop(0);
        }
    }

    @Test
    @Tag("extended")
    void aRolloutThatAddsTheSecretStallsWithoutHarmUntilTheOldInstancesStop() {
        try (DisposableCluster cluster = new DisposableCluster(
                directory,
                builder ->
                        builder.shards(1).requestTimeout(PATIENCE).waitForMeetingPlace(MeetingPlaceWait.WHEN_ALONE))) {
            List<ElastickvNode> old = cluster.startReady(2);
            ElastickvNode next = cluster.start(Elastickv::generateSharedSecret);
            // The wait is longer than a roll call, after which the new instance could replace silent members.
            assertThatThrownBy(() -> next.awaitReady(Duration.ofSeconds(25))).isInstanceOf(UnavailableException.class);
            old.get(0).store().put(KEY, VALUE);

            cluster.stop(old);

            next.awaitReady(PATIENCE);
            assertThat(run(ExitCode.OK, "get", "key", inDirectory())).isEqualTo("tea");
        }
    }

    @Test
    @Tag("extended")
    void aLossIsAcceptedAlthoughAllListedMembersAreDead() {
        try (DisposableCluster cluster = new DisposableCluster(directory, MeetingPlaceOptionIT::secured)) {
            cluster.crash(cluster.startReady(1).get(0));
            ElastickvNode next = cluster.start();
            await().atMost(PATIENCE)
                    .until(() -> !cluster.events(next, ClusterEvent.MajorityLost.class)
                            .isEmpty());

            run(ExitCode.OK, "accept-loss", inDirectory());

            next.awaitReady(PATIENCE);
            assertThat(next.statistics().acceptedLosses()).isEqualTo(1);
        }
    }
}
