package io.elastickv.samples;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.Durability;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.LoadSpreading;
import io.elastickv.embedded.StorageEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Runs the nodes of one cluster in this process, with their data in a temporary directory. Nodes can be added and
 * removed. Thread-safe.
 */
final class LocalNodes implements AutoCloseable {

    private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);
    private static final String HOST = "127.0.0.1";

    private final int firstPort;
    private final int shards;
    private final StorageEngine storage;
    private final TemporaryDirectory directory = TemporaryDirectory.create("elastickv-sample-");
    private final Map<String, ElastickvNode> nodes = new ConcurrentSkipListMap<>();
    private final Map<String, Integer> ports = new ConcurrentHashMap<>();
    private int nodeCount;
    private LoadSpreading spreading = LoadSpreading.WHEN_SATURATED;
    private @Nullable ScalingPolicy policy;
    private @Nullable NodeProvisioner provisioner;

    LocalNodes(int firstPort, int shards, StorageEngine storage) {
        this.firstPort = firstPort;
        this.shards = shards;
        this.storage = storage;
    }

    /** Sets the scaling policy and the provisioner for the nodes that are started later. */
    synchronized void scaling(ScalingPolicy when, NodeProvisioner how) {
        policy = when;
        provisioner = how;
    }

    /** Sets the load spreading mode for the nodes that are started later. */
    synchronized void spreadLoad(LoadSpreading when) {
        spreading = when;
    }

    /** Forms a cluster of {@code count} nodes, named n1, n2 and so on. */
    synchronized void form(int count) {
        List<String> seeds = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            seeds.add(HOST + ":" + (firstPort + i));
        }
        for (int i = 0; i < count; i++) {
            String name = nextName();
            start(name, builder(name).seeds(seeds));
        }
        nodes.values().forEach(node -> node.awaitReady(READY_TIMEOUT));
    }

    /** Starts a node that joins the cluster, waits until the node is ready and returns its name. */
    synchronized String add() {
        List<String> known = nodes.keySet().stream()
                .map(name -> HOST + ":" + ports.get(name))
                .toList();
        String name = nextName();
        ElastickvNode node = start(name, builder(name).join(known));
        node.awaitReady(READY_TIMEOUT);
        return name;
    }

    /** Stops a node that has been drained. */
    synchronized void remove(String name) {
        ElastickvNode node = nodes.remove(name);
        if (node != null) {
            node.close();
        }
    }

    /** Starts a storageless node that is connected to the cluster. The caller must close the node. */
    synchronized ElastickvNode client() {
        ElastickvNode client = Elastickv.builder()
                .name("client")
                .address(HOST, 0)
                .seeds(nodes.keySet().stream()
                        .map(name -> HOST + ":" + ports.get(name))
                        .toList())
                .storageless()
                .start();
        client.awaitReady(READY_TIMEOUT);
        return client;
    }

    private String nextName() {
        nodeCount++;
        return "n" + nodeCount;
    }

    private Elastickv builder(String name) {
        int port = firstPort + nodeCount - 1;
        ports.put(name, port);
        Path data = directory.path().resolve(name);
        Elastickv builder = Elastickv.builder()
                .name(name)
                .address(HOST, port)
                .dataDirectory(data)
                .shards(shards)
                .replicationFactor(3)
                .eventLoops(1)
                .storage(storage)
                .spreadLoad(spreading)
                .durability(Durability.FSYNC);
        ScalingPolicy when = policy;
        NodeProvisioner how = provisioner;
        return when == null || how == null ? builder : builder.scaling(when, how);
    }

    private ElastickvNode start(String name, Elastickv builder) {
        ElastickvNode node = builder.start();
        nodes.put(name, node);
        return node;
    }

    /** Returns the sorted names of the running nodes. */
    List<String> names() {
        return List.copyOf(nodes.keySet());
    }

    /** Returns one of the running nodes. */
    ElastickvNode any() {
        return nodes.values().iterator().next();
    }

    /** Returns the stores of all running nodes. */
    List<AsyncKeyValueStore> stores() {
        return nodes.values().stream().map(ElastickvNode::asyncStore).toList();
    }

    @Override
    public synchronized void close() {
        nodes.values().forEach(ElastickvNode::close);
        nodes.clear();
        directory.close();
    }
}
