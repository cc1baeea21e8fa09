package io.elastickv.lua;

import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.redis.RedisAdapter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import redis.clients.jedis.Jedis;

/** Three nodes with Redis adapters, which all test classes of this module share. */
final class ScriptCluster {

    /** A timeout that is long enough for a starved machine. */
    static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final List<RedisAdapter> ADAPTERS = new ArrayList<>();

    private static final LocalCluster CLUSTER =
            LocalCluster.builder().nodes(3).shards(3).startAndAwaitReady();

    static {
        for (int i = 0; i < 3; i++) {
            await().atMost(TIMEOUT).until(NodeInternals.of(CLUSTER.node(i))::supportsCollections);
            ADAPTERS.add(RedisAdapter.builder(CLUSTER.node(i))
                    .bind("127.0.0.1", 0)
                    .timeout(TIMEOUT)
                    .scriptMemoryLimit(8 << 20)
                    .user("default", "on nopass ~* &* +@all")
                    .user("limited", "on >secret ~mine:* +@scripting +get")
                    .start());
        }
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            ADAPTERS.forEach(RedisAdapter::close);
            CLUSTER.close();
        }));
    }

    private ScriptCluster() {}

    /** Returns the number of operations that all nodes have sent to shards. */
    static long requests() {
        return CLUSTER.running().stream()
                .mapToLong(node -> node.callMetrics().operations())
                .sum();
    }

    static int port(int node) {
        return ADAPTERS.get(node).address().getPort();
    }

    static Jedis connect(int node) {
        return new Jedis("127.0.0.1", port(node), (int) TIMEOUT.toMillis());
    }
}
