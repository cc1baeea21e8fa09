package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.CounterLoad;
import io.elastickv.embedded.KillAllRounds;
import io.elastickv.embedded.ProcessCluster;
import io.elastickv.embedded.ProcessMember;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.TestStorage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests members in separate processes that are killed with SIGKILL, so that no shutdown code runs. */
@Tag("alone")
@Tag("ci")
final class ProcessIT {

    @Test
    void nothingAcknowledgedIsLostWhenAllProcessesAreKilledAtOnce(@TempDir Path directory) {
        int rounds = TestStorage.isDisk() ? 2 : 3;
        int puts = new KillAllRounds(2_000, rounds, StorageEngine.HEAP, "192m", 0, 50_000).run(directory);
        assertThat(puts).isGreaterThan(100 * rounds);
    }

    @Test
    @Tag("soak")
    void nothingAcknowledgedIsLostWhenAllProcessesAreKilledAtOnceTwentyTimes(@TempDir Path directory) {
        int entries = Integer.getInteger("elastickv.kill.entries", 1_000_000);
        int rounds = Integer.getInteger("elastickv.kill.rounds", 20);
        new KillAllRounds(entries, rounds, StorageEngine.OFF_HEAP, "512m", 2_000_000_000L, 0).run(directory);
    }

    @Test
    @Tag("once")
    void aDirectoryInUseByAnotherProcessIsRefused(@TempDir Path directory) {
        try (ProcessCluster cluster = new ProcessCluster(directory, "192m", Map.of(), 1)) {
            ProcessMember second = cluster.launch(0);
            assertThat(second.awaitExit()).isEqualTo(3);
            assertThat(second.output())
                    .contains("refused: dataDirectory = " + cluster.directoryOf(0))
                    .contains("in use by another node")
                    .contains("stop that one or give this node a directory of its own");
            // The owner of the directory continues to work. After the owner has exited, another process can use the
            // directory.
            cluster.client().store().put(Bytes.utf8("k"), Bytes.utf8("v"));
            cluster.kill(0);
            cluster.start(0);
            cluster.awaitServing();
        }
    }

    @Test
    void noWriteFailsWhenOneProcessIsKilled(@TempDir Path directory) {
        killALeaderUnderLoad(directory);
    }

    @Test
    @Tag("soak")
    void writesGoOnWithinTwoSecondsWhenOneProcessIsKilled(@TempDir Path directory) {
        assertThat(killALeaderUnderLoad(directory)).allMatch(pause -> pause < 2_000);
    }

    /** Checks that the writes to every shard continue, and returns each shard's longest pause in milliseconds. */
    private static List<Long> killALeaderUnderLoad(Path directory) {
        long seed = System.nanoTime();
        try (ProcessCluster cluster = new ProcessCluster(directory);
                CounterLoad load =
                        new CounterLoad(() -> List.of(cluster.client()), seed, 4, 6, Duration.ofSeconds(10))) {
            load.awaitProgress(500);
            // One thread per shard repeatedly writes one key. The test measures the longest pause of any thread.
            KeyValueStore store = cluster.client().store().withTimeout(Duration.ofSeconds(30));
            AtomicBoolean stop = new AtomicBoolean();
            Queue<Long> pauses = new ConcurrentLinkedQueue<>();
            List<Thread> writers = new ArrayList<>();
            for (var shard : cluster.client().cluster().shards()) {
                Bytes key = keyOf(cluster, shard.id());
                Thread writer = new Thread(() -> {
                    long longest = 0;
                    long last = System.nanoTime();
                    while (!stop.get()) {
                        store.put(key, key);
                        long now = System.nanoTime();
                        longest = Math.max(longest, now - last);
                        last = now;
                    }
                    pauses.add(Math.max(longest, System.nanoTime() - last) / 1_000_000);
                });
                writers.add(writer);
                writer.start();
            }
            load.awaitProgress(500);
            String leader = Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> cluster.client().cluster().shards().get(0).leader(), Optional::isPresent)
                    .orElseThrow();
            cluster.kill(ProcessCluster.numberOf(leader));
            load.awaitProgress(1_000);
            stop.set(true);
            Awaitility.await()
                    .atMost(Duration.ofSeconds(40))
                    .until(() -> writers.stream().noneMatch(Thread::isAlive));
            System.out.println("SIGKILL of a leader: longest pause of writes per shard in ms: " + pauses);
            assertThat(pauses).as("the writers that ended without a failure").hasSize(4);

            cluster.start(ProcessCluster.numberOf(leader));
            cluster.awaitServing();
            load.awaitProgress(100);
            load.stopAndVerify("SIGKILL of one, seed " + seed);
            return List.copyOf(pauses);
        }
    }

    private static Bytes keyOf(ProcessCluster cluster, int shard) {
        for (int i = 0; ; i++) {
            Bytes key = Bytes.utf8("pause-" + i);
            if (cluster.client().cluster().explain(key).shard() == shard) {
                return key;
            }
        }
    }
}
