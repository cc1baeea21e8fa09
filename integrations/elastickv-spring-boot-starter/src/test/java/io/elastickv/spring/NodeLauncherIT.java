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
import io.elastickv.api.ScanCursor;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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
    private static final MapPolicy HOUR = MapPolicy.none().withTimeToLive(Duration.ofHours(1));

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
                    var map = map(context, "api-keys");
                    await().atMost(Duration.ofSeconds(60))
                            .until(() -> !map.policy().equals(MapPolicy.none()));
                    assertThat(map.policy()).isEqualTo(HOUR);
                });
    }

    /** The node applies the policies from its settings at once, but stores them in the background. */
    private static boolean hasStoredPolicy(ApplicationContext context, String map) {
        NodeInternals internals = NodeInternals.of(context.getBean(ElastickvNode.class));
        return internals.scan(HiddenKeys.SETTING, ScanCursor.START, 100).join().keys().stream()
                .flatMap(key -> internals.directStore().get(key).join().stream())
                .anyMatch(table -> new String(table.value().toByteArray(), StandardCharsets.ISO_8859_1).contains(map));
    }

    @Test
    void aStoredMapKeepsItsPropertiesToItselfWithoutBeingOpened() {
        var application = configured("a").withPropertyValues("elastickv.await-cluster=60s");
        var withProperty = application.withPropertyValues("elastickv.maps.api-keys.time-to-live=1h");
        withProperty.run(context -> {
            assertThat(putExpires(context, map(context, "api_keys"))).isTrue();
            await().atMost(Duration.ofSeconds(60)).until(() -> hasStoredPolicy(context, "api_keys"));
        });
        application.run(context -> {
            assertThat(map(context, "api_keys").policy()).isEqualTo(HOUR);
            map(context, "api-keys").put("k", "v");
            map(context, "API-keys").setPolicy(HOUR);
        });
        withProperty.run(context -> {
            var similar = map(context, "api_keys");
            await().atMost(Duration.ofSeconds(60)).until(() -> !putExpires(context, similar));
            assertThat(putExpires(context, map(context, "apiKeys"))).isFalse();
            assertThat(map(context, "API-keys").policy()).isEqualTo(HOUR);
        });
    }

    @Test
    void aMapKeepsAPolicyThatTheApplicationHasSetAlthoughItEqualsTheBorrowedOne() {
        ElastickvCustomizer policies = builder -> builder.mapPolicy("apiKeys", HOUR)
                .mapPolicies(name -> Optional.of(HOUR).filter(any -> name.equals("API_KEYS")));
        configured("a")
                .withPropertyValues("elastickv.maps.api-keys.time-to-live=1h", "elastickv.await-cluster=60s")
                .withBean(ElastickvCustomizer.class, () -> policies)
                .run(context -> {
                    List<String> own = List.of("api_keys", "apiKeys", "API_KEYS");
                    own.forEach(name -> map(context, name).put("k", "v"));
                    map(context, "api_keys").setPolicy(HOUR);
                    var borrowing = map(context, "Api-Keys");

                    map(context, "api-keys");
                    await().atMost(Duration.ofSeconds(60)).until(() -> !putExpires(context, borrowing));
                    own.forEach(name ->
                            assertThat(map(context, name).policy()).as(name).isEqualTo(HOUR));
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
