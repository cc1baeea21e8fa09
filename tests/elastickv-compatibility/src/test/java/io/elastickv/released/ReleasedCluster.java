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
import java.util.function.UnaryOperator;
import org.awaitility.Awaitility;

/**
 * A three-node cluster whose data was written by release 0.0.1. The file {@code released/cluster.zip} was produced by
 * running {@link #main} with the classes of that commit. This class may therefore use only the API of that commit. The
 * data contains the addresses of the members.
 */
@SuppressWarnings("deprecation") // calls as programs of release 0.0.1 do
final class ReleasedCluster {

    static final int NODES = 3;

    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final Instant LATE = Instant.parse("2100-01-01T00:00:00Z");
    private static final int KEYS = 200;
    private static final int LARGE_BYTES = 300_000;

    private ReleasedCluster() {}

    /** Writes data before and after splits and a merge, exports a backup, and halts as {@code kill -9} would. */
    public static void main(String[] args) throws Exception {
        Path directory = Path.of(args[0]);
        List<ElastickvNode> nodes = start(directory, UnaryOperator.identity());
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

    /** Starts all nodes, using any data that is already in the directory. */
    static List<ElastickvNode> start(Path directory, UnaryOperator<Elastickv> settings) {
        List<ElastickvNode> nodes = new ArrayList<>();
        for (int i = 1; i <= NODES; i++) {
            nodes.add(settings.apply(builder(i, directory)).start());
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

    /**
     * Checks that a store contains the data that {@link #main} wrote. The backup still contains the keys that were
     * deleted later.
     */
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

    /** Returns bytes that cycle through all 256 values. */
    private static Bytes binary(int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) i;
        }
        return Bytes.copyOf(bytes);
    }
}
