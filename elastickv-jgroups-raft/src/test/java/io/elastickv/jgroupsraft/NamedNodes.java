package io.elastickv.jgroupsraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Starts and stops nodes with the names "a", "b" and so on, which all have the same seeds. */
final class NamedNodes implements AutoCloseable {

    static final Duration PATIENCE = Duration.ofSeconds(30);

    private final Path directory;
    private final List<Integer> ports;
    private final Map<String, ElastickvNode> running = new ConcurrentHashMap<>();

    NamedNodes(Path directory, int count) {
        this.directory = directory;
        this.ports = FreePorts.choose(count);
    }

    int portOf(String name) {
        return ports.get(name.charAt(0) - 'a');
    }

    Elastickv builder(String name, String... founders) {
        return Elastickv.builder()
                .name(name)
                .port(portOf(name))
                .seeds(seeds())
                .dataDirectory(directory.resolve(name))
                .storage(StorageEngine.HEAP)
                .requestTimeout(PATIENCE)
                .replication(JGroupsRaft.members(founders));
    }

    /** Starts a storage-less node on a port that the operating system chooses. */
    ElastickvNode startClient(String name) {
        return start(Elastickv.builder()
                .name(name)
                .seeds(seeds())
                .storageless()
                .requestTimeout(PATIENCE)
                .replication(JGroupsRaft.members("unknown")));
    }

    private List<String> seeds() {
        return ports.stream().map(port -> "127.0.0.1:" + port).toList();
    }

    ElastickvNode start(String name, String... founders) {
        return start(builder(name, founders));
    }

    ElastickvNode start(Elastickv builder) {
        ElastickvNode node = builder.start();
        running.put(node.name(), node);
        return node;
    }

    /** Starts all founding members, and waits until they are ready. */
    void found(String... founders) {
        for (String name : founders) {
            start(name, founders);
        }
        running.values().forEach(node -> node.awaitReady(PATIENCE));
    }

    ElastickvNode get(String name) {
        return running.get(name);
    }

    String leaderSeenBy(String name) {
        return await().atMost(PATIENCE)
                .until(() -> get(name).cluster().shardOfSlot(0).leader(), Optional::isPresent)
                .orElseThrow();
    }

    /**
     * Waits until {@code observer} is in contact with the other nodes. A node can report that it is ready before this
     * contact exists.
     */
    void awaitContact(String observer, String... others) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(get(observer).cluster().nodes())
                        .filteredOn(node -> node.state() == NodeInfo.State.UP)
                        .extracting(NodeInfo::name)
                        .contains(others));
    }

    void stop(String name) {
        running.remove(name).close();
    }

    @Override
    public void close() {
        running.keySet().forEach(this::stop);
    }
}
