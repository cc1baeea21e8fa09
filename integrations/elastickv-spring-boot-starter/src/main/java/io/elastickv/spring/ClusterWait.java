package io.elastickv.spring;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterListener;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays the startup of the application until the node serves, so that beans can use the cluster while they initialize.
 * The application starts in any case, because an operator may need its probes and its node.
 */
final class ClusterWait {

    static final Duration DISPOSABLE_DEFAULT = Duration.ofMinutes(2);

    private static final Logger LOG = LoggerFactory.getLogger(ClusterWait.class);
    private static final Duration ATTEMPT = Duration.ofSeconds(2);
    private static final long PAUSE_MILLIS = 50;
    private static final Bytes ANY_KEY = Bytes.utf8("elastickv");

    private ClusterWait() {}

    /**
     * Waits until the node serves, has failed or needs an operator, but at most for the given time.
     *
     * @param acceptsLoss whether the node continues by itself after it has reported a lost majority
     */
    static void await(ElastickvNode node, Duration limit, boolean acceptsLoss) {
        long startNanos = System.nanoTime();
        CountDownLatch stuck = new CountDownLatch(1);
        try (ClusterListener.Registration ignored = node.cluster().subscribe(event -> {
            if (event instanceof ClusterEvent.NodeFailed
                    || (event instanceof ClusterEvent.MajorityLost && !acceptsLoss)) {
                stuck.countDown();
            }
        })) {
            String problem = problem(node);
            while (!problem.isEmpty()
                    && limit.compareTo(Duration.ofNanos(System.nanoTime() - startNanos)) > 0
                    && !stuck.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
                problem = problem(node);
            }
            if (!problem.isEmpty()) {
                LOG.warn("The application starts although Elastickv does not serve yet: {}", problem);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static String problem(ElastickvNode node) {
        try {
            node.store().withTimeout(ATTEMPT).metadata(ANY_KEY);
            return "";
        } catch (ElastickvException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
