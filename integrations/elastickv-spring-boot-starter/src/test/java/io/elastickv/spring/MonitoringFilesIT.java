package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.micrometer.ElastickvMetrics;
import io.elastickv.spring.session.ElastickvSessionRepository;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ApplicationContext;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;

/** Compares the Grafana dashboard and the alert rules with a Prometheus scrape of a running application. */
class MonitoringFilesIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Path FILES = Path.of("../../monitoring");

    /** The labels that Prometheus adds to the scraped series. */
    private static final Set<String> TARGET_LABELS = Set.of("job", "instance");

    /**
     * Matches a metric in a Prometheus query, together with any label matchers. A metric is recognized as a name that
     * contains an underscore and is not a function or a variable.
     */
    private static final Pattern SELECTOR = Pattern.compile("\\b([a-z]+_[a-z_]+)\\b(?! ?\\()(\\{[^}]*})?");

    private static final Pattern MATCHER = Pattern.compile("(\\w+)(=~|!=|=)\"([^\"]*)\"");

    /**
     * Matches the label names that are used in groupings, legends, annotations and the queries of dashboard variables.
     */
    private static final Pattern LABELS =
            Pattern.compile("(?:\\b(?:by|on) \\(|\\{\\{(?=\\w)|\\$labels\\.|label_values\\([^,]*, )([\\w, ]+)");

    private static List<String> scrape;

    @EnableCaching
    static class Shop {}

    @BeforeAll
    static void scrapeAnApplication() {
        PrometheusMeterRegistry meters = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        meters.throwExceptionOnRegistrationFailure();
        ObservationRegistry observations = ObservationRegistry.create();
        observations.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
        try (LocalCluster cluster =
                LocalCluster.builder().shards(1).requestTimeout(PATIENCE).startAndAwaitReady()) {
            new ElastickvMetrics(cluster.node(1)).bindTo(meters);
            new ElastickvMetrics(cluster.node(2)).bindTo(meters);
            Applications.on(cluster.node(0), new WebApplicationContextRunner())
                    .withUserConfiguration(Shop.class)
                    .withBean(MeterRegistry.class, () -> meters, bean -> bean.setDestroyMethodName(""))
                    .withBean(ObservationRegistry.class, () -> observations)
                    .withPropertyValues(
                            "elastickv.observe-calls=true",
                            "elastickv.cache.near.enabled=true",
                            "elastickv.session.map-name=sessions")
                    .run(context -> {
                        context.getBeansOfType(MeterBinder.class).values().forEach(binder -> binder.bindTo(meters));
                        useServices(context, meters);
                        scrape = await().atMost(PATIENCE)
                                .until(meters::scrape, text -> text.contains("elastickv_replica_lag{"))
                                .lines()
                                .toList();
                    });
        }
    }

    private static void useServices(ApplicationContext context, MeterRegistry meters) {
        ElastickvNode node = context.getBean(ElastickvNode.class);
        node.store().put(Bytes.utf8("key"), Bytes.utf8("value"));
        var prices = node.map("prices", Codecs.utf8(), Codecs.int64());
        prices.put("tea", 3L);
        try (var near = prices.cached(10)) {
            ElastickvMetrics.forNearCache(near, "prices").bindTo(meters);
        }
        Cache cache = context.getBean(CacheManager.class).getCache("products");
        cache.get("tea", () -> "green");
        cache.get("tea");
        useSession(context.getBean(ElastickvSessionRepository.class));
    }

    private static <S extends Session> void useSession(SessionRepository<S> sessions) {
        S session = sessions.createSession();
        sessions.save(session);
        sessions.findById(session.getId());
    }

    @Test
    void trafficOnMapsCachesAndSessionsProducesSeries() {
        List<String> calls = seriesOf("elastickv_map_calls_seconds_count");
        assertThat(calls).anyMatch(series -> series.contains("map=\"prices\""));
        assertThat(calls).anyMatch(series -> series.contains("products\""));
        assertThat(calls).anyMatch(series -> series.contains("map=\"sessions\""));
    }

    @Test
    void theDashboardNamesOnlyMetricsAndLabelsThatExist() throws IOException {
        String dashboard =
                Files.readString(FILES.resolve("grafana-dashboard.json")).replace("\\\"", "\"");
        List<String> queries = parts(dashboard, "\"refId\"|(?=label_values)");
        assertThat(queries)
                .hasSizeGreaterThan(30)
                .allSatisfy(query -> assertThat(problemsOf(query)).isEmpty());
    }

    @Test
    void theAlertRulesNameOnlyMetricsAndLabelsThatExist() throws IOException {
        List<String> rules = parts(Files.readString(FILES.resolve("prometheus-alerts.yml")), "- alert:");
        assertThat(rules)
                .hasSizeGreaterThan(10)
                .allSatisfy(rule -> assertThat(problemsOf(rule)).isEmpty());
    }

    @Test
    void theCheckFindsUnknownMetricsLabelsAndValues() {
        assertThat(problemsOf("rate(elastickv_nothing_total[5m])")).isNotEmpty();
        assertThat(problemsOf("elastickv_pending{shard=~\".*\"}")).isNotEmpty();
        assertThat(problemsOf("elastickv_pending{node=\"n9\"}")).isNotEmpty();
        assertThat(problemsOf("sum by (job, shard) (elastickv_pending)")).isNotEmpty();
        assertThat(problemsOf("elastickv_pending {{shard}}")).isNotEmpty();
        assertThat(problemsOf("elastickv_pending {{ $labels.shard }}")).isNotEmpty();
    }

    /** Returns the text after each separator. */
    private static List<String> parts(String text, String separator) {
        return Stream.of(text.split(separator)).skip(1).toList();
    }

    private static List<String> problemsOf(String query) {
        List<String> problems = new ArrayList<>();
        List<String> allSeries = new ArrayList<>();
        for (MatchResult selector : SELECTOR.matcher(query).results().toList()) {
            Stream<String> matching = seriesOf(selector.group(1)).stream();
            for (MatchResult matcher :
                    MATCHER.matcher(selector.group()).results().toList()) {
                String value = matcher.group(2).equals("=") ? matcher.group(3) + "\"" : "";
                matching = matching.filter(series -> hasLabel(series, matcher.group(1), value));
            }
            if (!allSeries.addAll(matching.toList())) {
                problems.add("no series matches " + selector.group());
            }
        }
        LABELS.matcher(query)
                .results()
                .flatMap(labels -> Stream.of(labels.group(1).trim().split(", ")))
                .filter(label -> allSeries.stream().noneMatch(series -> hasLabel(series, label, "")))
                .forEach(label -> problems.add("no series has the label " + label));
        if (allSeries.isEmpty()) {
            problems.add("no metric was found in " + query);
        }
        return problems;
    }

    private static boolean hasLabel(String series, String label, String valuePrefix) {
        String text = label + "=\"" + valuePrefix;
        return TARGET_LABELS.contains(label) || series.contains("{" + text) || series.contains("," + text);
    }

    private static List<String> seriesOf(String metric) {
        return scrape.stream().filter(line -> line.startsWith(metric + "{")).toList();
    }
}
