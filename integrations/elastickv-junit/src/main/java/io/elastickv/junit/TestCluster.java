package io.elastickv.junit;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.transport.SimulatedNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * A cluster of real nodes that run in the test's JVM, with temporary directories and free loopback ports. A test can
 * stop nodes and cut them off from the network, to check how an application handles failures:
 *
 * <pre>{@code
 * try (TestCluster cluster = TestCluster.builder().nodes(3).start()) {
 *     cluster.cutOff(0);
 *     // Operations on cluster.node(0) now time out, while nodes 1 and 2 continue.
 *     cluster.reconnect(0);
 * }
 * }</pre>
 *
 * <p>Nodes are numbered from 0. This class does not depend on JUnit; {@link ElastickvExtension} starts and closes a
 * cluster for JUnit tests. This class is thread-safe.
 */
public final class TestCluster implements AutoCloseable {

    private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);

    private final SimulatedNetwork network = new SimulatedNetwork();
    private final List<TestNode> nodes = new ArrayList<>();
    private final Set<TestNode> cutOff = new HashSet<>();
    private final Set<Integer> keptRunning;
    private final Consumer<Elastickv> customizer;
    private final Path directory;
    private boolean disturbed;
    private boolean closed;

    private TestCluster(Builder settings) throws IOException {
        this.customizer = settings.customizer;
        this.keptRunning = Set.copyOf(settings.keptRunning);
        this.directory = Files.createTempDirectory("elastickv-test-");
    }

    /**
     * Returns a builder for a cluster, which has one node by default.
     *
     * @return a new builder
     */
    public static Builder builder() {
        return new Builder();
    }

    /** Configures and starts a {@link TestCluster}. A builder can start any number of independent clusters. */
    public static final class Builder {

        private final Set<Integer> keptRunning = new HashSet<>();
        private List<String> names = List.of("n0");
        private Consumer<Elastickv> customizer = builder -> {};

        private Builder() {}

        /**
         * Sets the number of nodes, which are named {@code n0}, {@code n1} and so on. A cluster needs three nodes to
         * tolerate the failure of one node. The default is 1.
         *
         * @param count the number of nodes
         * @return this builder
         * @throws IllegalArgumentException if the number is less than 1
         */
        public Builder nodes(int count) {
            return names(IntStream.range(0, count).mapToObj(i -> "n" + i).toArray(String[]::new));
        }

        /**
         * Sets the nodes by name, as an alternative to {@link #nodes}.
         *
         * @param nodeNames the names of the nodes, in the order of their numbers
         * @return this builder
         * @throws IllegalArgumentException if no name is given or a name is repeated
         */
        public Builder names(String... nodeNames) {
            List<String> given = List.of(nodeNames);
            if (given.isEmpty()) {
                throw new IllegalArgumentException("A test cluster needs at least one node.");
            }
            if (Set.copyOf(given).size() < given.size()) {
                throw new IllegalArgumentException("names = " + given + ": each node needs a different name");
            }
            this.names = given;
            return this;
        }

        /**
         * Adds a function that adjusts each node's builder before every start of the node. Values are kept on the heap
         * unless the function chooses another storage engine.
         *
         * <p>You can safely pass the function that configures the application's nodes in production. The test cluster
         * overrides the node's name, the data directory and all network settings, including TLS. The test cluster also
         * ignores {@code storageless} and {@code scaling}.
         *
         * @param change the function that adjusts a builder
         * @return this builder
         */
        public Builder customize(Consumer<Elastickv> change) {
            this.customizer = customizer.andThen(Objects.requireNonNull(change, "change"));
            return this;
        }

        /**
         * Protects a node from being stopped: {@link TestCluster#stop} throws an exception for this node. Use this
         * setting if several tests share the node object, for example through dependency injection. A restart would
         * create a new {@link ElastickvNode}, and the tests would be left with the closed object.
         *
         * @param node the number of the node
         * @return this builder
         */
        public Builder keepRunning(int node) {
            keptRunning.add(node);
            return this;
        }

        /**
         * Starts all nodes and waits until the cluster is ready.
         *
         * @return the running cluster, which the caller must close
         * @throws IllegalArgumentException if a setting of the nodes is invalid
         * @throws UncheckedIOException if no temporary directory or no free port is available
         */
        public TestCluster start() {
            try {
                TestCluster cluster = new TestCluster(this);
                try {
                    cluster.startAll(names);
                    return cluster;
                } catch (IOException | RuntimeException | Error e) {
                    try (cluster) {
                        throw e;
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException("The test cluster needs a temporary directory and free ports", e);
            }
        }
    }

    private void startAll(List<String> names) throws IOException {
        for (String name : names) {
            nodes.add(new TestNode(name, directory.resolve("node-" + nodes.size())));
        }
        start(nodes);
        awaitReady();
    }

    private void start(List<TestNode> stopped) {
        // Run the application's customizer on the calling thread and not on a new thread. The calling thread may hold
        // locks that the customizer needs.
        Map<TestNode, Elastickv> builders = new HashMap<>();
        for (TestNode node : stopped) {
            Elastickv builder = Elastickv.builder().storage(StorageEngine.HEAP);
            customizer.accept(builder);
            builders.put(node, builder);
        }
        concurrently(stopped, node -> node.start(Objects.requireNonNull(builders.get(node)), addresses(), network));
    }

    /**
     * Returns the number of nodes.
     *
     * @return the number of nodes, including stopped nodes
     */
    public int size() {
        return nodes.size();
    }

    /**
     * Returns a running node. Do not close the node; call {@link #stop} instead.
     *
     * @param node the number of the node
     * @return the node, which is a new object after each restart
     * @throws IllegalStateException if the node is stopped
     */
    public ElastickvNode node(int node) {
        return nodes.get(node).node();
    }

    /**
     * Returns the addresses of all nodes, which can serve as the seeds of a storage-less node. The addresses do not
     * change when nodes restart.
     *
     * @return the addresses as {@code host:port}, in the order of the nodes' numbers
     */
    public List<String> addresses() {
        return nodes.stream().map(TestNode::address).toList();
    }

    /**
     * Returns the data directory of a node. The directory is deleted when the cluster closes.
     *
     * @param node the number of the node
     * @return the data directory
     */
    public Path dataDirectory(int node) {
        return nodes.get(node).directory();
    }

    /**
     * Stops a node gracefully and keeps the node's data. If the node is already stopped, this method has no effect. To
     * simulate a crash, call {@link #cutOff} first, so that the node cannot hand over any work to other nodes.
     *
     * @param node the number of the node
     * @throws IllegalArgumentException if the node {@linkplain Builder#keepRunning must keep running}
     */
    public synchronized void stop(int node) {
        if (keptRunning.contains(node)) {
            throw new IllegalArgumentException("Node " + node + " cannot be stopped, because the application holds"
                    + " references to this node. Call cutOff(" + node + "), or stop another node.");
        }
        disturbed = true;
        nodes.get(node).stop();
    }

    /**
     * Starts a node again with the same data and the same address. If the node is running, the node is stopped first. A
     * restart does not undo {@link #cutOff}. This method does not {@linkplain #awaitReady wait} until the node can
     * serve requests.
     *
     * @param node the number of the node
     * @return the new object for the node
     * @throws IllegalArgumentException if the node {@linkplain Builder#keepRunning must keep running}
     * @throws IllegalStateException if the cluster is closed
     */
    public synchronized ElastickvNode restart(int node) {
        if (closed) {
            throw new IllegalStateException("The test cluster is closed. Start a new cluster.");
        }
        stop(node);
        start(List.of(nodes.get(node)));
        return node(node);
    }

    /**
     * Silently drops all messages between a node and all other nodes, as a failed network does. The node keeps running.
     * In a single-node cluster, the node also keeps serving requests.
     *
     * @param node the number of the node
     */
    public synchronized void cutOff(int node) {
        disturbed = true;
        cutOff.add(nodes.get(node));
        network.kill(nodes.get(node).name());
    }

    /**
     * Undoes {@link #cutOff}. This method does not {@linkplain #awaitReady wait} until the node can serve requests.
     *
     * @param node the number of the node
     */
    public synchronized void reconnect(int node) {
        cutOff.remove(nodes.get(node));
        network.revive(nodes.get(node).name());
    }

    /**
     * Reconnects all nodes, restarts the stopped nodes, and waits until the cluster is ready. The stored data does not
     * change. This method does nothing if the cluster is closed. The method also does nothing if all nodes have stayed
     * running and connected since the last call.
     */
    public synchronized void recover() {
        if (disturbed && !closed) {
            IntStream.range(0, size()).forEach(this::reconnect);
            start(nodes.stream().filter(node -> !node.isRunning()).toList());
            awaitReady();
            disturbed = false;
        }
    }

    /**
     * Waits up to a minute until the nodes see each other and can serve requests. Nodes that are stopped or cut off are
     * ignored.
     *
     * @throws IllegalStateException if the nodes do not see each other in time, or the thread is interrupted
     * @throws io.elastickv.api.ElastickvException if a node cannot serve requests in time, for example because a
     *     majority of the nodes is stopped
     */
    public synchronized void awaitReady() {
        long deadlineNanos = System.nanoTime() + READY_TIMEOUT.toNanos();
        List<ElastickvNode> connected = nodes.stream()
                .filter(node -> node.isRunning() && !cutOff.contains(node))
                .map(TestNode::node)
                .toList();
        List<String> names = connected.stream().map(ElastickvNode::name).toList();
        for (ElastickvNode node : connected) {
            awaitContact(node, names, deadlineNanos);
            node.awaitReady(Duration.ofNanos(Math.max(1_000_000, deadlineNanos - System.nanoTime())));
        }
    }

    private static void awaitContact(ElastickvNode node, List<String> names, long deadlineNanos) {
        while (!node.cluster().nodes().stream()
                .filter(other -> other.state() == NodeInfo.State.UP)
                .map(NodeInfo::name)
                .toList()
                .containsAll(names)) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IllegalStateException("Node " + node.name() + " has not reached all of " + names + " within "
                        + READY_TIMEOUT.toSeconds() + " seconds. See the nodes' log for the cause.");
            }
            try {
                Thread.sleep(10);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("Interrupted while waiting for the test cluster", e);
            }
        }
    }

    /** Closes all nodes, releases the ports and deletes the data directories. Further calls have no effect. */
    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        try {
            IntStream.range(0, size()).forEach(this::reconnect);
            concurrently(nodes, TestNode::discard);
        } finally {
            deleteData();
        }
    }

    private void deleteData() {
        try {
            FileTrees.delete(directory);
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot delete the test cluster's directory " + directory, e);
        }
    }

    /**
     * Runs an action for each node on a separate thread, and waits for all threads. Starting or stopping the nodes one
     * after another would be slow, because each node would wait for the other nodes.
     */
    private static void concurrently(List<TestNode> nodes, Consumer<TestNode> action) {
        CompletableFuture<?>[] results = nodes.stream()
                .map(node -> CompletableFuture.runAsync(
                        () -> action.accept(node), task -> new Thread(task, "test-cluster-" + node.name()).start()))
                .toArray(CompletableFuture<?>[]::new);
        try {
            CompletableFuture.allOf(results).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
