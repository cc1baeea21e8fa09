package io.elastickv.vertx;

import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.shareddata.SharedData;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.tests.eventbus.ClusteredEventBusTest;
import io.vertx.tests.eventbus.ClusteredEventBusWithSSLTest;
import io.vertx.tests.eventbus.FaultToleranceTest;
import io.vertx.tests.eventbus.NodeInfoTest;
import io.vertx.tests.eventbus.ReplyFailureErrorTest;
import io.vertx.tests.eventbus.WrappedClusterManager;
import io.vertx.tests.ha.ComplexHATest;
import io.vertx.tests.ha.HATest;
import io.vertx.tests.shareddata.ClusteredAsyncMapTest;
import io.vertx.tests.shareddata.ClusteredAsynchronousLockTest;
import io.vertx.tests.shareddata.ClusteredSharedCounterTest;
import io.vertx.tests.tracing.ClusteredEventBusTracerTest;
import io.vertx.tests.tracing.ClusteredEventBusTracingTest;
import java.util.List;
import org.junit.ClassRule;
import org.junit.Rule;
import org.junit.Test;
import org.junit.experimental.runners.Enclosed;
import org.junit.rules.TestRule;
import org.junit.runner.RunWith;

/** All of Vert.x's tests that accept a cluster manager. Runs only with {@code -Dit.test=VertxSuite}. */
@RunWith(Enclosed.class)
public final class VertxSuite {
    @ClassRule
    public static final TestRule CLUSTER = TestNodes.CLUSTER;

    public static final class FaultTolerance extends FaultToleranceTest {
        @Rule(order = 1)
        public final TestRule cleanup = TestNodes.NODES;

        @Override
        protected ClusterManager getClusterManager() {
            return TestNodes.NODES.manager();
        }

        @Override
        protected List<String> getExternalNodeSystemProperties() {
            return ChildProcess.options(TestNodes.NODES.cluster);
        }
    }

    public static final class Maps extends ClusteredAsyncMapTest {
        @Rule(order = 1)
        public final TestRule cleanup = TestNodes.NODES;

        @Override
        protected ClusterManager getClusterManager() {
            return TestNodes.NODES.manager();
        }
    }

    public static final class Locks extends ClusteredAsynchronousLockTest {
        @Rule(order = 1)
        public final TestRule cleanup = TestNodes.NODES;

        @Override
        protected ClusterManager getClusterManager() {
            return TestNodes.NODES.manager();
        }

        // Vert.x's version allows 10 ms for a release and an acquisition, which a busy machine exceeds.
        @Test
        @Override
        public void testReleaseTwice() {
            SharedData data = getVertx().sharedData();
            Lock first = data.getLock("foo").await();
            Future<Lock> second = data.getLock("foo");
            first.release();
            first.release();
            second.await();

            first.release();

            assertTrue(data.getLockWithTimeout("foo", 500)
                    .transform(third -> Future.succeededFuture(third.failed()))
                    .await());
        }

        // Vert.x ignores the next two tests only because its fake manager cannot pass them.
        @Test
        @Override
        public void testLockReleasedForClosedNode() throws Exception {
            super.testLockReleasedForClosedNode();
        }

        @Test
        @Override
        public void testLockReleasedForKilledNode() throws Exception {
            super.testLockReleasedForKilledNode();
        }
    }

    public static final class Counters extends ClusteredSharedCounterTest {
        @Rule(order = 1)
        public final TestRule cleanup = TestNodes.NODES;

        @Override
        protected ClusterManager getClusterManager() {
            return TestNodes.NODES.manager();
        }
    }

    public static final class Bus extends ClusteredEventBusTest {
        @Rule(order = 1)
        public final TestRule cleanup = TestNodes.NODES;

        @Override
        protected ClusterManager getClusterManager() {
            return TestNodes.NODES.manager();
        }
    }

    public static final class BusWithTls extends ClusteredEventBusWithSSLTest {
        @Rule(order = 1)
        public final TestRule cleanup = TestNodes.NODES;

        @Override
        protected ClusterManager getClusterManager() {
            return TestNodes.NODES.manager();
        }
    }

    public static final class ReplyFailures extends ReplyFailureErrorTest {
        @Rule(order = 1)
        public final TestRule cleanup = TestNodes.NODES;

        @Override
        protected ClusterManager getClusterManager() {
            return TestNodes.NODES.manager();
        }
    }

    public static final class Tracer extends ClusteredEventBusTracerTest {
        @Rule(order = 1)
        public final TestRule cleanup = TestNodes.NODES;

        @Override
        protected ClusterManager getClusterManager() {
            return TestNodes.NODES.manager();
        }
    }

    public static final class Tracing extends ClusteredEventBusTracingTest {
        @Rule(order = 1)
        public final TestRule cleanup = TestNodes.NODES;

        @Override
        protected ClusterManager getClusterManager() {
            // These tests send without waiting for the consumer, because Vert.x's fake manager registers at once.
            return new WrappedClusterManager(TestNodes.NODES.manager()) {
                @Override
                public void addRegistration(String address, RegistrationInfo consumer, Completable<Void> promise) {
                    Future.<Void>future(added -> super.addRegistration(address, consumer, added))
                            .await();
                    promise.succeed();
                }
            };
        }
    }

    public static final class NodeInfos extends NodeInfoTest {
        @Rule(order = 1)
        public final TestRule cleanup = TestNodes.NODES;

        @Override
        protected ClusterManager getClusterManager() {
            return TestNodes.NODES.manager();
        }
    }

    public static final class Failover extends HATest {
        @Rule(order = 1)
        public final TestRule cleanup = TestNodes.NODES;

        @Override
        protected ClusterManager getClusterManager() {
            return TestNodes.NODES.manager();
        }
    }

    public static final class ComplexFailover extends ComplexHATest {
        @Rule(order = 1)
        public final TestRule cleanup = TestNodes.NODES;

        @Override
        protected ClusterManager getClusterManager() {
            return TestNodes.NODES.manager();
        }
    }
}
