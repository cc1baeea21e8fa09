package io.elastickv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.UnavailableException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how many bytes writers may write between two memory checks. The simulated node has 100 MB and reports its
 * memory, but its shards are unavailable.
 */
class CacheMemoryTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Bytes VALUE = Bytes.copyOf(new byte[100_000]);

    private final AtomicInteger measurements = new AtomicInteger();
    private volatile long storedBytes;

    private final ClusterAdmin admin = answering(ClusterAdmin.class, "memory", () -> {
        measurements.incrementAndGet();
        return List.of(new MemoryInfo("n", false, storedBytes, storedBytes, OptionalLong.of(100_000_000), false));
    });
    private final CacheMemory memory = new CacheMemory(answering(ElastickvNode.class, "admin", () -> admin));
    private final CacheMemory.Account account = memory.open("spring.cache.c", CacheSettings.UNBOUNDED);

    private static <T> T answering(Class<T> type, String name, Supplier<?> answer) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, any) -> {
            if (!method.getName().equals(name)) {
                throw new UnavailableException("There is no majority.");
            }
            return answer.get();
        }));
    }

    @AfterEach
    void close() {
        memory.close();
    }

    @Test
    void putsAreSkippedEvenIfTheCachesCannotBeTrimmed() {
        storedBytes = 85_000_000;
        await().atMost(PATIENCE)
                .until(() -> account.writeIfRoom("k", VALUE, () -> true).isEmpty());
    }

    @Test
    void concurrentWritersStayWithinTheCredit() {
        storedBytes = 60_000_000;
        // The second measurement shows that the first check has ended.
        while (measurements.get() < 2) {
            account.writeIfRoom("k", VALUE, () -> true);
        }
        var started = new AtomicInteger();
        var applied = new CompletableFuture<Boolean>();
        Supplier<CompletableFuture<Boolean>> write = () -> {
            started.incrementAndGet();
            return applied;
        };
        var writes = Stream.generate(() -> account.writeIfRoomAsync("k", VALUE, write))
                .limit(400)
                .toList();

        await().atMost(PATIENCE)
                .until(() -> started.get() >= 25 || writes.get(399).isDone());
        // The node stores 60 MB, and the cache skips puts from 80 MB on, so there is room for 20 MB. Until the next
        // memory check, writers may use an eighth of that room, or 2.5 MB. At 100 kB per value, at most 25 writes may
        // start.
        assertThat(started.get()).isLessThanOrEqualTo(25);
    }
}
