package io.elastickv.samples.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/** Restarts three instances one at a time under load, using their health probes to decide when to continue. */
@Timeout(300)
@Tag("extended")
class RollingRestartIT {

    private static final int INSTANCES = 3;
    private static final int CLIENTS = 20;
    private static final int PER_SECOND = 100;

    private final List<Integer> webPorts = FreePorts.choose(INSTANCES);
    private final List<Integer> nodePorts = FreePorts.choose(INSTANCES);
    private final Map<Integer, ConfigurableApplicationContext> running = new HashMap<>();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ScheduledExecutorService clients = Executors.newScheduledThreadPool(CLIENTS);
    private final AtomicInteger sent = new AtomicInteger();
    private final List<String> failures = new CopyOnWriteArrayList<>();

    /**
     * The instances that currently receive requests, as in a load balancer. Removing an instance takes the
     * {@code routing} lock, and thereby waits for the requests that are in flight.
     */
    private final List<Integer> routed = new CopyOnWriteArrayList<>();

    private final ReadWriteLock routing = new ReentrantReadWriteLock();

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        clients.shutdownNow();
        running.values().forEach(ConfigurableApplicationContext::close);
    }

    @Test
    void noRequestFailsOrCountsTwice() throws Exception {
        start(0);
        assertThat(call(0, "GET", "/actuator/health/liveness").statusCode()).isEqualTo(200);
        assertThat(call(0, "GET", "/actuator/health/readiness").statusCode()).isEqualTo(503);
        start(1);
        start(2);
        IntStream.range(0, INSTANCES).forEach(this::routeWhenReady);

        long began = System.nanoTime();
        for (int i = 0; i < CLIENTS; i++) {
            var unused =
                    clients.scheduleAtFixedRate(this::request, i, 1_000 * CLIENTS / PER_SECOND, TimeUnit.MILLISECONDS);
        }
        IntStream.range(0, INSTANCES).forEach(this::restart);
        clients.shutdown();
        assertThat(clients.awaitTermination(30, TimeUnit.SECONDS)).isTrue();
        System.out.printf("%d requests in %.1f s%n", sent.get(), (System.nanoTime() - began) / 1e9);

        assertThat(failures).isEmpty();
        assertThat(call(0, "GET", "/stock/tea").body()).isEqualTo("" + sent.get());
        assertThat(call(0, "GET", "/actuator/metrics").body()).contains("elastickv.calls", "elastickv.log.syncs");
        assertThat(call(0, "GET", "/actuator/health/elastickv").body()).contains("unavailableShards");
    }

    private void start(int i) {
        String seeds = nodePorts.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
        running.put(
                i,
                SpringApplication.run(
                        ShopApplication.class,
                        "--management.endpoint.health.show-details=always",
                        "--server.port=" + webPorts.get(i),
                        "--elastickv.name=n" + i,
                        "--elastickv.port=" + nodePorts.get(i),
                        "--elastickv.seeds=" + seeds,
                        "--elastickv.data-directory=" + directory.resolve("n" + i)));
    }

    private void restart(int i) {
        int enough = sent.get() + PER_SECOND;
        await().atMost(Duration.ofMinutes(1))
                .until(() -> sent.get() > enough
                        && call(i, "GET", "/actuator/elastickv").body().contains("\"mayStop\":true"));
        routing.writeLock().lock();
        try {
            routed.remove((Integer) i);
        } finally {
            routing.writeLock().unlock();
        }
        running.get(i).close();
        start(i);
        routeWhenReady(i);
    }

    private void routeWhenReady(int i) {
        await().atMost(Duration.ofMinutes(1))
                .until(() -> call(i, "GET", "/actuator/health/readiness").statusCode() == 200);
        routed.add(i);
    }

    private void request() {
        routing.readLock().lock();
        try {
            HttpResponse<String> response =
                    call(routed.get(sent.incrementAndGet() % routed.size()), "POST", "/stock/tea?items=1");
            if (response.statusCode() != 200) {
                failures.add(response.body());
            }
        } catch (IOException | InterruptedException e) {
            failures.add(e.toString());
        } finally {
            routing.readLock().unlock();
        }
    }

    private HttpResponse<String> call(int i, String method, String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + webPorts.get(i) + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString());
    }
}
