package io.elastickv.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.PutOptions;
import io.elastickv.embedded.Elastickv;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;

/**
 * A cluster of three whose data was written by commit 4d3ea7a: {@link #main}, run against the classes of that commit,
 * left what {@code released/cluster.zip} has. The members' addresses are part of it. Only what that commit has is used
 * here.
 */
@SuppressWarnings("deprecation") // calls as programs of the first release do
final class ReleasedCluster {

    static final int NODES = 3;

    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final Instant LATE = Instant.parse("2100-01-01T00:00:00Z");
    private static final int KEYS = 200;
    private static final int LARGE_BYTES = 300_000;

    private ReleasedCluster() {}

    /** Writes, checkpoints, splits, merges, writes on, and ends as {@code kill -9} does. */
    public static void main(String[] args) throws Exception {
        Path directory = Path.of(args[0]);
        List<ElastickvNode> nodes = start(directory);
        ElastickvNode node = nodes.get(0);
        ClusterView cluster = node.cluster();
        cluster.setAutomation(Automation.OFF, PATIENCE);
        KeyValueStore store = node.store();
        write(store, 0, KEYS / 2);
        store.put(key("large"), binary(LARGE_BYTES));
        store.put(binary(256), binary(0));
        int right = cluster.splitShard(0, cluster.shardOfSlot(0).slots().get(0).first() + 1000, PATIENCE);
        write(store, KEYS / 2, KEYS);
        cluster.mergeShards(0, PATIENCE);
        cluster.splitShard(0, 500, PATIENCE);
        node.backups().exportTo(directory.resolve("backup"), PATIENCE);
        for (int i = 0; i < KEYS; i += 4) {
            store.delete(key("k" + i));
        }
        // Copies of the catalog are saved every few seconds.
        for (int i = 1; i <= NODES; i++) {
            Awaitility.await().until(directory.resolve("n" + i + "/catalog").toFile()::exists);
        }
        System.out.println("written, after shard " + right);
        Runtime.getRuntime().halt(137);
    }

    private static void write(KeyValueStore store, int from, int to) {
        for (int i = from; i < to; i++) {
            PutOptions options =
                    i % 2 == 0 ? PutOptions.defaults() : PutOptions.defaults().expiry(Expiry.at(LATE));
            store.put(key("k" + i), value(i), options);
            store.increment(key("count"), 1);
        }
    }

    /** Starts all nodes, with data or without. */
    static List<ElastickvNode> start(Path directory) {
        List<ElastickvNode> nodes = new ArrayList<>();
        for (int i = 1; i <= NODES; i++) {
            nodes.add(builder(i, directory).start());
        }
        for (ElastickvNode node : nodes) {
            node.awaitReady(PATIENCE);
        }
        return nodes;
    }

    static Elastickv builder(int number, Path directory) {
        return Elastickv.builder()
                .name("n" + number)
                .address("127.42.0." + number, 7801)
                .seeds("127.42.0.1:7801", "127.42.0.2:7801", "127.42.0.3:7801")
                .shards(2)
                .checkpoints(16 << 10, 1 << 20)
                .dataDirectory(directory.resolve("n" + number));
    }

    /** Whether a store has what {@link #main} wrote; deleted keys are in the backup. */
    static void check(KeyValueStore store, boolean afterDeletions) {
        for (int i = 0; i < KEYS; i++) {
            var found = store.get(key("k" + i));
            if (afterDeletions && i % 4 == 0) {
                assertThat(found).isEmpty();
            } else {
                assertThat(found.orElseThrow().value()).isEqualTo(value(i));
                assertThat(found.orElseThrow().expiresAt())
                        .isEqualTo(i % 2 == 0 ? Optional.empty() : Optional.of(LATE));
            }
        }
        assertThat(store.get(key("large")).orElseThrow().value()).isEqualTo(binary(LARGE_BYTES));
        assertThat(store.get(binary(256)).orElseThrow().value()).isEqualTo(binary(0));
        assertThat(store.get(key("count")).orElseThrow().value()).isEqualTo(Bytes.utf8("" + KEYS));
    }

    private static Bytes key(String name) {
        return Bytes.utf8(name);
    }

    private static Bytes value(int i) {
        return Bytes.utf8(("value " + i + " ").repeat(10 + i % 20));
    }

    /** All values of a byte, in turn. */
    private static Bytes binary(int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) i;
        }
        return Bytes.copyOf(bytes);
    }
}
