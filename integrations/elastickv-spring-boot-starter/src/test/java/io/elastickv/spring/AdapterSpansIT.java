package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.ElastickvNode;
import io.elastickv.jcache.ElastickvCachingProvider;
import io.elastickv.spring.session.ElastickvSessionRepository;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.micrometer.tracing.handler.TracingAwareMeterObservationHandler;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.cache.Caching;
import javax.cache.configuration.MutableConfiguration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;

/** Tests that each call of a cache or session repository exports one span, and keeps the timers of its steps. */
class AdapterSpansIT {
    private static ElastickvNode node;

    private final List<SpanData> spans = new CopyOnWriteArrayList<>();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

    @EnableCaching
    static class WithCaches {}

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = Applications.startNode(directory);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private WebApplicationContextRunner application() {
        var otel = SdkTracerProvider.builder()
                .addSpanProcessor(SimpleSpanProcessor.create(new Exporter()))
                .build();
        var tracer = new OtelTracer(otel.get("test"), new OtelCurrentTraceContext(), event -> {});
        var registry = ObservationRegistry.create();
        registry.observationConfig()
                .observationHandler(new DefaultTracingObservationHandler(tracer))
                .observationHandler(
                        new TracingAwareMeterObservationHandler<>(new DefaultMeterObservationHandler(meters), tracer));
        return Applications.on(node, new WebApplicationContextRunner(), "CacheAutoConfiguration")
                .withUserConfiguration(WithCaches.class)
                .withBean(ObservationRegistry.class, () -> registry)
                .withPropertyValues("elastickv.observe-calls=true");
    }

    /** Omits the session events, whose background work would add spans at arbitrary times. */
    private WebApplicationContextRunner quietApplication() {
        return application().withPropertyValues("elastickv.session.publish-events=false");
    }

    private void assertSpans(String... operations) {
        assertThat(spans)
                .extracting(span -> span.getName().replace("elastickv ", ""))
                .containsExactly(operations);
        assertThat(spans.toString()).doesNotContain("private");
        spans.clear();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSpringCacheHasOneSpanPerCall(boolean near) {
        quietApplication()
                .withPropertyValues("elastickv.cache.near.enabled=" + near)
                .run(context -> {
                    var cache = context.getBean(CacheManager.class).getCache("teas");
                    var counter = context.getBean(ElastickvNode.class).counter("loads");
                    spans.clear();
                    cache.put("private", "private");
                    cache.get("private");
                    cache.evict("private");
                    cache.clear();
                    assertSpans("cache.put", "cache.get", "cache.evict", "cache.clear");
                    assertThat(meters.get("elastickv.map.calls")
                                    .tags("map", "spring.cache.teas", "operation", "put")
                                    .timer()
                                    .count())
                            .isOne();
                    assertThat(meters.get("elastickv.calls")
                                    .tag("operation", "getAll")
                                    .timer()
                                    .count())
                            .isOne();

                    cache.get("loaded", () -> counter.incrementAndGet());
                    assertThat(spans.get(0).getParentSpanId())
                            .isEqualTo(spans.get(1).getSpanId());
                    assertSpans("counter.increment-and-get", "cache.get");

                    cache.retrieve("later", () -> counter.async().get())
                            .thenCompose(any -> counter.async().incrementAndGet())
                            .join();
                    assertSpans("counter.get", "cache.retrieve", "counter.increment-and-get");

                    assertThatThrownBy(() -> cache.get("private", () -> {
                                throw new IllegalStateException("refused");
                            }))
                            .hasMessageContaining("private");
                    assertSpans("cache.get");
                });
    }

    @Test
    void aSessionRepositoryHasOneSpanPerCall() {
        quietApplication().run(context -> {
            var sessions = context.getBean(ElastickvSessionRepository.class);
            var session = sessions.createSession();
            session.setAttribute(ElastickvSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "private");
            spans.clear();
            sessions.save(session);
            assertThat(sessions.findById(session.getId())).isNotNull();
            assertThat(sessions.findByPrincipalName("private")).hasSize(1);
            sessions.deleteById(session.getId());
            assertSpans("session.save", "session.find-by-id", "session.find-by-index", "session.delete-by-id");
            assertThat(meters.find("elastickv.map.calls").timers()).isNotEmpty();
        });
    }

    @Test
    void aJCacheHasOneSpanPerCall() {
        quietApplication().run(context -> {
            try (var manager = Caching.getCachingProvider(ElastickvCachingProvider.class.getName())
                    .getCacheManager()) {
                var cache = manager.createCache("teas", new MutableConfiguration<String, String>());
                var counter = context.getBean(ElastickvNode.class).counter("processed");
                spans.clear();
                cache.putAll(Map.of("private", "private", "other", "private"));
                assertThat(cache.getAndPut("private", "new")).isEqualTo("private");
                cache.invokeAll(Set.of("private"), (entry, arguments) -> counter.get());
                cache.removeAll();
                assertSpans(
                        "jcache.put-all",
                        "jcache.get-and-put",
                        "counter.get",
                        "jcache.invoke-all",
                        "jcache.remove-all");
                assertThat(meters.find("elastickv.map.calls").timers()).isNotEmpty();
            }
        });
    }

    private final class Exporter implements SpanExporter {
        @Override
        public CompletableResultCode export(Collection<SpanData> ended) {
            spans.addAll(ended);
            return flush();
        }

        @Override
        public CompletableResultCode flush() {
            return CompletableResultCode.ofSuccess();
        }

        @Override
        public CompletableResultCode shutdown() {
            return flush();
        }
    }
}
