package io.elastickv.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Coordination;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;

class LockRegistryIT {
    private static LocalCluster cluster;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().nodes(3).shards(2).startAndAwaitReady();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static LockRegistry on(int node) {
        return new ElastickvLockRegistry(cluster.node(node).coordination(), "app");
    }

    @Test
    void aLockIsReentrantAndExcludesOtherThreadsAndNodes() throws Exception {
        on(0).executeLocked("a", () -> {
            assertThat(on(0).obtain("a").tryLock()).isTrue();
            on(0).obtain("a").unlock();
            assertThat(CompletableFuture.supplyAsync(on(0).obtain("a")::tryLock).join())
                    .isFalse();
            assertThatThrownBy(() -> on(1).executeLocked("a", Duration.ofMillis(50), () -> {}))
                    .isInstanceOf(TimeoutException.class);
            assertThatThrownBy(on(1).obtain("a")::unlock).isInstanceOf(IllegalMonitorStateException.class);
            Thread.currentThread().interrupt();
        });
        assertThat(Thread.interrupted()).isTrue();
        assertThat(on(1).executeLocked("a", Duration.ZERO, () -> "free")).isEqualTo("free");
    }

    @Test
    void keysMustBeStrings() {
        assertThatThrownBy(() -> on(0).obtain(new Object())).isInstanceOf(IllegalArgumentException.class);
    }

    private static LockRegistryLeaderInitiator candidate(int node) {
        Coordination brief = cluster.node(node).coordination().withLease(Duration.ofSeconds(2));
        return new LockRegistryLeaderInitiator(new ElastickvLockRegistry(brief, "app"));
    }

    @Test
    @Tag("soak")
    void aLeaderThatIsCutOffStepsDownAndCanLeadAgain() {
        var first = candidate(0);
        var second = candidate(1);
        var soon = await().atMost(Duration.ofSeconds(30));
        try {
            first.start();
            soon.until(() -> first.getContext().isLeader());
            second.start();
            cluster.isolate(0);
            soon.until(
                    () -> second.getContext().isLeader() && !first.getContext().isLeader());
            cluster.heal();
            second.stop();
            soon.until(() -> first.getContext().isLeader());
        } finally {
            cluster.heal();
            first.stop();
            second.stop();
        }
    }
}
