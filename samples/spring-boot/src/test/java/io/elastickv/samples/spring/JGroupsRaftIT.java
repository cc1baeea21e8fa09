package io.elastickv.samples.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.FreePorts;
import io.elastickv.jgroupsraft.JGroupsRaft;
import io.elastickv.spring.ElastickvCustomizer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** Runs two instances of the unchanged sample and starter on the jgroups-raft engine. */
@Timeout(180)
class JGroupsRaftIT {
    private final HttpClient http = HttpClient.newHttpClient();
    private final List<Integer> ports = FreePorts.choose(2);

    @TempDir
    Path directory;

    private ConfigurableApplicationContext start(String name, int port) {
        ElastickvCustomizer engine = builder -> builder.replication(JGroupsRaft.members("a", "b"));
        return new SpringApplicationBuilder(CounterApplication.class)
                .initializers(context -> context.getBeanFactory().registerSingleton("engine", engine))
                .run(
                        "--spring.main.banner-mode=off",
                        "--server.port=0",
                        "--elastickv.name=" + name,
                        "--elastickv.port=" + port,
                        "--elastickv.seeds=127.0.0.1:" + ports.get(0) + ",127.0.0.1:" + ports.get(1),
                        "--elastickv.data-directory=" + directory.resolve(name));
    }

    private HttpResponse<String> call(ConfigurableApplicationContext instance, String method, String path)
            throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + instance.getEnvironment().getProperty("local.server.port") + path);
        return http.send(
                HttpRequest.newBuilder(uri)
                        .method(method, HttpRequest.BodyPublishers.noBody())
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private int statusOf(ConfigurableApplicationContext instance, String path) throws Exception {
        return call(instance, "GET", path).statusCode();
    }

    @Test
    void theInstancesShareCountersAndReportTheirHealth() throws Exception {
        try (var first = start("a", ports.get(0))) {
            assertThat(statusOf(first, "/actuator/health/liveness")).isEqualTo(200);
            assertThat(statusOf(first, "/actuator/health/readiness")).isEqualTo(503);
            try (var second = start("b", ports.get(1))) {
                for (var instance : List.of(first, second)) {
                    await().atMost(Duration.ofMinutes(1))
                            .until(() -> statusOf(instance, "/actuator/health/readiness") == 200
                                    && statusOf(instance, "/actuator/health") == 200);
                }
                assertThat(call(first, "POST", "/counters/visits").body()).isEqualTo("1");
                assertThat(call(second, "POST", "/counters/visits").body()).isEqualTo("2");
                assertThat(second.getBean(ElastickvNode.class).cluster().shards())
                        .as("the built-in engine would have eight shards")
                        .hasSize(1);
                assertThat(statusOf(second, "/actuator/elastickv")).isEqualTo(200);
                assertThat(statusOf(second, "/actuator/metrics/elastickv.log.syncs"))
                        .isEqualTo(200);
            }
        }
    }
}
