package io.elastickv.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class ShedLockIT {
    private static LocalCluster cluster;
    private static List<ElastickvNode> nodes;

    @BeforeAll
    static void start() {
        // These tests move the clock forward. Use a one-node cluster, because such a cluster immediately accepts a
        // clock jump of less than a minute.
        cluster = LocalCluster.builder().nodes(1).shards(2).startAndAwaitReady();
        nodes = List.of(cluster.node(0), cluster.startClient("client"));
        nodes.get(1).awaitReady(Duration.ofSeconds(20));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static LockConfiguration fiftySeconds(String name, int atLeastSeconds) {
        return new LockConfiguration(
                ClockProvider.now(), name, Duration.ofSeconds(50), Duration.ofSeconds(atLeastSeconds));
    }

    private static Optional<SimpleLock> lock(int node, String name, int atLeastSeconds) {
        return new ElastickvLockProvider(nodes.get(node)).lock(fiftySeconds(name, atLeastSeconds));
    }

    @Test
    void aTaskExcludesOthersAndUnlocksEvenIfInterrupted() {
        Runnable task = () -> {
            assertThat(lock(1, "task", 0)).isEmpty();
            Thread.currentThread().interrupt();
        };
        new DefaultLockingTaskExecutor(new ElastickvLockProvider(nodes.get(0)))
                .executeWithLock(task, fiftySeconds("task", 0));
        assertThat(Thread.interrupted()).isTrue();
        assertThat(lock(1, "task", 0)).isPresent();
    }

    @Test
    void lateHoldersNeitherFreeNorShortenNorExtendTheLockOfAnother() {
        List<SimpleLock> late = new ArrayList<>();
        for (int atLeast : List.of(0, 20, 0)) {
            late.add(lock(0, "late", atLeast).orElseThrow());
            cluster.advanceClocks(Duration.ofSeconds(51));
        }
        assertThat(lock(0, "late", 0)).isPresent();
        late.get(0).unlock();
        late.get(1).unlock();
        assertThat(late.get(2).extend(Duration.ofHours(1), Duration.ZERO)).isEmpty();
        cluster.advanceClocks(Duration.ofSeconds(30));
        assertThat(lock(1, "late", 0)).isEmpty();
    }

    @Test
    void anExtendedLockLastsAndThenIsKeptForItsLeastTime() {
        SimpleLock lock = lock(0, "long", 0)
                .orElseThrow()
                .extend(Duration.ofHours(1), Duration.ofSeconds(20))
                .orElseThrow();
        cluster.advanceClocks(Duration.ofSeconds(51));
        lock.unlock();
        assertThat(lock(1, "long", 0)).isEmpty();
        cluster.advanceClocks(Duration.ofSeconds(21));
        assertThat(lock(1, "long", 0)).isPresent();
    }
}
