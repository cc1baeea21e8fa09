package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.NotAppliedException;
import io.elastickv.embedded.history.HistoryRecorder;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.raft.LeaseKeeper;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the registers of a {@link RegisterLoad} on each node, so often that the followers hold read leases and the
 * other nodes hold key leases.
 *
 * <p>Only one read of each burst is recorded, which keeps the history small enough for the checker. A reader waits
 * neither for writes nor for other readers, so a node that is cut off is read until its lease ends.
 */
public final class LeaseReaders implements AutoCloseable {
    /** The system property that turns read leases on in the tests with random faults. */
    public static final String PROPERTY = "elastickv.chaos.leases";

    private static final long PAUSE_NANOS = 20_000_000;
    private static final int BURST = 32;
    private static final Duration TIMEOUT = Duration.ofMillis(1_500);

    private final HistoryRecorder recorder;
    private final Map<String, RegisterReader> readers = new HashMap<>();
    private final AtomicLong followerReads = new AtomicLong();
    private final AtomicLong keyLeaseReads = new AtomicLong();
    private final CompletableFuture<Void> ended;
    private volatile boolean stop;

    /** Starts to read. The arguments are those of the {@link RegisterLoad}. */
    public LeaseReaders(Supplier<List<ElastickvNode>> nodes, String keyPrefix, int keys, HistoryRecorder recorder) {
        this.recorder = recorder;
        this.ended = CompletableFuture.runAsync(
                () -> run(nodes, keyPrefix, keys), task -> new Thread(task, "lease-readers").start());
    }

    private void run(Supplier<List<ElastickvNode>> nodes, String keyPrefix, int keys) {
        while (!stop) {
            for (ElastickvNode node : nodes.get()) {
                for (int i = 0; i < keys; i++) {
                    String key = keyPrefix + i;
                    readers.computeIfAbsent(node.name() + "/" + key, unused -> new RegisterReader(key))
                            .readOn(node);
                }
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        readers.values().forEach(reader -> reader.burst.join());
    }

    /** Returns the number of recorded reads that began on a follower with a valid lease. */
    public long followerReads() {
        return followerReads.get();
    }

    /** Returns the number of recorded reads that began under a key lease. */
    public long keyLeaseReads() {
        return keyLeaseReads.get();
    }

    /** Waits for the reads in flight, and fails if any read has thrown an undocumented exception. */
    @Override
    public void close() {
        stop = true;
        assertThat(ended).succeedsWithin(Duration.ofSeconds(30));
    }

    private static @Nullable Void requireDocumented(Throwable failure) {
        assertThat(failure instanceof CompletionException ? failure.getCause() : failure)
                .isInstanceOf(NotAppliedException.class);
        return null;
    }

    private final class RegisterReader {
        final HistoryRecorder.Client client = recorder.client();
        final Bytes key;

        /** A key in the same slot whose reads earn the lease without ever waiting for a write. */
        final Bytes unwritten;

        CompletableFuture<Void> burst = CompletableFuture.completedFuture(null);

        RegisterReader(String key) {
            this.key = Bytes.utf8(key);
            this.unwritten = Bytes.utf8("{" + key + "}unwritten");
        }

        void readOn(ElastickvNode node) {
            if (!burst.isDone() || burst.isCompletedExceptionally()) {
                return;
            }
            for (ShardHost host : ((EmbeddedNode) node).hosts().values()) {
                LeaseKeeper leases = host.group().leases();
                if (leases != null && host.stateMachine().ownership().slots().contains(KeySlot.of(key))) {
                    if (leases.validLease() != null && host.group().status().role() != Role.LEADER) {
                        followerReads.incrementAndGet();
                    }
                    read(node, unwritten);
                    return;
                }
            }
            if (NodeInspection.router((EmbeddedNode) node).leasedReads().get(key.toByteArray()) != null) {
                keyLeaseReads.incrementAndGet();
            }
            read(node, key);
        }

        private void read(ElastickvNode node, Bytes repeated) {
            AsyncKeyValueStore store = node.store().withTimeout(TIMEOUT).async();
            HistoryRecorder.Call call = client.read(key.toUtf8());
            burst = store.get(key)
                    .whenComplete((seen, failure) -> {
                        if (failure == null) {
                            call.saw(seen.map(found -> found.value().toUtf8()).orElse(null));
                        } else {
                            call.notApplied();
                        }
                    })
                    .thenCompose(seen -> CompletableFuture.allOf(Stream.generate(() -> store.get(repeated))
                            .limit(BURST)
                            .toArray(CompletableFuture<?>[]::new)))
                    .exceptionally(LeaseReaders::requireDocumented);
        }
    }
}
