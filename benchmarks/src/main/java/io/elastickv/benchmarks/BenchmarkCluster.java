package io.elastickv.benchmarks;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeMetrics;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.Tls;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A cluster of three nodes in this process. */
public final class BenchmarkCluster implements AutoCloseable {

    private static final int NODES = 3;
    private static final int FIRST_PORT = 10_000;
    private static final int LAST_PORT = 32_000;
    private static final int MAX_PORT_ATTEMPTS = 1_000;
    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(2);

    /** The settings of the nodes. */
    public record Settings(
            int shards,
            StorageEngine storage,
            @Nullable Tls tls,
            @Nullable OtherBuild build) {
        /** Creates settings for nodes of this build without TLS. */
        public Settings(int shards, StorageEngine storage) {
            this(shards, storage, null, null);
        }

        Settings with(Tls encryption) {
            return new Settings(shards, storage, encryption, build);
        }

        public Settings with(OtherBuild other) {
            return new Settings(shards, storage, tls, other);
        }
    }

    private final Settings settings;
    private final Path data;
    private final UnaryOperator<Elastickv> customization;
    private final List<Integer> ports;
    private final @Nullable ElastickvNode[] nodes = new ElastickvNode[NODES];

    private BenchmarkCluster(Settings settings, Path data, UnaryOperator<Elastickv> customization) throws IOException {
        this.settings = settings;
        this.data = data;
        this.customization = customization;
        this.ports = freePorts();
    }

    /** Starts the nodes on free ports, with their directories under {@code data}, and waits until they are ready. */
    public static BenchmarkCluster start(Settings settings, Path data) throws IOException {
        return start(settings, data, UnaryOperator.identity());
    }

    /** Like {@link #start(Settings, Path)}, but applies {@code customization} to the builder of each node. */
    static BenchmarkCluster start(Settings settings, Path data, UnaryOperator<Elastickv> customization)
            throws IOException {
        BenchmarkCluster cluster = new BenchmarkCluster(settings, data, customization);
        try {
            cluster.startAll();
            cluster.awaitReady();
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /** Starts all nodes that are not running, without waiting until they are ready. */
    void startAll() {
        for (int i = 0; i < NODES; i++) {
            if (nodes[i] == null) {
                startNode(i);
            }
        }
    }

    /** Waits until every running node knows the leader of every shard. */
    void awaitReady() {
        for (ElastickvNode node : nodes) {
            if (node != null) {
                node.awaitReady(WAIT_TIMEOUT);
            }
        }
    }

    /** Starts node {@code i} with the existing contents of its directory, without waiting until the node is ready. */
    void startNode(int i) {
        List<String> seeds = ports.stream().map(port -> "127.0.0.1:" + port).toList();
        OtherBuild build = settings.build();
        if (build != null) {
            nodes[i] = build.start(nameOf(i), ports.get(i), seeds, directoryOf(i), settings);
            return;
        }
        Elastickv builder = Elastickv.builder()
                .name(nameOf(i))
                .address("127.0.0.1", ports.get(i))
                .seeds(seeds)
                .dataDirectory(directoryOf(i))
                .shards(settings.shards())
                .storage(settings.storage());
        Optional.ofNullable(settings.tls()).ifPresent(builder::tls);
        nodes[i] = customization.apply(builder).start();
    }

    /** Shuts down node {@code i} gracefully. */
    void closeNode(int i) {
        ElastickvNode node = node(i);
        nodes[i] = null;
        node.close();
    }

    /**
     * Returns free ports below the ephemeral range. An outgoing connection could take an ephemeral port before the node
     * binds it.
     */
    static List<Integer> freePorts() throws IOException {
        List<ServerSocket> held = new ArrayList<>();
        try {
            List<Integer> ports = new ArrayList<>();
            for (int attempts = 0; ports.size() < NODES; attempts++) {
                int port = ThreadLocalRandom.current().nextInt(FIRST_PORT, LAST_PORT);
                try {
                    held.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
                    ports.add(port);
                } catch (BindException e) {
                    if (attempts > MAX_PORT_ATTEMPTS) {
                        throw new IOException("no free ports between " + FIRST_PORT + " and " + LAST_PORT, e);
                    }
                }
            }
            return ports;
        } finally {
            for (ServerSocket socket : held) {
                socket.close();
            }
        }
    }

    /** Returns the number of nodes, including stopped nodes. */
    public int size() {
        return NODES;
    }

    /** Returns the name of node {@code i}. */
    static String nameOf(int i) {
        return "n" + (i + 1);
    }

    /** Returns the data directory of node {@code i}. */
    Path directoryOf(int i) {
        return data.resolve(nameOf(i));
    }

    /** Returns node {@code i}, which must be running. */
    public ElastickvNode node(int i) {
        ElastickvNode node = nodes[i];
        if (node == null) {
            throw new IllegalStateException(nameOf(i) + " does not run");
        }
        return node;
    }

    /** Returns all nodes, which must be running. */
    public List<ElastickvNode> nodes() {
        return IntStream.range(0, NODES).mapToObj(this::node).toList();
    }

    /** Returns the node for a caller or an operation, so that consecutive numbers are spread over all nodes. */
    public ElastickvNode nodeFor(long number) {
        return node((int) (number % NODES));
    }

    /** Returns the store of node {@code i}, which must be running. */
    public AsyncKeyValueStore store(int i) {
        return node(i).asyncStore();
    }

    /** Returns the store of each node. All nodes must be running. */
    List<AsyncKeyValueStore> stores() {
        List<AsyncKeyValueStore> stores = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            stores.add(store(i));
        }
        return stores;
    }

    /** Returns the total number of log syncs of all running nodes. */
    long logSyncs() {
        return metrics().mapToLong(NodeMetrics::logSyncs).sum();
    }

    /** Returns the metrics of all running nodes. */
    Stream<NodeMetrics> metrics() {
        return Arrays.stream(nodes).filter(Objects::nonNull).map(ElastickvNode::metrics);
    }

    /**
     * Returns, for each key, the index of the node that currently leads the key's shard. If the shard has no running
     * leader, the index of any running node is used.
     */
    public int[] leaders(Bytes[] keys) {
        int some = 0;
        while (nodes[some] == null) {
            some++;
        }
        ElastickvNode asked = node(some);
        asked.awaitReady(WAIT_TIMEOUT);
        int[] positions = new int[keys.length];
        for (int i = 0; i < keys.length; i++) {
            String leader = asked.cluster().explain(keys[i]).leader().orElse("");
            positions[i] = some;
            for (int n = 0; n < NODES; n++) {
                if (nodes[n] != null && nameOf(n).equals(leader)) {
                    positions[i] = n;
                }
            }
        }
        return positions;
    }

    @Override
    public void close() {
        for (int i = 0; i < NODES; i++) {
            if (nodes[i] != null) {
                closeNode(i);
            }
        }
    }
}
