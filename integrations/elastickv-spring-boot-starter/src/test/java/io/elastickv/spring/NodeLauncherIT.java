package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.MapPolicy;
import io.elastickv.embedded.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.ConfigDataApplicationContextInitializer;
import org.springframework.boot.test.context.SpringBootTestContextBootstrapper;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;

@Timeout(180)
class NodeLauncherIT {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final String IN_A_TEST = SpringBootTestContextBootstrapper.class.getName() + "=true";

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(Applications.autoConfigurations())
            .withPropertyValues("elastickv.storage=heap", "elastickv.shards=1");

    @TempDir
    Path directory;

    private static KeyValueStore store(ApplicationContext context) {
        return context.getBean(KeyValueStore.class).withTimeout(Duration.ofSeconds(60));
    }

    private ApplicationContextRunner configured(String name) {
        return application.withPropertyValues(
                "elastickv.name=" + name, "elastickv.port=0", "elastickv.data-directory=" + directory);
    }

    private static DistributedMap<String, String> map(ApplicationContext context, String name) {
        return context.getBean(ElastickvNode.class)
                .map(name, Codecs.utf8(), Codecs.utf8())
                .withTimeout(Duration.ofSeconds(60));
    }

    private static boolean putExpires(ApplicationContext context, DistributedMap<String, String> map) {
        map.put("k", "v");
        return store(context)
                .metadata(map.storeKey("k"))
                .orElseThrow()
                .expiresAt()
                .isPresent();
    }

    @Test
    void aMapLosesABorrowedPolicyWhenTheMapWithTheExactNameIsOpened() {
        configured("a")
                .withPropertyValues("elastickv.maps.api-keys.time-to-live=1h", "elastickv.await-cluster=60s")
                .run(context -> {
                    var similar = map(context, "api_keys");
                    assertThat(putExpires(context, similar)).isTrue();

                    assertThat(putExpires(context, map(context, "api-keys"))).isTrue();
                    assertThat(putExpires(context, similar)).isFalse();
                    assertThat(putExpires(context, map(context, "apiKeys"))).isFalse();
                });
    }

    @Test
    void twoStoredMapsWithSimilarNamesDoNotShareTheirProperties() {
        configured("a").run(context -> {
            map(context, "api-keys").put("k", "v");
            map(context, "api_keys").put("k", "v");
        });
        configured("a")
                .withPropertyValues(
                        "elastickv.maps.api-keys.time-to-live=1h",
                        "elastickv.maps.api_keys.max-size=5",
                        "elastickv.await-cluster=60s")
                .run(context -> {
                    MapPolicy hour = MapPolicy.none().withTimeToLive(Duration.ofHours(1));
                    var map = map(context, "api-keys");
                    await().atMost(Duration.ofSeconds(60))
                            .until(() -> !map.policy().equals(MapPolicy.none()));
                    assertThat(map.policy()).isEqualTo(hour);
                });
    }

    @Test
    void aStoredMapKeepsItsPropertiesToItselfWithoutBeingOpened() {
        MapPolicy hour = MapPolicy.none().withTimeToLive(Duration.ofHours(1));
        configured("a").run(context -> {
            map(context, "api-keys").put("k", "v");
            map(context, "api_keys").setPolicy(hour);
            map(context, "API-keys").setPolicy(hour.withMaxSize(5));
        });
        configured("a")
                .withPropertyValues("elastickv.maps.api-keys.time-to-live=1h")
                .run(context -> {
                    var similar = map(context, "api_keys");
                    await().atMost(Duration.ofSeconds(60)).until(() -> !putExpires(context, similar));
                    assertThat(putExpires(context, map(context, "apiKeys"))).isFalse();
                    assertThat(map(context, "API-keys").policy()).isEqualTo(hour.withMaxSize(5));
                });
    }

    @Test
    void contextsWithTheSameNodeShareItUntilTheLastOneCloses() {
        configured("a").run(first -> {
            configured("a")
                    .withPropertyValues("elastickv.session.map-name=other")
                    .run(second -> store(second).put(KEY, KEY));
            assertThat(store(first).get(KEY)).isPresent();
            configured("b").run(other -> assertThat(other).getFailure().hasStackTraceContaining("in use"));

            KeyValueStore store = store(first);
            first.close();
            assertThatThrownBy(() -> store.get(KEY)).hasMessageContaining("closed");
        });
    }

    @Test
    void anUnresolvedPlaceholderFailsTheStart() {
        configured("a")
                .withPropertyValues("elastickv.data-directory=" + directory + "/${UNSET}")
                .run(context -> assertThat(context).getFailure().hasMessageContaining("unresolved placeholder"));
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void anUnresolvedPlaceholderInANameThatMayHaveDataCausesAWarning(CapturedOutput output) {
        configured("a")
                .withPropertyValues("elastickv.session.map-name=${UNSET}")
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(output).contains("elastickv.session.map-name contains an unresolved placeholder");
    }

    @Test
    void unconfiguredTestContextsGetSeparateTemporaryNodesEvenOnACloudPlatform() {
        var test = application.withPropertyValues(IN_A_TEST, "spring.main.cloud-platform=kubernetes");
        test.run(first -> test.run(second -> {
            store(first).put(KEY, KEY);
            assertThat(store(second).get(KEY)).isEmpty();
        }));
        assertThat(Path.of(".elastickv")).doesNotExist();
    }

    @Test
    void theDevelopmentNodeIsRefusedWhereItWouldBeAMistake() {
        application
                .withPropertyValues("spring.main.cloud-platform=kubernetes")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContainingAll("KUBERNETES", "elastickv.seeds", "elastickv.development=true"));
        application
                .withPropertyValues("elastickv.development=false")
                .run(context ->
                        assertThat(context).getFailure().hasMessageContaining("elastickv.development is false"));
        application
                .withPropertyValues("elastickv.seeds=127.0.0.1:1")
                .run(context -> assertThat(context).getFailure().hasMessageContaining("name = null"));
    }

    @Test
    void aNodeThatOnlyACustomizerConfiguresIsNotTheDevelopmentNode() {
        customized("own", 0)
                .run(context ->
                        assertThat(context.getBean(ElastickvNode.class).name()).isEqualTo("own"));
        assertThat(directory).isNotEmptyDirectory();
    }

    @Test
    void aTestUsesOnlyADirectoryThatTheTestItselfHasConfigured() throws IOException {
        Path data = directory.resolve("data");
        testWithFileIn("target/classes", data, "elastickv.seeds=127.0.0.1:1,127.0.0.1:2\nelastickv.port=1")
                .run(context -> store(context).put(KEY, KEY));
        assertThat(data).doesNotExist();

        testWithFileIn("target/test-classes", data, "elastickv.port=0")
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(data).isNotEmptyDirectory();
    }

    @Test
    void aTestThatNamesItsOwnClusterKeepsAllProperties() throws IOException {
        Path data = directory.resolve("data");
        int port = FreePorts.choose();
        testWithFileIn("target/classes", data, "elastickv.port=" + port)
                .withPropertyValues("elastickv.seeds=127.0.0.1:" + port)
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(data).isNotEmptyDirectory();
    }

    @Test
    void aTestOwnsAnInheritedValueOnlyIfItDefinesThePlaceholder() throws IOException {
        Path own = directory.resolve("own");
        testWithFileIn("target/classes", own, "elastickv.port=0\nelastickv.data-directory=${DATA_DIR:data}")
                .withPropertyValues("DATA_DIR=" + own)
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(own).isNotEmptyDirectory();

        testWithFileIn("target/classes", directory, "app=shop\nelastickv.data-directory=${user.home}/${app}/${x:y}")
                .withPropertyValues("elastickv.enabled=false")
                .run(context -> assertThat(TestDetection.inheritsNode(context.getEnvironment()))
                        .isTrue());
    }

    @Test
    void seedsFromACustomizerKeepTheInheritedPort() throws IOException {
        Path data = directory.resolve("data");
        int port = FreePorts.choose();
        testWithFileIn("target/classes", data, "elastickv.port=" + port)
                .withBean(ElastickvCustomizer.class, () -> builder -> builder.seeds("127.0.0.1:" + port))
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(data).doesNotExist();
    }

    @Test
    void aContextNeverGetsADifferentNodeThanItsCustomizerDescribes() throws IOException {
        try (var occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            customized("a", 0).run(first -> {
                customized("b", occupied.getLocalPort())
                        .run(context -> assertThat(context).hasFailed());
                customized("c", 0)
                        .run(second -> customized("a", 0)
                                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("in use")));
            });
        }
    }

    private ApplicationContextRunner customized(String name, int port) {
        return application.withBean(
                ElastickvCustomizer.class,
                () -> builder -> builder.name(name).port(port).dataDirectory(directory.resolve(name)));
    }

    private ApplicationContextRunner testWithFileIn(String folder, Path data, String more) throws IOException {
        Path file = Files.createDirectories(directory.resolve(folder)).resolve("application.properties");
        String path = data.toString().replace('\\', '/');
        Files.writeString(file, "elastickv.name=n1\nelastickv.data-directory=" + path + "\n" + more);
        return application
                .withPropertyValues(IN_A_TEST, "spring.config.location=" + file.toUri())
                .withInitializer(new ConfigDataApplicationContextInitializer());
    }
}
