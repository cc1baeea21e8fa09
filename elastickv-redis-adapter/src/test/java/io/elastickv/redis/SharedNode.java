package io.elastickv.redis;

import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A real node with four shards and a Redis adapter, which the tests of one class share. The test class must declare
 * {@code @ExtendWith(SharedNode.class)}. A test that changes a setting of the adapter must restore the setting.
 *
 * <p>The node starts on first use, and stops after the last test of the class. A node that kept running would disturb
 * other test classes, which check that no thread is left after they have closed their own nodes.
 */
public final class SharedNode implements BeforeAllCallback, AfterAllCallback {

    /** The adapter's timeout, which is long enough for a starved machine. */
    public static final Duration TIMEOUT = Duration.ofSeconds(60);

    private record Running(LocalCluster cluster, RedisAdapter adapter) {}

    private static int openClasses;
    private static Running running;

    @Override
    public void beforeAll(ExtensionContext context) {
        synchronized (SharedNode.class) {
            openClasses++;
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        synchronized (SharedNode.class) {
            if (--openClasses == 0 && running != null) {
                Running stopping = running;
                running = null;
                stopping.adapter().close();
                stopping.cluster().close();
            }
        }
    }

    private static synchronized Running running() {
        if (openClasses == 0) {
            throw new IllegalStateException("Add @ExtendWith(SharedNode.class) to the test class.");
        }
        if (running == null) {
            LocalCluster cluster = LocalCluster.builder().nodes(1).shards(4).startAndAwaitReady();
            ElastickvNode node = cluster.node(0);
            running = new Running(
                    cluster,
                    RedisAdapter.builder(node)
                            .bind("127.0.0.1", 0)
                            .timeout(TIMEOUT)
                            .start());
            await().atMost(TIMEOUT).until(NodeInternals.of(node)::supportsCollections);
        }
        return running;
    }

    /** Returns the node. The caller must not close the node. */
    public static ElastickvNode node() {
        return running().cluster().node(0);
    }

    /** Returns the adapter. The caller must not close the adapter. */
    public static RedisAdapter adapter() {
        return running().adapter();
    }

    /** Opens a connection to the adapter. */
    public static RawClient connect() throws IOException {
        return new RawClient(adapter().address());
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
