package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node that the application contexts of one JVM share, as they would share a database. Spring's test framework keeps
 * one context open while it starts the next, and both have the same data directory and port. The last context to
 * release the node closes it. Thread-safe.
 */
final class SharedNode {
    private static final Logger LOG = LoggerFactory.getLogger(SharedNode.class);
    private static final Map<Object, SharedNode> RUNNING = new HashMap<>();

    private final Object identity;
    private final ElastickvNode node;

    /** Guarded by the class's lock. */
    private int users = 1;

    private SharedNode(Object identity, ElastickvNode node) {
        this.identity = identity;
        this.node = node;
    }

    /**
     * Starts a node, or joins the users of the running node with the same identity. The start is tried first, because a
     * customizer may have given the builder a directory and a port that the identity does not show.
     */
    static synchronized SharedNode acquire(Object identity, Elastickv builder) {
        try {
            SharedNode started = new SharedNode(identity, builder.start());
            RUNNING.put(identity, started);
            return started;
        } catch (RuntimeException e) {
            SharedNode running = RUNNING.get(identity);
            if (running == null || e instanceof IllegalArgumentException) {
                throw e;
            }
            LOG.info(
                    "Another application context in this JVM already runs the node {}. Both contexts share the node,"
                            + " its data and the first context's node settings.",
                    running.node.name());
            running.users++;
            return running;
        }
    }

    ElastickvNode node() {
        return node;
    }

    void release() {
        synchronized (SharedNode.class) {
            if (--users == 0) {
                RUNNING.remove(identity, this);
                node.close();
            }
        }
    }
}
