package io.elastickv.classpath;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.redis.RedisAdapter;
import io.elastickv.status.StatusServer;
import io.elastickv.vertx.ElastickvClusterManager;
import io.netty.util.Version;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/** Checks that an application can use all modules of the BOM together. */
@Timeout(120)
class AllModulesIT {

    @Test
    void allJarsOfNettyHaveTheSameVersion() {
        assertThat(Version.identify().values().stream()
                        .map(Version::artifactVersion)
                        .distinct())
                .hasSize(1);
    }

    @Test
    void noClassIsInTwoJars() throws IOException {
        Map<String, Path> owners = new HashMap<>();
        Set<String> overlaps = new TreeSet<>();
        for (Path jar :
                LoggingTest.classPath().stream().filter(Files::isRegularFile).toList()) {
            try (ZipFile zip = new ZipFile(jar.toFile())) {
                zip.stream()
                        .map(ZipEntry::getName)
                        .filter(name -> name.endsWith(".class") && !name.endsWith("-info.class"))
                        .forEach(name -> {
                            Path other = owners.putIfAbsent(name, jar);
                            if (other != null) {
                                overlaps.add(other.getFileName() + " and " + jar.getFileName());
                            }
                        });
            }
        }
        assertThat(owners).containsKey("io/vertx/core/Vertx.class");
        assertThat(overlaps).isEmpty();
    }

    @Test
    void oneNodeOnDiskServesVertxTheRedisPortAndTheStatusPage(@TempDir Path directory) throws IOException {
        try (ElastickvNode node = Elastickv.builder()
                .name("together")
                .port(0)
                .shards(1)
                .storage(StorageEngine.DISK)
                .requestTimeout(Duration.ofSeconds(60))
                .dataDirectory(directory)
                .start()) {
            Vertx vertx = Vertx.builder()
                    .withClusterManager(new ElastickvClusterManager(node))
                    .buildClustered()
                    .await();
            try (RedisAdapter adapter =
                            RedisAdapter.builder(node).bind("127.0.0.1", 0).start();
                    Jedis redis = new Jedis("127.0.0.1", adapter.address().getPort(), 60_000);
                    StatusServer status = StatusServer.start(node, new InetSocketAddress("127.0.0.1", 0));
                    InputStream page = status.uri().resolve("data").toURL().openStream()) {
                JsonObject order = new JsonObject().put("id", 7);
                vertx.eventBus()
                        .consumer("echo", message -> message.reply(message.body()))
                        .completion()
                        .await();
                assertThat(vertx.eventBus().request("echo", order).await().body())
                        .isEqualTo(order);
                var orders = vertx.sharedData().getAsyncMap("orders").await();
                orders.put("first", order).await();
                assertThat(orders.get("first").await()).isEqualTo(order);

                assertThat(redis.eval("return redis.call('INCRBY', KEYS[1], 7)", 1, "visits"))
                        .isEqualTo(7L);
                assertThat(new String(page.readAllBytes(), UTF_8)).contains("together");
            } finally {
                vertx.close().await();
            }
        }
    }
}
