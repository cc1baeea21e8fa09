package io.elastickv.junit;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.internal.transport.LinkFilter;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One node of a {@link TestCluster}. The node keeps its name, address and directory across restarts. */
final class TestNode {

    private final String name;
    private final Path directory;
    private final ReservedPort port;
    private volatile @Nullable ElastickvNode running;

    TestNode(String name, Path directory) throws IOException {
        this.name = name;
        this.directory = directory;
        this.port = new ReservedPort();
    }

    String name() {
        return name;
    }

    Path directory() {
        return directory;
    }

    String address() {
        return ReservedPort.HOST + ":" + port.port();
    }

    boolean isRunning() {
        return running != null;
    }

    ElastickvNode node() {
        ElastickvNode node = running;
        if (node == null) {
            throw new IllegalStateException("Node " + name + " is stopped. Restart the node first.");
        }
        return node;
    }

    /**
     * Starts the node with the builder's settings, but overrides the node's name, data directory and network settings.
     */
    void start(Elastickv builder, List<String> seeds, LinkFilter network) {
        try {
            Method confine = Elastickv.class.getDeclaredMethod("confineToTest", LinkFilter.class);
            confine.setAccessible(true);
            confine.invoke(builder, network);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("elastickv-junit and elastickv-embedded must have the same version", e);
        }
        builder.name(name)
                .dataDirectory(directory)
                .address(ReservedPort.HOST, port.port())
                .seeds(seeds);
        port.prepareForListening();
        running = builder.start();
    }

    /** Closes the node if it is running. */
    void stop() {
        ElastickvNode node = running;
        running = null;
        if (node != null) {
            node.close();
        }
    }

    /** Closes the node and releases its port. */
    void discard() {
        try (port) {
            stop();
        }
    }
}
