package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Durability;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import javax.cache.Cache;
import javax.cache.CacheManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests an entry processor that takes a long time while running inside a transaction. */
@Timeout(120)
class SlowProcessorIT {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

    @Test
    void aPutWaitsForTheProcessorBeyondTheRequestTimeout() {
        // Keep the data in memory only. Every call of this test has the short request timeout, and a slow disk could
        // make a call exceed it.
        try (LocalCluster cluster = LocalCluster.builder()
                        .nodes(1)
                        .shards(1)
                        .durability(Durability.MEMORY)
                        .requestTimeout(REQUEST_TIMEOUT)
                        .startAndAwaitReady();
                CacheManager first = managerOf(cluster.node(0));
                CacheManager second = managerOf(cluster.node(0))) {
            Cache<String, Long> processing = open(first);
            Cache<String, Long> putting = open(second);
            putting.put("k", 1L);
            AtomicInteger runs = new AtomicInteger();
            CompletableFuture<Long> replaced = new CompletableFuture<>();

            processing.invoke("k", (entry, none) -> {
                if (runs.incrementAndGet() == 1) {
                    putting.put("k", 10L);
                } else {
                    var unused = replaced.completeAsync(
                            () -> putting.getAndPut("k", 100L), task -> new Thread(task).start());
                    await().during(REQUEST_TIMEOUT.plusMillis(500)).until(() -> !replaced.isDone());
                }
                entry.setValue(entry.getValue() + 1);
                return null;
            });

            assertThat(replaced.join()).isEqualTo(11);
            assertThat(processing.get("k")).isEqualTo(100);
        }
    }

    private static Cache<String, Long> open(CacheManager manager) {
        return manager.createCache("slow", new CodecConfiguration<>(Codecs.utf8(), Codecs.int64()));
    }

    private static CacheManager managerOf(ElastickvNode node) {
        Properties properties = new Properties();
        properties.putAll(Map.of(ElastickvCachingProvider.NODE, node));
        return new ElastickvCachingProvider().getCacheManager(null, null, properties);
    }
}
