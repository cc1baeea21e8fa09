package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.internal.node.base.NodeConfigs;
import io.elastickv.embedded.internal.replicas.control.ShardWarmUp;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/** Fills the memory of a test cluster through the public API, so that the nodes refuse writes. */
public final class Ballast {
    /** Each probe needs a new key, because a full node accepts a write that replaces a value. */
    private static final AtomicInteger PROBES = new AtomicInteger();

    private static final Bytes VALUE = Bytes.copyOf(new byte[256 << 10]);
    private static final int BURST_WRITES = 400;
    private static final int MAX_SLOW_WRITES = 50;

    private Ballast() {}

    /** Starts a cluster whose nodes hold about 11 MiB of values together. */
    public static LocalCluster smallCluster(int nodes) {
        // A node's warm-up briefly stores 400 KB, which would distort a test's measurements. Run the warm-up now.
        ShardWarmUp.runOnce(NodeConfigs.of("warm-up", Path.of("unused"), StorageKind.HEAP), Runnable::run, () -> {});
        return LocalCluster.builder()
                .nodes(nodes)
                .shards(2)
                .requestTimeout(Duration.ofSeconds(20))
                .customize((node, builder) -> builder.memoryLimit(64L << 20))
                .startAndAwaitReady();
    }

    /** Writes values until every node refuses writes. */
    public static void fill(LocalCluster cluster) {
        writeUntilRefused(BURST_WRITES, i -> cluster.store(0).put(Bytes.utf8("ballast" + i), VALUE));
        await().untilAsserted(() -> cluster.running().forEach(Ballast::assertFull));
    }

    /**
     * Writes until a full node refuses a write, and returns the number of accepted writes. The first {@code burst}
     * writes run at full speed. Later writes are 200 ms apart, so that the node has time for its periodic memory check.
     */
    public static long writeUntilRefused(long burst, LongConsumer write) {
        var written = new AtomicLong();
        await("a refused write")
                .atMost(Duration.ofSeconds(60))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> {
                    try {
                        do {
                            write.accept(written.get());
                        } while (written.incrementAndGet() < burst);
                        return false;
                    } catch (OverloadedException e) {
                        return e.reason() == OverloadedException.Reason.NODE_FULL;
                    }
                });
        assertThat(written.get() - burst).as("accepted writes after the burst").isLessThan(MAX_SLOW_WRITES);
        return written.get();
    }

    /** Asserts that the node refuses writes because its memory is full. */
    public static void assertFull(ElastickvNode node) {
        assertThatThrownBy(() -> node.store().put(Bytes.utf8("probe" + PROBES.incrementAndGet()), Bytes.empty()))
                .isInstanceOf(OverloadedException.class)
                .hasMessageContaining("is full");
    }
}
