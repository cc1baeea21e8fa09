package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.MemoryInfo;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.eviction.KeyUses;
import io.elastickv.embedded.internal.eviction.LocalCaches;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LocalCachesTest {
    private long storedBytes;
    private final AtomicInteger measurements = new AtomicInteger();

    @Test
    void aSlowMeasurementIsReusedOnlyWhileTheStoredDataChangesLittle(@TempDir Path directory) {
        try (StoreFixture node = new StoreFixture(directory)) {
            node.clock.follow(() -> Duration.ofMinutes(measurements.get()).toNanos());
            ReachableNodes peers = new ReachableNodes("n1", new RpcStub(node.others, node.handlers::put));
            new LocalCaches(
                    node.store,
                    peers,
                    new KeyUses(peers, node.clock::nanoTime),
                    Runnable::run,
                    () -> {
                        measurements.incrementAndGet();
                        return List.of();
                    },
                    () -> Optional.of(
                            new MemoryInfo("n1", false, storedBytes, storedBytes, OptionalLong.of(1_000), false)));

            assertThat(measuresAt(node, 710)).isTrue();
            assertThat(measuresAt(node, 740)).isFalse();
            assertThat(measuresAt(node, 770)).isTrue();
            assertThat(measuresAt(node, 780)).isFalse();
            assertThat(measuresAt(node, 710)).isTrue();
        }
    }

    /** Asks for the room for caches, and returns whether the node has measured its caches for the answer. */
    private boolean measuresAt(StoreFixture node, long bytes) {
        storedBytes = bytes;
        int before = measurements.get();
        node.handlers.get(RpcMethods.CACHE_ROOM).handle("n2", ByteBuffer.allocate(0), answer -> {});
        return measurements.get() > before;
    }
}
