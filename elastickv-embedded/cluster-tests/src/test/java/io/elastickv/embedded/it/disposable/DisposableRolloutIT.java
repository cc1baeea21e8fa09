package io.elastickv.embedded.it.disposable;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.DisposableProcesses;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.ProcessMember;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.meeting.PostgresServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replaces three disposable processes that hold data, while the application on every instance keeps working. The system
 * property {@code elastickv.rollout.megabytes} sets the amount of data in the soak test.
 */
final class DisposableRolloutIT {

    private static final int VALUE_BYTES = 1_000;
    private static final int BATCH = 250;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    @Test
    @Tag("soak")
    void aRolloutOfAGigabyteDisturbsNothing() throws IOException {
        rollOut(Integer.getInteger("elastickv.rollout.megabytes", 1_000));
    }

    @Test
    @Tag("ci")
    @Tag("alone")
    void aSmallRolloutDisturbsNothing() throws IOException {
        rollOut(5);
    }

    private void rollOut(int megabytes) throws IOException {
        int batches = megabytes * (1_000_000 / VALUE_BYTES / BATCH);
        try (PostgresServer database = PostgresServer.launch();
                DisposableProcesses cluster = new DisposableProcesses(directory, "768m", settings(database))) {
            List<ProcessMember> old = List.of(cluster.start(), cluster.start(), cluster.start());
            old.forEach(ProcessMember::awaitServing);
            cluster.awaitSettled();
            try (ElastickvNode client = client(cluster)) {
                KeyValueStore store = client.store().withTimeout(PATIENCE);
                IntStream.range(0, batches).forEach(i -> store.putAll(batch(i)));
            }
            old.forEach(member -> DisposableProcesses.tell(member, "bystander start"));

            long slowestMillis = 0;
            for (ProcessMember leaving : old) {
                slowestMillis = Math.max(slowestMillis, replace(cluster, leaving));
            }

            System.out.println("The slowest request during a rollout of " + megabytes + " MB took " + slowestMillis
                    + " ms. The target is 1,000 ms.");
            cluster.awaitSettled();
            cluster.assertNoLoss();
            try (ElastickvNode client = client(cluster)) {
                IntStream.range(0, batches).forEach(i -> verify(client.store().withTimeout(PATIENCE), batch(i)));
            }
        }
    }

    private static Map<String, String> settings(PostgresServer database) {
        return Map.of(
                "meetingPlace", database.jdbcUrl(), "storage", "OFF_HEAP", "shards", "" + NodeConfig.DEFAULT_SHARDS);
    }

    /** Replaces an instance, and returns the duration of the slowest request in milliseconds. */
    private static long replace(DisposableProcesses cluster, ProcessMember leaving) {
        ProcessMember newcomer = cluster.start();
        long readyMillis = newcomer.awaitServing() / 1_000_000;
        DisposableProcesses.tell(newcomer, "bystander start");
        long slowestMillis = bystander(leaving, "stop");
        long beganNanos = System.nanoTime();
        cluster.terminate(leaving);
        cluster.awaitHandOvers();
        long stopMillis = (System.nanoTime() - beganNanos) / 1_000_000;
        for (ProcessMember staying : cluster.running()) {
            slowestMillis = Math.max(slowestMillis, bystander(staying, "check"));
        }
        System.out.println(newcomer.name() + " was ready after " + readyMillis + " ms, " + leaving.name()
                + " stopped in " + stopMillis + " ms, and the slowest request took " + slowestMillis + " ms.");
        return slowestMillis;
    }

    private static long bystander(ProcessMember member, String command) {
        String answer = member.ask("disposable bystander " + command).join();
        assertThat(answer).as("the application on %s", member.name()).containsOnlyDigits();
        return Long.parseLong(answer);
    }

    private static ElastickvNode client(DisposableProcesses cluster) {
        return Elastickv.builder()
                .name("client")
                .storageless()
                .address("127.0.0.1", 0)
                .seeds(cluster.addresses())
                .start();
    }

    /** Returns entries with random values that depend only on the batch's number. */
    private static Map<Bytes, Bytes> batch(int number) {
        SplittableRandom random = new SplittableRandom(number);
        Map<Bytes, Bytes> entries = new HashMap<>();
        byte[] value = new byte[VALUE_BYTES];
        for (int i = 0; i < BATCH; i++) {
            random.nextBytes(value);
            entries.put(Bytes.utf8("entry-" + number + "-" + i), Bytes.copyOf(value));
        }
        return entries;
    }

    private static void verify(KeyValueStore store, Map<Bytes, Bytes> expected) {
        Map<Bytes, VersionedValue> found = store.getAll(expected.keySet()).values();
        assertThat(expected.keySet())
                .as("the lost or changed entries")
                .filteredOn(key ->
                        !found.containsKey(key) || !found.get(key).value().equals(expected.get(key)))
                .isEmpty();
    }
}
