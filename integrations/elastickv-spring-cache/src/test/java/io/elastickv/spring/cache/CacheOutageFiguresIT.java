package io.elastickv.spring.cache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.meeting.ChildJvm;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.interceptor.LoggingCacheErrorHandler;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/**
 * Measures an HTTP endpoint with {@code @Cacheable} while the two other members of its cluster are frozen with SIGSTOP.
 * Prints the throughput of each second as a share of the same endpoint's throughput without a cache, and the time until
 * caching resumes.
 *
 * <p>The settings are {@code -Delastickv.outage.micros=1000} for the duration of the cached method,
 * {@code -Delastickv.outage.keys=1000}, and {@code -Delastickv.outage.logs=true} for a handler that logs every error.
 */
@Tag("soak")
class CacheOutageFiguresIT {
    private static final int CLIENTS = 8;
    private static final int FROZEN_SECONDS = 15;
    private static final int KEYS = Integer.getInteger("elastickv.outage.keys", 1_000);
    private static final long METHOD_NANOS = 1_000 * Long.getLong("elastickv.outage.micros", 1_000);
    private static final Duration WAIT = Duration.ofSeconds(120);

    private final LongAdder answers = new LongAdder();
    private volatile String path = "/uncached";
    private volatile boolean stopped;

    static class Prices {
        @Cacheable("prices")
        public String cached(String key) {
            return uncached(key);
        }

        public String uncached(String key) {
            LockSupport.parkNanos(METHOD_NANOS);
            return "10";
        }
    }

    @EnableCaching
    static class Caching implements CachingConfigurer {
        @Override
        public CacheErrorHandler errorHandler() {
            return new LoggingCacheErrorHandler() {
                @Override
                protected void logCacheError(Supplier<String> message, RuntimeException failure) {
                    if (Boolean.getBoolean("elastickv.outage.logs")) {
                        super.logCacheError(message, failure);
                    }
                }
            };
        }
    }

    private record Member(Process process) implements AutoCloseable {
        @Override
        public void close() {
            process.destroyForcibly().onExit().join();
        }
    }

    /** Runs one of the members that are frozen, until the test closes the standard input. */
    public static void main(String[] arguments) throws IOException {
        start(Path.of(arguments[0]), Integer.parseInt(arguments[1]), arguments[2]);
        System.in.transferTo(OutputStream.nullOutputStream());
        Runtime.getRuntime().halt(0);
    }

    private static ElastickvNode start(Path directory, int member, String seeds) {
        String[] addresses = seeds.split(",", -1);
        return Elastickv.builder()
                .name("n" + member)
                .dataDirectory(directory.resolve("n" + member))
                .address("127.0.0.1", Integer.parseInt(addresses[member].substring("127.0.0.1:".length())))
                .seeds(addresses)
                .storage(StorageEngine.HEAP)
                .start();
    }

    private static Member launch(Path directory, int member, String seeds) throws IOException {
        var command = ChildJvm.command(
                "-Xmx256m",
                CacheOutageFiguresIT.class.getName(),
                directory.toString(),
                Integer.toString(member),
                seeds);
        return new Member(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start());
    }

    private static String freeAddresses() throws IOException {
        InetAddress host = InetAddress.getLoopbackAddress();
        try (var a = new ServerSocket(0, 1, host);
                var b = new ServerSocket(0, 1, host);
                var c = new ServerSocket(0, 1, host)) {
            return Stream.of(a, b, c)
                    .map(socket -> "127.0.0.1:" + socket.getLocalPort())
                    .collect(Collectors.joining(","));
        }
    }

    @Test
    void printsTheThroughputWhileTheMajorityIsFrozen(@TempDir Path directory) throws Exception {
        // Without this setting, the JDK's server delays each response by 40 ms.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        String seeds = freeAddresses();
        try (Member second = launch(directory, 1, seeds);
                Member third = launch(directory, 2, seeds);
                ElastickvNode node = start(directory, 0, seeds);
                var context = new AnnotationConfigApplicationContext()) {
            node.awaitReady(WAIT);
            context.registerBean(
                    ElastickvCacheManager.class, () -> new ElastickvCacheManager(node, CacheSettings.defaults()));
            context.register(Prices.class, Caching.class);
            context.refresh();
            ExecutorService threads = Executors.newCachedThreadPool();
            HttpServer server = serve(context.getBean(Prices.class), threads);
            try {
                List<Future<?>> clients = new ArrayList<>();
                for (int i = 0; i < CLIENTS; i++) {
                    clients.add(threads.submit(() -> request(server.getAddress().getPort())));
                }
                measure(node, context.getBean(ElastickvCacheManager.class), second, third);
                stopped = true;
                for (Future<?> client : clients) {
                    client.get();
                }
            } finally {
                stopped = true;
                signal("CONT", second, third);
                server.stop(0);
                threads.shutdownNow();
            }
        }
    }

    private void measure(ElastickvNode node, ElastickvCacheManager caches, Member... majority) throws Exception {
        perSecond(5);
        double uncached = perSecond(5);
        path = "/cached";
        perSecond(10); // The first requests fill the cache.
        System.out.printf("Requests per second: %.0f uncached, %.0f cached%n", uncached, perSecond(5));

        signal("STOP", majority);
        for (int second = 1; second <= FROZEN_SECONDS; second++) {
            System.out.printf(
                    "Second %d of the outage: %.2f of the uncached throughput%n", second, perSecond(1) / uncached);
        }

        long hits = caches.statistics("prices").hits();
        signal("CONT", majority);
        long resumedNanos = System.nanoTime();
        var recovered = CompletableFuture.allOf(IntStream.range(0, 64)
                        .mapToObj(
                                i -> node.store().withTimeout(WAIT).async().put(Bytes.utf8("plain" + i), Bytes.empty()))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> System.nanoTime());
        await().atMost(WAIT)
                .pollInterval(Duration.ofMillis(10))
                .until(() -> caches.statistics("prices").hits() >= hits + 100);
        System.out.printf(
                "After SIGCONT: 100 new hits after %d ms, and plain puts on all shards after %d ms%n",
                (System.nanoTime() - resumedNanos) / 1_000_000, (recovered.get() - resumedNanos) / 1_000_000);
    }

    private double perSecond(int seconds) throws InterruptedException {
        long startNanos = System.nanoTime();
        long before = answers.sum();
        TimeUnit.SECONDS.sleep(seconds); // This is the period of the measurement, not a wait for a condition.
        return (answers.sum() - before) * 1e9 / (System.nanoTime() - startNanos);
    }

    private static HttpServer serve(Prices prices, ExecutorService threads) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            String key = exchange.getRequestURI().getQuery();
            boolean cached = exchange.getRequestURI().getPath().equals("/cached");
            byte[] body = (cached ? prices.cached(key) : prices.uncached(key)).getBytes(UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.setExecutor(threads);
        server.start();
        return server;
    }

    private boolean request(int port) throws IOException {
        while (!stopped) {
            URI uri = URI.create("http://127.0.0.1:" + port + path + "?"
                    + ThreadLocalRandom.current().nextInt(KEYS));
            try (InputStream body = uri.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
                assertThat(body.readAllBytes()).hasSize(2);
            }
            answers.increment();
        }
        return true;
    }

    private static void signal(String name, Member... members) throws IOException, InterruptedException {
        for (Member member : members) {
            assertThat(new ProcessBuilder(
                                    "sh",
                                    "-c",
                                    "kill -" + name + " " + member.process().pid())
                            .start()
                            .waitFor())
                    .isZero();
        }
    }
}
