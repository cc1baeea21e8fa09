package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.s3.S3MeetingPlace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcConnectionPool;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.sql.init.AbstractScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.boot.test.context.ConfigDataApplicationContextInitializer;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.SpringBootTestContextBootstrapper;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Tests the properties for disposable instances, with H2 as the application's database. */
@Timeout(180)
class DisposableIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Bytes KEY = Bytes.utf8("key");

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(Applications.autoConfigurations())
            .withPropertyValues(
                    "elastickv.storage=heap", "elastickv.shards=1", "elastickv.host=127.0.0.1", "elastickv.port=0");

    private final ApplicationContextRunner disposable = application.withPropertyValues("elastickv.disposable=true");

    @TempDir
    Path directory;

    private static KeyValueStore store(ApplicationContext context) {
        await().atMost(PATIENCE).until(context.getBean(NodeProbes.class)::isReady);
        return context.getBean(KeyValueStore.class).withTimeout(PATIENCE);
    }

    private String url() {
        return "jdbc:h2:" + directory.resolve("database");
    }

    /** The pool is lazy, so Spring creates it during the node's start. The pool refuses connections once closed. */
    private ApplicationContextRunner inDatabase() {
        return disposable
                .withPropertyValues("elastickv.meeting-place=jdbc")
                .withBean(JdbcConnectionPool.class, () -> JdbcConnectionPool.create(url(), "sa", ""), bean -> {
                    bean.setLazyInit(true);
                    bean.setDestroyMethodName("dispose");
                });
    }

    @Test
    void theDataOutlivesTheLastInstanceBecauseTheNodeClosesBeforeThePool() throws IOException {
        inDatabase().run(context -> store(context).put(KEY, KEY));

        // Without a regular stop, the next instance would still find the data in the first instance's directory.
        JdbcDataSource database = new JdbcDataSource();
        database.setUrl(url());
        database.setUser("sa");
        assertThat(MeetingPlace.jdbc(database).read("cluster").orElseThrow().text())
                .contains("state=STOPPED", "complete=true", "logged=true");
        inDatabase().run(context -> assertThat(store(context).get(KEY)).isPresent());
    }

    @Test
    @Tag("ci")
    void instancesShareTheirDataIfTheirClusterNamesAreEqual() {
        inDatabase().run(first -> {
            store(first).put(KEY, KEY);
            inDatabase().run(second -> assertThat(store(second).get(KEY)).isPresent());
            inDatabase()
                    .withPropertyValues("elastickv.cluster-name=other")
                    .run(other -> assertThat(store(other).get(KEY)).isEmpty());
        });
    }

    @Test
    @Tag("ci")
    void aBeanAndAPathCanNameTheSameMeetingPlace() {
        disposable
                .withPropertyValues("elastickv.meeting-place=" + directory)
                .run(context -> store(context).put(KEY, KEY));
        disposable
                .withBean(MeetingPlace.class, () -> MeetingPlace.directory(directory))
                .run(context -> assertThat(store(context).get(KEY)).isPresent());
    }

    @Test
    void theApplicationStartsOnlyWhenTheNodeIsInItsCluster() {
        inDatabase()
                .run(context -> assertThat(
                                context.getBean(ElastickvNode.class).cluster().shards())
                        .isNotEmpty());
    }

    @Test
    @Tag("ci")
    @ExtendWith(OutputCaptureExtension.class)
    void twoApplicationsThatShareTheDefaultClusterBothWarn(CapturedOutput log) {
        inDatabase()
                .withPropertyValues("spring.application.name=shop")
                .run(shop -> inDatabase()
                        .withPropertyValues("spring.application.name=billing")
                        .run(billing -> await().atMost(PATIENCE)
                                .untilAsserted(() -> assertThat(log.getAll())
                                        .contains(
                                                "applications shop and billing share",
                                                "applications billing and shop share"))));
    }

    /** Stands for {@code schema.sql}. The tests make the bean lazy, so that Spring does not create it first. */
    private static class Schema extends AbstractScriptDatabaseInitializer {
        Schema() {
            super(new DatabaseInitializationSettings());
        }

        @Override
        protected void runScripts(Scripts scripts) {}
    }

    @Test
    void theDatabaseIsInitializedBeforeTheNodeStarts() {
        List<String> order = new ArrayList<>();
        inDatabase()
                .withBean(
                        Schema.class,
                        () -> {
                            order.add("scripts");
                            return new Schema();
                        },
                        bean -> bean.setLazyInit(true))
                .withBean(ElastickvCustomizer.class, () -> builder -> order.add("node"))
                .run(context -> assertThat(order).containsExactly("scripts", "node"));
    }

    @Test
    void anInitializerMayDependOnTheNode() {
        inDatabase()
                .withBean(Schema.class, Schema::new, bean -> {
                    bean.setLazyInit(true);
                    bean.setDependsOn("elastickvStore");
                })
                .run(context -> assertThat(context.getBean(Schema.class)).isNotNull());
    }

    @Test
    void anOwnUrlGetsTheCredentialsOfTheApplicationAndAPoolThatClosesAfterTheNode() throws SQLException {
        String own = url() + "-own";
        try (Connection admin = DriverManager.getConnection(own, "shop", "secret")) {
            inDatabase()
                    .withPropertyValues(
                            "elastickv.meeting-place-url=" + own,
                            "spring.datasource.username=shop",
                            "spring.datasource.password=secret")
                    .run(context -> store(context).put(KEY, KEY));

            ResultSet row = admin.createStatement()
                    .executeQuery("SELECT content,"
                            + " (SELECT COUNT(*) FROM information_schema.sessions)"
                            + " FROM elastickv_records WHERE name = 'cluster'");
            assertThat(row.next()).isTrue();
            assertThat(row.getString(1)).contains("state=STOPPED");
            assertThat(row.getInt(2)).isOne();
        }
    }

    @Test
    @Tag("ci")
    @ExtendWith(OutputCaptureExtension.class)
    void aStarvedMeetingPlaceNamesThePropertyForAnOwnUrl(CapturedOutput log) {
        JdbcConnectionPool pool = JdbcConnectionPool.create(url(), "sa", "");
        pool.setMaxConnections(1);
        disposable.withBean(MeetingPlace.class, () -> MeetingPlace.jdbc(pool)).run(context -> {
            try (Connection held = pool.getConnection()) {
                await().atMost(PATIENCE).until(() -> log.getAll().contains("set elastickv.meeting-place-url"));
                assertThat(held.isClosed()).isFalse();
            }
        });
        pool.dispose();
    }

    @Test
    void aTestDoesNotUseTheUrlOfProduction() throws IOException {
        Path file = Files.createDirectories(directory.resolve("target/classes")).resolve("application.properties");
        Files.writeString(file, "elastickv.meeting-place-url=jdbc:h2:mem:production");
        inDatabase()
                .withPropertyValues(
                        SpringBootTestContextBootstrapper.class.getName() + "=true",
                        "spring.config.location=" + file.toUri())
                .withInitializer(new ConfigDataApplicationContextInitializer())
                .run(context ->
                        assertThat(context.getBean(ElastickvNode.class).name()).isEqualTo("dev"));
    }

    @Test
    void aTestDoesNotUseTheMeetingPlaceOfProduction() throws IOException {
        Path place = directory.resolve("place");
        Path file = Files.createDirectories(directory.resolve("target/classes")).resolve("application.properties");
        Files.writeString(
                file,
                "elastickv.disposable=true\nelastickv.meeting-place="
                        + place.toString().replace('\\', '/'));
        application
                .withPropertyValues(
                        SpringBootTestContextBootstrapper.class.getName() + "=true",
                        "spring.config.location=" + file.toUri())
                .withInitializer(new ConfigDataApplicationContextInitializer())
                .run(context -> {
                    store(context).put(KEY, KEY);
                    assertThat(context.getBean(ElastickvNode.class).name()).isEqualTo("dev");
                });
        assertThat(place).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            meeting-place=jdbc                             | needs a DataSource bean
            meeting-place=jbdc                             | Use jdbc for the application's DataSource
            meeting-place=jdbc:h2:mem:a;PASSWORD=hunter2   | Use jdbc for the application's DataSource
            meeting-place=s3://user:hunter2@bucket/${UNSET} | not a valid URI
            meeting-place=s3:bucket                        | s3://bucket/prefix
            meeting-place=                                 | meetingPlace
            meeting-place-url=jdbc:h2:a;PASSWORD=hunter2   | applies only to meeting-place=jdbc
            cluster-name=shop                              | applies only to meeting-place=jdbc
            """)
    void aBadMeetingPlaceFailsTheStart(String property, String advice) {
        disposable
                .withPropertyValues("elastickv." + property)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining(advice)
                        .hasMessageNotContaining("hunter2"));
    }

    @ParameterizedTest
    @CsvSource({
        "backup.interval=0s, backups",
        "backup.retained=0, backups",
        "meeting-place-url=postgres://db, must be a JDBC URL",
        "backup.retention=-1s, retention = ",
        "await-cluster=-1s, await-cluster must not be negative",
        "hand-over-timeout=-1s, handOverTimeout",
        "cluster-name=${UNSET}, unresolved placeholder"
    })
    void aBadValueFailsTheStart(String property, String advice) {
        inDatabase()
                .withPropertyValues("elastickv." + property)
                .run(context -> assertThat(context).getFailure().hasMessageContaining(advice));
    }

    @ParameterizedTest
    @CsvSource({
        "accept-loss-automatically=true, acceptLossAutomatically",
        "generate-shared-secret=true, generateSharedSecret",
        "wait-for-meeting-place=when-alone, waitForMeetingPlace is set",
        "wait-for-meeting-place=always, waitForMeetingPlace is set"
    })
    void anOptionThatNeedsAMeetingPlaceFailsTheStartWithoutOne(String property, String setting) {
        application
                .withPropertyValues(
                        "elastickv.name=n1", "elastickv.data-directory=" + directory, "elastickv." + property)
                .run(context -> assertThat(context).getFailure().hasMessageContaining(setting));
    }

    @Test
    void theVariableOfTheSampleManifestGeneratesASecret() {
        SystemEnvironmentPropertySource variables = new SystemEnvironmentPropertySource(
                "pod-systemEnvironment", Map.of("ELASTICKV_GENERATESHAREDSECRET", "true"));
        inDatabase()
                .withInitializer(
                        context -> context.getEnvironment().getPropertySources().addFirst(variables))
                .run(context -> {
                    store(context).put(KEY, KEY);
                    MeetingPlace place = MeetingPlace.jdbc(context.getBean(DataSource.class));
                    assertThat(place.read("cluster").orElseThrow().text()).containsPattern("secret=\\w{16}");
                });
    }

    @Test
    void anAmbiguousMeetingPlaceFailsTheStart() {
        inDatabase()
                .withBean("reports", DataSource.class, JdbcDataSource::new)
                .run(context -> assertThat(context).getFailure().hasMessageContainingAll("reports", "@Primary"));
        inDatabase()
                .withBean(MeetingPlace.class, () -> MeetingPlace.directory(directory))
                .run(context -> assertThat(context).getFailure().hasMessageContaining("remove one of them"));
    }

    @Test
    void aBucketNeedsTheOptionalModule() {
        disposable
                .withClassLoader(new FilteredClassLoader(S3MeetingPlace.class))
                .withPropertyValues("elastickv.meeting-place=s3://bucket/shop")
                .run(context -> assertThat(context).getFailure().hasMessageContaining("io.elastickv:elastickv-s3"));
    }
}
