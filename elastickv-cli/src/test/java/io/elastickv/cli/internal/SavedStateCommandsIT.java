package io.elastickv.cli.internal;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ImportMode;
import io.elastickv.cli.Main;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.SavedStates;
import io.elastickv.embedded.meeting.ChildJvm;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Properties;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
@Timeout(240)
final class SavedStateCommandsIT {
    private static final Bytes KEY = Bytes.utf8("key");

    @TempDir
    private Path directory;

    private static String run(int expectedCode, Object... arguments) {
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(said, true, UTF_8);
        int code = Client.run("tool", Stream.of(arguments).map(String::valueOf).toArray(String[]::new), out, out);
        assertThat(code).as(said::toString).isEqualTo(expectedCode);
        return said.toString(UTF_8);
    }

    @Test
    void theStateOfARunningClusterIsListedExportedAndImported() {
        Path place = directory.resolve("meeting");
        Path file = directory.resolve("file");
        try (DisposableCluster cluster = new DisposableCluster(
                directory,
                builder -> builder.shards(2).requestTimeout(PATIENCE).waitForMeetingPlace(MeetingPlaceWait.ALWAYS))) {
            ElastickvNode node = cluster.startReady(1).get(0);
            node.store().put(KEY, KEY);
            node.queue("jobs", Codecs.utf8()).enqueue("job");
            node.coordination().putEphemeral(Bytes.utf8("ephemeral"), KEY);
            assertThat(node.statistics().shippingLag()).isPresent();

            assertThat(run(ExitCode.OK, "saved", place)).containsPattern("Z +log +~.*B +yes");
            run(ExitCode.OK, "export-saved", place, file);
            assertThat(run(ExitCode.USAGE, "export-saved", place, file)).contains("exists already");
            assertThat(run(ExitCode.NOT_APPLIED, "export-saved", place, directory.resolve("missing/file")))
                    .contains("not a writable directory");

            assertThat(node.backups().verify(file))
                    .usingRecursiveComparison()
                    .comparingOnlyFields("clusterId", "shards", "entries")
                    .isEqualTo(node.backups().exportTo(directory.resolve("ordinary"), PATIENCE));
            node.store().delete(KEY);
            node.backups().importFrom(file, ImportMode.OVER_EXISTING, PATIENCE);
            assertThat(node.store().get(KEY)).isPresent();
            cluster.stop(cluster.running());
        }
    }

    @Test
    void aTimeBeforeADeletionIsExportedAndDamageIsNamed() throws Exception {
        Path place = directory.resolve("meeting");
        OffsetDateTime beforeDeletion;
        try (DisposableCluster cluster =
                new DisposableCluster(directory, builder -> builder.shards(1).requestTimeout(PATIENCE))) {
            ElastickvNode node = cluster.startReady(1).get(0);
            node.store().put(KEY, KEY);
            DisposableCluster.awaitShipped(node);
            beforeDeletion = OffsetDateTime.now(ZoneOffset.ofHours(2));
            DisposableCluster.awaitShipped(node);
            node.store().delete(KEY);
            cluster.stop(cluster.running());
        }
        ByteArrayOutputStream table = new ByteArrayOutputStream();
        ByteArrayOutputStream notices = new ByteArrayOutputStream();
        Client.run("tool", new String[] {"saved", place.toString()}, new PrintStream(table), new PrintStream(notices));
        assertThat(table.toString(UTF_8).lines().skip(1)).isNotEmpty().allMatch(line -> line.matches("\\S+Z +log .*"));
        JsonNode period = new ObjectMapper()
                .readTree(run(ExitCode.OK, "saved", place, "--json"))
                .at("/periods/0");
        assertThat(notices.toString(UTF_8))
                .contains("any time from " + period.get("from").asText());
        assertThat(run(ExitCode.OK, "export-saved", place, directory.resolve("file"), "--at", beforeDeletion))
                .contains("exported 1 entries");
        run(ExitCode.USAGE, "export-saved", place, directory.resolve("other"), "--at", beforeDeletion.minusDays(1));

        assertThat(run(ExitCode.OK, "verify-saved", place)).startsWith("intact");
        List<String> streams = MeetingPlace.directory(place).streams();
        Files.delete(place.resolve("streams").resolve(streams.get(0)));
        Files.writeString(place.resolve("streams").resolve(streams.get(1)), "overwritten");
        assertThat(run(ExitCode.DAMAGED, "verify-saved", place)).contains(streams.subList(0, 2));
        assertThat(new ObjectMapper()
                        .readTree(run(ExitCode.DAMAGED, "verify-saved", place, "--json"))
                        .get("problems"))
                .hasSize(2);
    }

    @Test
    void aDatabaseIsReadWithADriverFromAJarAndAUserWhoCanOnlyRead() throws Exception {
        String url = "jdbc:h2:" + directory.resolve("database");
        JdbcDataSource database = new JdbcDataSource();
        database.setURL(url);
        MeetingPlace place = MeetingPlace.jdbc(database, "shop");
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement();
                DisposableCluster cluster = new DisposableCluster(
                        directory,
                        builder -> builder.shards(1).requestTimeout(PATIENCE).meetingPlace(place))) {
            assertThat(run(ExitCode.NOT_APPLIED, "saved", url)).containsIgnoringCase("elastickv_records");
            cluster.startReady(1).get(0).store().put(KEY, KEY);
            assertThat(await().atMost(PATIENCE).until(SavedStates.in(place)::list, states -> !states.isEmpty()))
                    .noneMatch(SavedStates.State::complete);
            cluster.stop(cluster.running());
            statement.execute("CREATE USER reader PASSWORD 'secret'; GRANT SELECT ON SCHEMA PUBLIC TO reader");
        }
        assertThat(run(ExitCode.OK, "saved", url)).contains("no saved states");
        assertThat(run(ExitCode.DAMAGED, "verify-saved", url)).contains("no saved state");
        run(ExitCode.OK, "verify-saved", url, "--cluster-name=shop");
        JsonNode state = new ObjectMapper()
                .readTree(run(ExitCode.OK, "saved", url, "--cluster-name=shop", "--json"))
                .at("/states/0");
        assertThat(state.get("complete").asBoolean()).isTrue();

        Path driver = Path.of(JdbcDataSource.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        String withoutDriver = System.getProperty("java.class.path")
                .replace(driver.getFileName().toString(), "absent.jar");
        Path output = directory.resolve("output");
        ProcessBuilder tool = new ProcessBuilder(ChildJvm.command(
                        "-cp",
                        withoutDriver,
                        Main.class.getName(),
                        "export-saved",
                        url,
                        directory.resolve("file").toString(),
                        "--cluster-name=shop",
                        "--user=reader",
                        "--driver=" + driver,
                        "--at=" + state.get("takenAt").asText()))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        tool.environment().put("ELASTICKV_JDBC_PASSWORD", "secret");
        Process process = tool.start();
        try {
            process.waitFor();
        } finally {
            process.destroyForcibly();
        }
        assertThat(output).content().contains("exported 1 entries of 1 shards");
    }

    @Test
    void aWrongLocationIsExplainedWithoutCreatingOrRevealingAnything() {
        assertThat(run(ExitCode.USAGE, "saved", directory)).contains("not a meeting place");
        assertThat(run(ExitCode.USAGE, "saved", directory, "--user=ann")).contains("only to a JDBC URL");
        assertThat(run(ExitCode.USAGE, "saved", "jdbc:unknown:db?password=secret"))
                .contains("--driver")
                .doesNotContain("secret");
        assertThat(run(ExitCode.USAGE, "saved", "s3://ann:secret@not a bucket")).doesNotContain("secret");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void aUrlThatTheDriverLogsIsHidden() throws IOException {
        Path jar = directory.resolve("driver.jar");
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
            zip.putNextEntry(new ZipEntry("META-INF/services/java.sql.Driver"));
            zip.write(LoggingDriver.class.getName().getBytes(UTF_8));
        }
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        StreamHandler handler = new StreamHandler(log, new SimpleFormatter());
        Logger.getLogger("").addHandler(handler);
        try {
            run(ExitCode.USAGE, "saved", "jdbc:unknown:db?password=secret", "--driver", jar);
        } finally {
            Logger.getLogger("").removeHandler(handler);
            handler.close();
        }
        assertThat(log.toString(UTF_8)).contains("malformed URL: PLACE").doesNotContain("secret");
    }

    /** Reports a malformed URL as PostgreSQL's driver does. */
    public static final class LoggingDriver extends org.h2.Driver {
        @Override
        public Connection connect(String url, Properties login) {
            Logger.getLogger("driver").log(Level.WARNING, "malformed URL: {0}", url);
            return null;
        }
    }
}
