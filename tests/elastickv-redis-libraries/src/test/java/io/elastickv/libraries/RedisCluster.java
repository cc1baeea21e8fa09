package io.elastickv.libraries;

import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.junit.TestCluster;
import io.elastickv.redis.RedisAdapter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Three nodes with a Redis adapter each. All tests share one instance, which {@link Shared} provides. */
final class RedisCluster implements AutoCloseable {
    static final int NODES = 3;
    static final String HOST = "127.0.0.1";
    static final Duration PATIENCE = Duration.ofSeconds(60);

    private final TestCluster cluster = TestCluster.builder()
            .nodes(NODES)
            .customize(node -> node.requestTimeout(PATIENCE))
            .start();
    private final List<RedisAdapter> adapters = new ArrayList<>();
    private final List<LettuceConnectionFactory> factories = new ArrayList<>();

    /** Passes the shared cluster to parameters of that type. JUnit closes the cluster after the last test. */
    static final class Shared implements ParameterResolver {
        @Override
        public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
            return parameter.getParameter().getType() == RedisCluster.class;
        }

        @Override
        public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
            return context.getRoot()
                    .getStore(ExtensionContext.Namespace.GLOBAL)
                    .computeIfAbsent(RedisCluster.class, type -> new RedisCluster());
        }
    }

    /** The work of one thread in {@link #concurrently}. */
    interface Task<T> {
        T run(int node) throws Exception;
    }

    private RedisCluster() {
        for (int node = 0; node < NODES; node++) {
            await().atMost(PATIENCE).until(NodeInternals.of(cluster.node(node))::supportsCollections);
            adapters.add(RedisAdapter.builder(cluster.node(node))
                    .bind(HOST, 0)
                    .timeout(PATIENCE)
                    .start());
            LettuceConnectionFactory factory = new LettuceConnectionFactory(HOST, port(node));
            factory.start();
            factories.add(factory);
        }
    }

    int port(int node) {
        return adapters.get(node).address().getPort();
    }

    String url(int node) {
        return "redis://" + HOST + ":" + port(node);
    }

    /** Returns Spring's connection factory for a node. The caller must not close the factory. */
    LettuceConnectionFactory connections(int node) {
        return factories.get(node);
    }

    /** Runs a task {@code count} times on nine threads, with the nodes' numbers in turn, and returns the results. */
    static <T> List<T> concurrently(int count, Task<T> task) throws Exception {
        List<Callable<T>> calls = IntStream.range(0, count)
                .<Callable<T>>mapToObj(i -> () -> task.run(i % NODES))
                .toList();
        ExecutorService threads = Executors.newFixedThreadPool(3 * NODES);
        try {
            List<T> results = new ArrayList<>();
            for (Future<T> result : threads.invokeAll(calls, 3, TimeUnit.MINUTES)) {
                results.add(result.get());
            }
            return results;
        } finally {
            threads.shutdownNow();
        }
    }

    @Override
    public void close() {
        factories.forEach(LettuceConnectionFactory::destroy);
        adapters.forEach(RedisAdapter::close);
        cluster.close();
    }
}
