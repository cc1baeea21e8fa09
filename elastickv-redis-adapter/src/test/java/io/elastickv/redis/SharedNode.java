package io.elastickv.redis;

import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.internal.NodeInternals;
import io.elastickv.embedded.LocalCluster;
import java.io.IOException;
import java.time.Duration;

/**
 * A real node with four shards and a Redis adapter, which all test classes of a JVM share. The node starts on first use
 * and stops with the JVM. A test that changes a setting of the adapter must restore the setting.
 */
public final class SharedNode {

    /** The adapter's timeout, which is long enough for a starved machine. */
    public static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final LocalCluster CLUSTER =
            LocalCluster.builder().nodes(1).shards(4).startAndAwaitReady();
    private static final RedisAdapter ADAPTER =
            RedisAdapter.builder(node()).bind("127.0.0.1", 0).timeout(TIMEOUT).start();

    static {
        await().atMost(TIMEOUT).until(NodeInternals.of(node())::supportsCollections);
        RedisAdapter adapter = ADAPTER;
        LocalCluster cluster = CLUSTER;
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            adapter.close();
            cluster.close();
        }));
    }

    private SharedNode() {}

    /** Returns the node. The caller must not close the node. */
    public static ElastickvNode node() {
        return CLUSTER.node(0);
    }

    /** Returns the adapter. The caller must not close the adapter. */
    public static RedisAdapter adapter() {
        return ADAPTER;
    }

    /** Opens a connection to the adapter. */
    public static RawClient connect() throws IOException {
        return new RawClient(ADAPTER.address());
    }

    /** Opens a connection to the adapter, and deletes the keys of all databases. */
    public static RawClient connectAndFlush() throws IOException {
        RawClient client = connect();
        String reply = client.command("FLUSHALL");
        if (!reply.equals("+OK\r\n")) {
            throw new IllegalStateException("FLUSHALL failed: " + reply);
        }
        return client;
    }
}
