package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.FreePorts;
import io.elastickv.shedlock.ElastickvLockProvider;
import io.elastickv.spring.session.ElastickvSessionRepository;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

@Timeout(120)
class StarterIT {

    private static final Bytes KEY = Bytes.utf8("key");
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @EnableAutoConfiguration
    static class Application {
        @Bean
        ElastickvCustomizer zone() {
            return builder -> builder.zone("rack-1");
        }
    }

    @TempDir
    Path directory;

    private ConfigurableApplicationContext start(String name, int port, String... properties) {
        return new SpringApplicationBuilder(Application.class)
                .properties(
                        "spring.main.banner-mode=off",
                        "elastickv.storage=heap",
                        "elastickv.request-timeout=60s",
                        "elastickv.name=" + name,
                        "elastickv.machine=under-" + name,
                        "elastickv.port=" + port,
                        "elastickv.data-directory=" + directory.resolve(name))
                .properties(properties)
                .run();
    }

    private static String health(ConfigurableApplicationContext context) {
        return context.getBean(HealthIndicator.class).health().getStatus().getCode();
    }

    @Test
    void anInstanceIsReadyOnceItsClusterServesBesideAnotherJGroups() {
        assertThat(org.jgroups.Version.printVersion()).startsWith("5.4.");
        int a = FreePorts.choose();
        int b = FreePorts.choose();
        String seeds = "elastickv.seeds=127.0.0.1:" + a + ", 127.0.0.1:" + b;
        try (var first = start("a", a, seeds)) {
            ApplicationAvailability availability = first.getBean(ApplicationAvailability.class);
            assertThat(availability.getLivenessState()).isEqualTo(LivenessState.CORRECT);
            assertThat(availability.getReadinessState()).isEqualTo(ReadinessState.REFUSING_TRAFFIC);
            assertThat(health(first)).isEqualTo("OUT_OF_SERVICE");
            try (var second = start("b", b, seeds, "elastickv.attributes.http.port=80")) {
                await().atMost(PATIENCE)
                        .until(() -> availability.getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC);
                first.getBean(KeyValueStore.class).put(KEY, KEY);
                assertThat(second.getBean(AsyncKeyValueStore.class).get(KEY).join())
                        .isPresent();
                await().atMost(PATIENCE).until(() -> health(first).equals("UP"));
                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(first.getBean(ElastickvEndpoint.class)
                                        .cluster()
                                        .nodes())
                                .extracting(NodeInfo::zone)
                                .containsExactly("rack-1", "rack-1"));
                assertThat(first.getBean(ElastickvNode.class).cluster().status().machines())
                        .containsEntry("a", "under-a");
                assertThat(second.getBean(ElastickvNode.class).members().local().attributes())
                        .containsEntry("http.port", "80");
            }
            await().atMost(PATIENCE).until(() -> health(first).equals("DOWN"));
            assertThat(availability.getReadinessState()).isEqualTo(ReadinessState.ACCEPTING_TRAFFIC);
        }
    }

    @Test
    void aContextThatIsRestartedInItsJvmHasItsData() {
        int port = FreePorts.choose();
        try (var context = start("a", port)) {
            context.getBean(KeyValueStore.class).put(KEY, KEY);
        }
        try (var context = start("a", port)) {
            assertThat(context.getBean(KeyValueStore.class).get(KEY)).isPresent();
        }
    }

    @Test
    void propertiesSetThePolicyOfAMap() {
        try (var context = start(
                "a",
                FreePorts.choose(),
                "elastickv.default-map-policy.max-size=7",
                "elastickv.maps.userCarts.time-to-live=1h",
                "elastickv.maps.userCarts.time-to-idle=5m",
                "elastickv.maps.reset-codes.TIME_TO_LIVE=1h",
                "elastickv.maps[a.b].max-size=10")) {
            ElastickvNode node = context.getBean(ElastickvNode.class);
            node.map("other", Codecs.utf8(), Codecs.utf8()).put("k", "v");
            new ElastickvLockProvider(node, "jobs");
            new ElastickvSessionRepository(node, "logins");
            assertThat(List.of("other", "jobs", "logins", "logins.id-changes"))
                    .map(name -> node.map(name, Codecs.utf8(), Codecs.utf8())
                            .policy()
                            .maxSize()
                            .orElse(0))
                    .containsExactly(7L, 0L, 0L, 0L);
            var codes = node.map("resetCodes", Codecs.utf8(), Codecs.utf8());
            codes.put("k", "v");
            assertThat(codes.getVersioned("k").orElseThrow().expiresAt()).isPresent();
            codes.setPolicy(MapPolicy.none());
            assertThat(node.map("resetCodes", Codecs.utf8(), Codecs.utf8()).policy())
                    .isEqualTo(MapPolicy.none());
            assertThat(node.map("userCarts", Codecs.utf8(), Codecs.utf8()).policy())
                    .isEqualTo(
                            MapPolicy.none().withTimeToLive(Duration.ofHours(1)).withTimeToIdle(Duration.ofMinutes(5)));
            assertThat(node.map("a.b", Codecs.utf8(), Codecs.utf8()).policy())
                    .isEqualTo(MapPolicy.none().withMaxSize(10));
        }
    }

    @Test
    void aNodeThatHasFailedIsNotLive() throws IOException {
        try (var context = start("a", FreePorts.choose())) {
            Files.delete(directory.resolve("a/lock"));
            ApplicationAvailability availability = context.getBean(ApplicationAvailability.class);
            await().atMost(PATIENCE).until(() -> availability.getLivenessState() == LivenessState.BROKEN);
            assertThat(availability.getReadinessState()).isEqualTo(ReadinessState.REFUSING_TRAFFIC);
        }
    }

    @Test
    void wrongPropertiesAreNamed() {
        int port = FreePorts.choose();
        assertThatThrownBy(() -> start("a", port, "elastickv.seed=127.0.0.1:1"))
                .hasStackTraceContaining("elastickv.seed");
        assertThatThrownBy(() -> start("a", port, "elastickv.shards=0"))
                .hasMessageContaining("elastickv.*: shards = 0");
        assertThatThrownBy(() -> start("a", port, "elastickv.watch-history-max-age=5ms"))
                .hasMessageContaining("watchHistoryMaxAge = PT0.005S");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void anUnresolvedPlaceholderInTheSecretFailsTheStart() {
        assertThatThrownBy(() -> start("a", FreePorts.choose(), "elastickv.shared-secret=${UNDEFINED_CLUSTER_SECRET}")
                        .close())
                .hasMessageContainingAll("sharedSecret", "unresolved placeholder");
        assertThat(directory).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ELASTICKV_SHAREDSECRET", "ELASTICKV_SHARED_SECRET"})
    void bothSpellingsOfTheSecretVariableAreRead(String variable) {
        assertThatThrownBy(
                        () -> startWith(Map.of(variable, "$(CLUSTER_SECRET)"), "elastickv.port=" + FreePorts.choose())
                                .close())
                .hasMessageContaining("unresolved placeholder");
    }

    @ParameterizedTest
    @ValueSource(strings = {"%d", "${ELASTICKV_PORT:%d}"})
    void kubernetesServiceLinksAreNotTakenForProperties(String portProperty) {
        int port = FreePorts.choose();
        try (var context = startWith(
                serviceLinks(),
                "elastickv.port=" + portProperty.formatted(port),
                "elastickv.seeds[0]=${ELASTICKV_SERVICE_HOST}:" + port)) {
            ElastickvProperties properties = context.getBean(ElastickvProperties.class);
            assertThat(properties.port()).isEqualTo(port);
            assertThat(properties.bindPort()).isNull();
            assertThat(properties.seeds()).containsExactly("127.0.0.1:" + port);
            context.getBean(KeyValueStore.class).withTimeout(PATIENCE).put(KEY, KEY);
            assertThat(context.getEnvironment().getProperty("ELASTICKV_PORT")).startsWith("tcp://");
        }
    }

    @Test
    void serviceLinksHideNeitherRealVariablesNorMistakes() {
        int port = FreePorts.choose();
        Map<String, Object> variables = serviceLinks();
        variables.put("ELASTICKV_PORT", Integer.toString(port));
        try (var context = startWith(variables, "elastickv.port=1")) {
            assertThat(context.getBean(ElastickvProperties.class).port()).isEqualTo(port);
        }
        assertThatThrownBy(() -> startWith(serviceLinks(), "elastickv.port=many"))
                .hasStackTraceContaining("\"many\"");
        assertThatThrownBy(() -> startWith(serviceLinks(), "elastickv.port=" + port, "elastickv.seed=127.0.0.1:1"))
                .hasStackTraceContaining("[elastickv.seed] were left unbound");
    }

    /**
     * Returns the variables for Services named elastickv, elastickv-redis, and elastickv-PROPERTY for each property.
     */
    private static Map<String, Object> serviceLinks() {
        List<String> suffixes = new ArrayList<>(List.of("", "_REDIS", "_BIND", "_SEEDS_0", "_TLS_CERTIFICATE"));
        for (RecordComponent property : ElastickvProperties.class.getRecordComponents()) {
            suffixes.add("_" + property.getName().toUpperCase(Locale.ROOT));
            suffixes.add("_" + property.getName().replaceAll("([A-Z])", "_$1").toUpperCase(Locale.ROOT));
        }
        Map<String, Object> links = new HashMap<>();
        for (String suffix : suffixes) {
            String service = "ELASTICKV" + suffix;
            links.put(service + "_SERVICE_HOST", "127.0.0.1");
            links.put(service + "_SERVICE_PORT", "7801");
            links.put(service + "_SERVICE_PORT_CLUSTER", "7801");
            links.put(service + "_PORT", "tcp://127.0.0.1:7801");
            links.put(service + "_PORT_7801_TCP", "tcp://127.0.0.1:7801");
            links.put(service + "_PORT_7801_TCP_PROTO", "tcp");
            links.put(service + "_PORT_7801_TCP_PORT", "7801");
            links.put(service + "_PORT_7801_TCP_ADDR", "127.0.0.1");
        }
        return links;
    }

    private ConfigurableApplicationContext startWith(Map<String, Object> variables, String... properties) {
        StandardEnvironment environment = new StandardEnvironment();
        String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
        environment.getPropertySources().replace(name, new SystemEnvironmentPropertySource(name, variables));
        return new SpringApplicationBuilder(Application.class)
                .environment(environment)
                .properties(
                        "spring.main.banner-mode=off",
                        "elastickv.storage=heap",
                        "elastickv.request-timeout=60s",
                        "elastickv.shards=1",
                        "elastickv.name=a",
                        "elastickv.data-directory=" + directory.resolve("a"))
                .properties(properties)
                .run();
    }

    @Test
    void instancesFindEachOtherAndOneMayStopWhenTheOthersHaveAll() {
        List<Integer> ports = FreePorts.choose(3);
        String[] common = {
            "elastickv.host=127.0.0.1",
            "elastickv.dns=localhost:" + ports.get(0),
            "elastickv.founder=a",
            "elastickv.shards=1",
            "elastickv.shared-secret=0123456789abcdef"
        };
        try (var first = start("a", ports.get(0), common)) {
            first.getBean(KeyValueStore.class).withTimeout(PATIENCE).put(KEY, KEY);
            assertThat(first.getBean(NodeProbes.class).awaitDispensable(Duration.ofMillis(100)))
                    .isNotEmpty();
            try (var second = start("b", ports.get(1), common);
                    var third = start("c", ports.get(2), common)) {
                assertThat(first.getBean(ElastickvEndpoint.class)
                                .probe("may-stop")
                                .getStatus())
                        .isEqualTo(200);
                first.close();
                assertThat(second.getBean(KeyValueStore.class).get(KEY)).isPresent();
                assertThat(third.getBean(KeyValueStore.class).get(KEY)).isPresent();
            }
        }
    }

    @Test
    void itCanBeTurnedOff() {
        try (var context = start("a", FreePorts.choose(), "elastickv.enabled=false")) {
            assertThat(context.getBeansOfType(ElastickvNode.class)).isEmpty();
        }
    }

    @Test
    void editorsAreToldOfTheProperties() {
        assertThat(Path.of("target/classes/META-INF/spring-configuration-metadata.json"))
                .content()
                .contains("elastickv.data-directory", "Where the node keeps its data")
                .contains("elastickv.jcache.evictable")
                .contains("elastickv.wait-for-meeting-place", "io.elastickv.embedded.MeetingPlaceWait");
    }
}
