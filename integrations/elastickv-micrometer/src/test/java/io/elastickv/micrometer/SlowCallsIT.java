package io.elastickv.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.FencedLock;
import io.elastickv.api.Grant;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.TestSettings;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.node.base.NodeEnvironment;
import io.elastickv.embedded.internal.raft.GatedFiles;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.opentelemetry.api.common.AttributeKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Delays calls on real nodes, and finds each cause in the log and in an exported span. */
class SlowCallsIT {

    private static final Bytes KEY = Bytes.utf8("private-key");
    private static final Bytes VALUE = Bytes.utf8("private-value");
    private static final Duration TIMEOUT = Duration.ofMillis(1_500);
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final ExportedSpans spans = new ExportedSpans();
    private final Machine machine = new Machine();
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.elastickv.slow");
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    /** A machine whose disk can hang, and whose clock can run at an eighth of its speed. */
    private static final class Machine extends NodeEnvironment {
        final GatedFiles disk = new GatedFiles();
        private long realNanos = System.nanoTime();
        private long shownNanos = realNanos;
        private boolean slow;

        @Override
        public <T> T adapt(Class<T> type, T part) {
            return type == NodeFiles.class ? type.cast(disk) : part;
        }

        @Override
        public synchronized long nanoTime() {
            return shownNanos + (System.nanoTime() - realNanos) / (slow ? 8 : 1);
        }

        synchronized void slowClock(boolean slowly) {
            shownNanos = nanoTime();
            realNanos = System.nanoTime();
            slow = slowly;
        }
    }

    @BeforeEach
    void captureLog() {
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(log);
    }

    @AfterEach
    void releaseLog() {
        logger.detachAppender(log);
        logger.setLevel(null);
    }

    @Test
    void aCallThatWaitsForALeader() {
        try (LocalCluster cluster = start(1)) {
            ElastickvNode client = observe(cluster.startClient("client"));
            client.store().put(KEY, VALUE);
            cluster.stop(0);
            spans.clear();
            assertThatThrownBy(() -> client.store().withTimeout(TIMEOUT).put(KEY, VALUE))
                    .isInstanceOf(ElastickvException.class);
            assertCause("elastickv put", "leader", "waited for a leader");
        }
    }

    @Test
    void aCallThatWaitsForALock() throws InterruptedException {
        try (LocalCluster cluster = start(1);
                Grant held =
                        cluster.node(0).coordination().mutex("private-lock").acquire()) {
            FencedLock lock = observe(cluster.node(0)).coordination().lock("private-lock");
            assertThat(lock.tryLock(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)).isFalse();
            assertCause("elastickv lock.try-lock", "lock", "waited for a lock");
        }
    }

    @Test
    void aCallThatWaitsForALeaseHolder() {
        try (LocalCluster cluster = start(3)) {
            cluster.transferLeadership(0, 0);
            KeyValueStore store = observe(cluster.node(0)).store();
            cluster.store(0).put(KEY, VALUE);
            await().atMost(PATIENCE)
                    .until(() -> NodeInternals.of(cluster.node(0)).isActive(ClusterFeature.READ_LEASES));
            // A lease lasts only 250 ms, in which a busy test machine might not even start the write.
            machine.slowClock(true);
            await().atMost(PATIENCE)
                    .until(() -> cluster.store(2).get(KEY).isPresent()
                            && NodeInternals.of(cluster.node(2)).getUnderLease(KEY) != null);
            cluster.isolate(2);
            store.put(KEY, VALUE);
            machine.slowClock(false);
            assertCause("elastickv put", "lease_holder", "waited for a lease holder");
        }
    }

    @Test
    void aCallThatWaitsForTheDisk() {
        try (LocalCluster cluster = start(1)) {
            KeyValueStore store = observe(cluster.node(0)).store();
            // After quick syncs, the event loop syncs the log itself, so that even the timeout cannot end the call.
            for (int i = 0; i < 20; i++) {
                store.put(KEY, VALUE);
            }
            spans.clear();
            machine.disk.shut();
            CompletableFuture<Long> put = store.async().put(KEY, VALUE);
            CompletableFuture.delayedExecutor(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .execute(machine.disk::open);
            put.join();
            assertCause("elastickv put", "disk", "waited for the disk");
        }
    }

    @Test
    void aCallThatWaitsForTheMeetingPlace(@TempDir Path directory) throws IOException {
        Path share = Files.createDirectory(directory.resolve("share"));
        Path mount = Files.createSymbolicLink(directory.resolve("mount"), share);
        try (ElastickvNode node = Elastickv.builder()
                .disposable()
                .shards(1)
                .storage(StorageEngine.HEAP)
                .address("127.0.0.1", FreePorts.choose())
                .meetingPlace(MeetingPlace.directory(mount.resolve("place")))
                .waitForMeetingPlace(MeetingPlaceWait.WHEN_ALONE)
                .start()) {
            node.awaitReady(PATIENCE);
            node.store().withTimeout(PATIENCE).put(KEY, VALUE);
            Files.move(Files.createFile(directory.resolve("file")), mount, StandardCopyOption.ATOMIC_MOVE);
            assertThatThrownBy(() -> observe(node).store().withTimeout(TIMEOUT).put(KEY, VALUE))
                    .isInstanceOf(ElastickvException.class);
            Files.move(
                    Files.createSymbolicLink(directory.resolve("link"), share), mount, StandardCopyOption.ATOMIC_MOVE);
            assertCause("elastickv put", "meeting_place", "waited for the meeting place");
        }
    }

    private LocalCluster start(int nodes) {
        return LocalCluster.builder()
                .nodes(nodes)
                .shards(1)
                .customize((number, builder) ->
                        TestSettings.environment(builder, machine).leaseReads())
                .startAndAwaitReady();
    }

    private ElastickvNode observe(ElastickvNode node) {
        return ObservedStores.observeNode(node, spans.registry());
    }

    private void assertCause(String span, String label, String phrase) {
        assertThat(spans.named(span).getAttributes().get(AttributeKey.stringKey("elastickv.waited_for")))
                .isEqualTo(label);
        assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .anyMatch(line -> line.contains(phrase))
                .noneMatch(line -> line.contains("private"));
    }
}
