package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.CounterLoad;
import io.elastickv.embedded.ProcessCluster;
import io.elastickv.embedded.ProcessHistories;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests processes that are paused with SIGSTOP and resumed with SIGCONT. This simulates a long garbage collection, a
 * virtual machine migration or a sleeping laptop. The paused member is unaware of the pause.
 */
@Tag("ci")
final class ProcessPauseIT {

    private static final Map<String, String> SETTINGS = Map.of("electionMillis", "600");

    private static void hold(long millis) {
        LockSupport.parkNanos(millis * 1_000_000);
    }

    @Test
    void aPausedLeaderIsReplacedAndAnswersNothingStaleWhenItGoesOn(@TempDir Path directory) {
        pauseLeaders(false, directory);
    }

    /** After resuming, the leader can tell only from its own clock that its leader lease has expired. */
    @Test
    @BuiltInEngineOnly("needs leader leases")
    void aPausedLeaderDoesNotTrustItsExpiredLease(@TempDir Path directory) {
        pauseLeaders(true, directory);
    }

    private static void pauseLeaders(boolean leases, Path directory) {
        long seed = System.nanoTime();
        Map<String, String> settings = new HashMap<>(SETTINGS);
        settings.put("leases", "" + leases);
        try (ProcessCluster cluster = new ProcessCluster(directory, "192m", settings);
                CounterLoad increments =
                        new CounterLoad(() -> List.of(cluster.client()), seed, 3, 6, Duration.ofSeconds(8))) {
            ProcessHistories histories = new ProcessHistories(cluster, seed, 3, 6);
            KeyValueStore store = cluster.client().store().withTimeout(Duration.ofSeconds(10));
            Bytes key = Bytes.utf8("witness");
            store.put(key, Bytes.utf8("0"));
            for (int round = 1; round <= 2; round++) {
                increments.awaitProgress(100);
                histories.begin();
                hold(500);
                int shard = cluster.client().cluster().explain(key).shard();
                String old = cluster.awaitLeader(shard);
                int paused = ProcessCluster.numberOf(old);
                cluster.pause(paused);
                long start = System.nanoTime();
                store.put(key, Bytes.utf8("" + round));
                long tookMillis = (System.nanoTime() - start) / 1_000_000;
                // The signal takes effect with a delay, so the old leader may still have served the put.
                String leader = await().atMost(Duration.ofSeconds(20))
                        .until(() -> cluster.awaitLeader(shard), known -> !known.equals(old));
                hold(Math.max(0, 3_000 - (System.nanoTime() - start) / 1_000_000));
                cluster.resume(paused);
                // As soon as the member resumes, the client threads in the member's process query the member. The
                // history records the results.
                assertThat(store.get(key).map(v -> v.value().toUtf8())).contains("" + round);
                hold(1_500);
                histories.endAndCheck(old + " paused for 3 s, " + leader + " led after " + tookMillis + " ms");
                assertThat(tookMillis).isLessThan(5_000);
            }
            increments.stopAndVerify("pauses of leaders, seed " + seed);
            assertThat(histories.succeeded()).isGreaterThan(500);
            assertThat(histories.undecided()).isZero();
        }
    }

    /**
     * One member is paused and another is killed. The cluster is unavailable, but must lose no data and must recover
     * when the paused member resumes.
     */
    @Test
    @Tag("extended")
    void aPauseAndAKillTogetherOnlyDelay(@TempDir Path directory) {
        long seed = System.nanoTime();
        try (ProcessCluster cluster = new ProcessCluster(directory, "192m", SETTINGS);
                CounterLoad increments =
                        new CounterLoad(() -> List.of(cluster.client()), seed, 3, 6, Duration.ofSeconds(4))) {
            ProcessHistories histories = new ProcessHistories(cluster, seed, 3, 6);
            histories.begin();
            for (int round = 0; round < 2; round++) {
                int paused = round;
                int killed = (round + 1) % cluster.size();
                increments.awaitProgress(50);
                cluster.pause(paused);
                cluster.kill(killed);
                hold(700);
                cluster.resume(paused);
                increments.awaitProgress(50);
                cluster.start(killed);
                cluster.awaitServing();
                histories.join(cluster.member(killed));
                // Kills the member while it is paused.
                cluster.pause(killed);
                hold(200);
                cluster.kill(killed);
                increments.awaitProgress(20);
                cluster.start(killed);
                cluster.awaitServing();
                histories.join(cluster.member(killed));
            }
            hold(300);
            histories.endAndCheck("pauses and kills, seed " + seed);
            increments.stopAndVerify("pauses and kills, seed " + seed);
            assertThat(histories.succeeded()).isGreaterThan(300);
        }
    }
}
