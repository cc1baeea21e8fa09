package io.elastickv.samples;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import io.elastickv.redis.RedisAdapter;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The demo's nodes in this process, each with a Redis adapter. {@link #close} may be called from any thread. */
final class DemoCluster implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DemoCluster.class);
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(10);

    private final DemoOptions options;
    private final Resources resources = new Resources();
    private final Resources temporaryFiles = new Resources();
    private final CompletableFuture<String> failure = new CompletableFuture<>();

    DemoCluster(DemoOptions options) {
        this.options = options;
    }

    /**
     * Starts the nodes and their adapters, and waits until the nodes are ready. There is no timeout, because the other
     * members may be started later.
     *
     * @return the {@code host:port} address of each node's Redis adapter
     * @throws StartException if a node or an adapter cannot start
     */
    List<String> start(List<NodeSettings> settings) {
        List<ElastickvNode> nodes = settings.stream().map(this::startNode).toList();
        List<String> redis = new ArrayList<>();
        for (int i = 0; i < nodes.size(); i++) {
            redis.add(startAdapter(settings.get(i), nodes.get(i)));
        }
        nodes.forEach(this::awaitReady);
        return redis;
    }

    private Path data(NodeSettings settings) {
        resources.requireOpen();
        Path directory = settings.data();
        if (directory == null) {
            directory = temporaryFiles
                    .add(TemporaryDirectory.create("elastickv-demo-" + settings.name() + "-"))
                    .path();
            LOG.info("node {}: data in {}, a temporary directory that is removed on exit", settings.name(), directory);
        }
        return directory;
    }

    /**
     * Starts a node. The method is synchronized so that {@link #close} cannot remove the directory of a node that is
     * starting.
     */
    private synchronized ElastickvNode startNode(NodeSettings settings) {
        Path data = data(settings);
        ElastickvNode node;
        try {
            node = options.builder(settings.port())
                    .name(settings.name())
                    .address(settings.host(), settings.port())
                    .seeds(settings.seeds())
                    .join(settings.join())
                    .dataDirectory(data)
                    .start();
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new StartException("node " + settings.name() + ": " + e.getMessage(), e);
        }
        resources.add(node);
        node.cluster().subscribe(event -> {
            if (event instanceof ClusterEvent.NodeFailed stopped) {
                failure.complete("node " + settings.name() + " has stopped serving: " + stopped.reason());
            }
        });
        return node;
    }

    private String startAdapter(NodeSettings settings, ElastickvNode node) {
        RedisAdapter.Builder builder = RedisAdapter.builder(node).bind(settings.redisHost(), settings.redisPort());

        try {
            InetSocketAddress address =
                    resources.add(options.configure(builder).start()).address();
            return DemoOptions.address(settings.redisHost(), address.getPort());
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new StartException("node " + settings.name() + ": " + e.getMessage(), e);
        } catch (UncheckedIOException e) {
            throw new StartException(
                    "node " + settings.name() + ": Redis clients cannot be served at "
                            + DemoOptions.address(settings.redisHost(), settings.redisPort()) + " ("
                            + rootMessage(e) + "); choose another port with --redis-port or another address with "
                            + "--redis-host",
                    e);
        }
    }

    private void awaitReady(ElastickvNode node) {
        while (true) {
            long startNanos = System.nanoTime();
            try {
                node.awaitReady(READY_TIMEOUT);
                return;
            } catch (UnavailableException e) {
                String failed = failure.getNow(null);
                if (failed != null) {
                    throw new StartException(failed, e);
                }
                // Stop waiting if node.awaitReady threw before its timeout was over. An early exception means that the
                // node has failed and will never become ready. The check of "failure" above can miss such a failure,
                // because the node may have failed before this class subscribed to its events.
                if (System.nanoTime() - startNanos < READY_TIMEOUT.toNanos()) {
                    throw new StartException(rootMessage(e), e);
                }
                LOG.info("still waiting: {}", e.getMessage());
            }
        }
    }

    /** Blocks until a node fails, which normally never happens, and returns the reason. */
    String awaitFailure() {
        return failure.join();
    }

    private static String rootMessage(Throwable e) {
        @Nullable Throwable cause = e.getCause();
        String message = cause == null ? e.getMessage() : cause.getMessage();
        return message == null ? e.toString() : message;
    }

    @Override
    public void close() {
        resources.close();
        // Delete the temporary directories only when no node is starting. startNode holds this object's lock, so taking
        // the lock waits for a start that is in progress. A node that finishes starting during close() does not stay
        // open. startNode registers each node with "resources", and once "resources" has been closed, it immediately
        // closes anything that is registered. No further node can start afterwards.
        synchronized (this) {
            temporaryFiles.close();
        }
    }

    /** Removes the temporary directories. Called at shutdown if {@link #close} hangs. */
    void removeTemporaryFiles() {
        temporaryFiles.close();
    }
}
