package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.Watch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Uses plain operations, a map, a watch, a lock and transactions through one node, and records every failure. Each
 * iteration increments shared counters, so the counters must equal the total number of iterations of all loads. Only
 * the API of commit 385b628a is used, because this class also runs with that commit's library.
 */
final class ServicesLoad implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final int MAX_ITERATIONS = 1_000_000;
    private static final Bytes PLAIN = Bytes.utf8("services-plain");

    private final ElastickvNode node;
    private final KeyValueStore store;
    private final DistributedMap<String, Long> counters;
    private final DistributedMap<String, Long> progress;
    private final String id = UUID.randomUUID().toString();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final AtomicLong completed = new AtomicLong();
    private final AtomicLong watched = new AtomicLong();
    private final Watch.Registration watching;
    private final Thread thread = new Thread(this::run, "services-load");
    private volatile boolean stopping;
    private long lastToken;

    private ServicesLoad(ElastickvNode node) {
        this.node = node;
        this.store = node.store().withTimeout(TIMEOUT);
        this.counters = counters(node);
        this.progress = node.map("progress", Codecs.utf8(), Codecs.int64()).withTimeout(TIMEOUT);
        Watch<String, Long> watch = progress.watch();
        this.watching = watch.from(watch.now()).listen(this::onChange, error -> failures.add("watch: " + error));
    }

    static ServicesLoad start(ElastickvNode node) {
        ServicesLoad load = new ServicesLoad(node);
        load.thread.setDaemon(true);
        load.thread.start();
        return load;
    }

    /** Returns the values of the shared counters. */
    static List<Long> totals(ElastickvNode node) {
        List<Long> totals = new ArrayList<>();
        totals.add(Long.valueOf(node.store().get(PLAIN).orElseThrow().value().toUtf8()));
        for (String key : List.of("locked", "left", "right")) {
            totals.add(counters(node).get(key).orElseThrow());
        }
        return totals;
    }

    private static DistributedMap<String, Long> counters(ElastickvNode node) {
        return node.map("counters", Codecs.utf8(), Codecs.int64()).withTimeout(TIMEOUT);
    }

    private void run() {
        try {
            while (!stopping && completed.get() < MAX_ITERATIONS) {
                store.increment(PLAIN, 1);
                incrementUnderLock();
                store.transact(tx -> {
                    long left = tx.get(counters, "left").orElse(0L);
                    assertThat(tx.get(counters, "right").orElse(0L)).isEqualTo(left);
                    tx.put(counters, "left", left + 1);
                    tx.put(counters, "right", left + 1);
                    return left;
                });
                progress.put(id, completed.get() + 1);
                completed.incrementAndGet();
            }
        } catch (RuntimeException | InterruptedException | AssertionError e) {
            failures.add(e.toString());
        }
    }

    /** Only the lock prevents a lost update here. */
    private void incrementUnderLock() throws InterruptedException {
        try (Grant grant = node.coordination()
                .withLease(TIMEOUT)
                .mutex("services")
                .tryAcquire(TIMEOUT)
                .orElseThrow()) {
            assertThat(grant.fence().token()).isGreaterThan(lastToken);
            lastToken = grant.fence().token();
            counters.put("locked", counters.get("locked").orElse(0L) + 1);
        }
    }

    private void onChange(Change<String, Long> change) {
        if (change.kind() != Change.Kind.PUT) {
            failures.add("the watch delivered " + change.kind());
        } else if (id.equals(change.key())
                && !Long.valueOf(watched.incrementAndGet()).equals(change.value())) {
            failures.add("the watch delivered " + change.value() + " instead of " + watched);
        }
    }

    /** Waits for several more iterations, and fails if any operation has failed. */
    void awaitProgress() {
        long target = completed.get() + 3;
        await().atMost(TIMEOUT).until(() -> completed.get() >= target || !failures.isEmpty());
        assertThat(failures).isEmpty();
    }

    /** Stops the load, checks that nothing has failed or is missing, and returns the number of iterations. */
    long stopAndCheck() {
        awaitProgress();
        stopping = true;
        await().atMost(TIMEOUT).until(() -> !thread.isAlive());
        await().atMost(TIMEOUT).until(() -> watched.get() == completed.get() || !failures.isEmpty());
        close();
        assertThat(failures).isEmpty();
        return completed.get();
    }

    @Override
    public void close() {
        stopping = true;
        watching.close();
    }
}
