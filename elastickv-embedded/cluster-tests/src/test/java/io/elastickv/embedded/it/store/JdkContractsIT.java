package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.google.common.collect.testing.ConcurrentMapTestSuiteBuilder;
import com.google.common.collect.testing.TestStringMapGenerator;
import com.google.common.collect.testing.features.CollectionFeature;
import com.google.common.collect.testing.features.CollectionSize;
import com.google.common.collect.testing.features.MapFeature;
import io.elastickv.api.Change;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Watch;
import io.elastickv.embedded.LocalCluster;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import junit.framework.TestFailure;
import junit.framework.TestResult;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.reactivestreams.FlowAdapters;
import org.reactivestreams.tck.TestEnvironment;
import org.reactivestreams.tck.flow.FlowPublisherVerification;

/** Runs published conformance suites for the JDK interfaces that maps and watches implement. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class JdkContractsIT {
    private final AtomicInteger names = new AtomicInteger();
    private LocalCluster cluster;

    @BeforeAll
    void startNode() {
        cluster = LocalCluster.builder().nodes(1).shards(2).startAndAwaitReady();
    }

    @AfterAll
    void closeNode() {
        cluster.close();
    }

    private DistributedMap<String, String> newMap(ElastickvNode node) {
        return node.map("m" + names.incrementAndGet(), Codecs.utf8(), Codecs.utf8());
    }

    @Test
    void theViewOfAMapPassesGuavasSuiteForConcurrentMaps() {
        TestResult result = new TestResult();
        ConcurrentMapTestSuiteBuilder.using(new TestStringMapGenerator() {
                    @Override
                    protected Map<String, String> create(Map.Entry<String, String>[] entries) {
                        Map<String, String> view = newMap(cluster.node(0)).asMap();
                        Stream.of(entries).forEach(entry -> view.put(entry.getKey(), entry.getValue()));
                        return view;
                    }
                })
                .named("asMap")
                .withFeatures(
                        MapFeature.GENERAL_PURPOSE, CollectionFeature.SUPPORTS_ITERATOR_REMOVE, CollectionSize.ANY)
                .createTestSuite()
                .run(result);

        assertThat(Collections.list(result.failures()))
                .extracting(TestFailure::trace)
                .isEmpty();
        assertThat(Collections.list(result.errors()))
                .extracting(TestFailure::trace)
                .isEmpty();
        assertThat(result.runCount()).isGreaterThan(900);
    }

    /** Runs the rules of the Reactive Streams TCK that do not need a finite stream. */
    @TestFactory
    Stream<DynamicTest> aWatchKeepsTheRulesOfPublishers() {
        return Stream.of(
                        "101_subscriptionRequestMustResultInTheCorrectNumberOfProducedElements",
                        "109_subscribeThrowNPEOnNullSubscriber",
                        "109_mustIssueOnSubscribeForNonNullSubscriber",
                        "109_mayRejectCallsToSubscribeIfPublisherIsUnableOrUnwillingToServeThem"
                                + "RejectionMustTriggerOnErrorAfterOnSubscribe",
                        "302_mustAllowSynchronousRequestCallsFromOnNextAndOnSubscribe",
                        "303_mustNotAllowUnboundedRecursion",
                        "306_afterSubscriptionIsCancelledRequestMustBeNops",
                        "307_afterSubscriptionIsCancelledAdditionalCancelationsMustBeNops",
                        "309_requestZeroMustSignalIllegalArgumentException",
                        "309_requestNegativeNumberMustSignalIllegalArgumentException",
                        "312_cancelMustMakeThePublisherToEventuallyStopSignaling")
                .map(rule -> dynamicTest(rule, () -> {
                    try {
                        Watches.class.getMethod("required_spec" + rule).invoke(new Watches());
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }

    /**
     * Checks rule 3.13 of Reactive Streams: a publisher must drop its reference to a subscriber that has cancelled.
     * This test replaces the TCK's test, which gives the garbage collector only 100 ms to report the result.
     */
    @Test
    void aCancelledWatchDropsItsSubscriber() throws InterruptedException {
        Flow.Publisher<Change<String, String>> publisher = new Watches().createFlowPublisher(3);
        WeakReference<?> subscriber = receiveOneChangeAndCancel(publisher);
        try {
            await().atMost(Duration.ofSeconds(30))
                    .pollInterval(Duration.ofMillis(100))
                    .until(() -> {
                        System.gc();
                        return subscriber.refersTo(null);
                    });
        } finally {
            Reference.reachabilityFence(publisher);
        }
    }

    private static <T> WeakReference<?> receiveOneChangeAndCancel(Flow.Publisher<T> publisher)
            throws InterruptedException {
        TestEnvironment environment = new TestEnvironment(30_000, 50, 50);
        TestEnvironment.ManualSubscriber<T> subscriber =
                environment.newManualSubscriber(FlowAdapters.toPublisher(publisher));
        subscriber.requestNextElement();
        subscriber.cancel();
        environment.verifyNoAsyncErrorsNoDelay();
        return new WeakReference<>(subscriber);
    }

    private final class Watches extends FlowPublisherVerification<Change<String, String>> {
        /**
         * Waits 10 s for expected signals, and 50 ms for signals that must not occur. The TCK looks for an expected
         * error only once, after the poll interval, so that interval must be long.
         */
        Watches() {
            super(new TestEnvironment(10_000, 50, 3_000));
        }

        @Override
        public Flow.Publisher<Change<String, String>> createFlowPublisher(long changes) {
            DistributedMap<String, String> map = newMap(cluster.node(0));
            Watch<String, String> watch = map.watch().from(map.watch().now());
            LongStream.range(0, changes).forEach(i -> map.put("k", "v" + i));
            return watch;
        }

        @Override
        public Flow.Publisher<Change<String, String>> createFailedFlowPublisher() {
            try (ElastickvNode closed = cluster.startClient("closed")) {
                return newMap(closed).watch();
            }
        }
    }
}
