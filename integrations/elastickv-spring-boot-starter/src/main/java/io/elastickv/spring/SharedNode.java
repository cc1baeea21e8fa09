package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.internal.shared.DirectoryInUseException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node that several application contexts in one JVM share, as they would share a database. The node is closed when
 * the last context releases it. Thread-safe.
 *
 * <p>Sharing is needed in tests, because Spring's test framework keeps one context open while starting the next. Both
 * contexts have the same data directory and port, so the second context cannot start its own node.
 */
final class SharedNode {
    private static final Logger LOG = LoggerFactory.getLogger(SharedNode.class);
    private static final List<SharedNode> RUNNING = new ArrayList<>();

    private final Object identity;
    private final ElastickvNode node;

    /** Readable without the class's lock, which another context holds while its own node starts or closes. */
    private final AtomicInteger users = new AtomicInteger(1);

    private SharedNode(Object identity, ElastickvNode node) {
        this.identity = identity;
        this.node = node;
    }

    /**
     * Starts a node. If a node in this JVM already uses the data directory, returns that running node for sharing. The
     * running node is found by {@code identity}, which is derived from the properties.
     *
     * <p>This method always tries to start a new node before it considers sharing a running one, even if their
     * {@code identity} is equal. The identity reflects only the configuration properties, and the application's
     * {@code ElastickvCustomizer} beans can override those. Two contexts with equal properties may thus use different
     * directories and ports, and then need separate nodes.
     *
     * <p>If the start fails because the data directory is in use, this method looks for a running node with the given
     * identity. A single match is shared. With several matches, this method cannot tell which node uses the directory,
     * and rethrows the exception of the failed start.
     */
    static synchronized SharedNode acquire(Object identity, Elastickv builder) {
        try {
            SharedNode started = new SharedNode(identity, builder.start());
            RUNNING.add(started);
            return started;
        } catch (DirectoryInUseException e) {
            List<SharedNode> candidates = RUNNING.stream()
                    .filter(other -> other.identity.equals(identity))
                    .toList();
            if (candidates.size() != 1) {
                throw e;
            }
            SharedNode running = candidates.get(0);
            LOG.info(
                    "Another application context in this JVM already runs the node {}. Both contexts share the node,"
                            + " its data and the first context's node settings.",
                    running.node.name());
            running.users.incrementAndGet();
            return running;
        }
    }

    ElastickvNode node() {
        return node;
    }

    /** Prepares the node for its stop, unless another context uses the node too. */
    void prepareToStop() {
        if (users.get() == 1) {
            node.prepareToStop(Duration.ZERO);
        }
    }

    void release() {
        synchronized (SharedNode.class) {
            if (users.decrementAndGet() == 0) {
                RUNNING.remove(this);
                node.close();
            }
        }
    }
}
