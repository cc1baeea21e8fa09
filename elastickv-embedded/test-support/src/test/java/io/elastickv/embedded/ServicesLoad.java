package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.DistributedSemaphore;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Fence;
import io.elastickv.api.Grant;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.Transaction;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.io.File;
import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Uses plain operations, a map, a watch, locks, transactions and functions through one node, and records every failure.
 * Each iteration increments shared counters. In the end, each counter must equal the total number of iterations of all
 * loads.
 *
 * <p>This class also runs with the released libraries from release 0.1.0 on, and uses only the API of the library that
 * is loaded.
 */
final class ServicesLoad implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final int MAX_ITERATIONS = 1_000_000;
    private static final Codec<Long> NUMBERS = Codecs.int64();
    private static final Bytes PLAIN = Bytes.utf8("services-plain");
    private static final Bytes CALLS = Bytes.utf8("services-calls");
    private static final Bytes UNKNOWN_CALLS = Bytes.utf8("services-unknown-calls");
    private static final Bytes TRANSFERS = Bytes.utf8("services-transfers");
    private static final Bytes LAST_TOKEN = Bytes.utf8("{services}token");

    /**
     * Counters whose writes succeed only while the writer holds the lock (fenced writes). The first counter is in the
     * same slot as the lock.
     */
    private static final List<Bytes> FENCED = List.of(Bytes.utf8("{services}fenced"), Bytes.utf8("services-fenced"));

    /** Accounts in different slots of both shards. The balances add up to 0. */
    private static final List<Bytes> ACCOUNTS =
            List.of(Bytes.utf8("{a}account"), Bytes.utf8("{b}account"), Bytes.utf8("{c}account"));

    /** Counters in both shards that are read often enough to get leases. */
    static final List<Bytes> HOT = List.of(Bytes.utf8("{a}hot"), Bytes.utf8("{b}hot"));

    private static final int READS_PER_WRITE = 25;

    /** The two libraries of an upgrade, which may have the same cluster version. */
    enum Library {
        RELEASE,
        THIS_VERSION;

        /** Returns the library that this process has loaded. The setting {@code patch} lists a release's jars. */
        static Library loaded(Map<String, String> settings) {
            URL source =
                    ClusterVersion.class.getProtectionDomain().getCodeSource().getLocation();
            String jar = Path.of(URI.create(source.toString())).getFileName().toString();
            return settings.getOrDefault("patch", "").contains(File.separator + jar) ? RELEASE : THIS_VERSION;
        }
    }

    /** Further calls for each iteration, which another module provides. */
    interface Work {
        void start(ElastickvNode node, Consumer<String> failures);

        /** Makes the calls of one iteration. The arguments together are unique in the cluster. */
        void iterate(String load, long iteration);

        /** Releases what {@link #start} has created. */
        void stop();
    }

    private final ElastickvNode node;
    private final @Nullable Work work;
    private final boolean usesLeases;
    private final Library library;
    private final KeyValueStore store;
    private final DistributedMap<String, Long> counters;
    private final DistributedMap<String, Long> progress;
    private final String id = UUID.randomUUID().toString();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final AtomicLong completed = new AtomicLong();
    private final AtomicLong watched = new AtomicLong();
    private final Map<String, Long> lastEventByLoad = new HashMap<>(Map.of(id, 0L));
    private final Watch.Registration watching;
    private final Thread thread = new Thread(this::run, "services-load");
    private volatile boolean stopping;

    private ServicesLoad(ElastickvNode node, @Nullable Work work, Map<String, String> settings) {
        this.node = node;
        this.work = work;
        this.usesLeases = ProcessNode.usesLeases(settings);
        this.library = Library.loaded(settings);
        this.store = node.store().withTimeout(TIMEOUT);
        this.counters = counters(node);
        this.progress = node.map("progress", Codecs.utf8(), NUMBERS).withTimeout(TIMEOUT);
        node.functions().register("services-add", (entry, argument) -> {
            entry.set(NUMBERS.encode(number(entry.value()) + 1));
            return entry.value().orElseThrow();
        });
        if (libraryVersion() >= ClusterVersion.THIRD) {
            node.functions().registerTransaction("services-transfer", (tx, keys, argument) -> transfer(tx));
        }
        Watch<String, Long> watch = progress.watch();
        this.watching = watch.from(watch.now()).listen(this::onChange, error -> failures.add("watch: " + error));
    }

    /** Starts a load. Until the load is stopped, the caller must hold the {@link #heldLock}. */
    static ServicesLoad start(ElastickvNode node, Map<String, String> settings) {
        Work work = settings.containsKey("work") ? ProcessNode.create(Work.class, settings.get("work")) : null;
        ServicesLoad load = new ServicesLoad(node, work, settings);
        if (work != null) {
            work.start(node, load.failures::add);
        }
        load.thread.setDaemon(true);
        load.thread.start();
        return load;
    }

    /** Returns the highest cluster version of the library in this process. */
    private static int libraryVersion() {
        // The compiler does not inline CURRENT, so a process that runs an older library gets that library's value.
        return ClusterVersion.CURRENT;
    }

    /** Returns the lock that every iteration tries to acquire and expects to be refused. */
    static DistributedSemaphore heldLock(ElastickvNode node) {
        return node.coordination().withLease(TIMEOUT).mutex("services-held");
    }

    /** Returns how often the contended lock has passed from a node with the other library to a node with this one. */
    static long handoversTo(ElastickvNode node, Library library) {
        return counters(node).get("to " + library).orElse(0L);
    }

    /** Checks that each of the given number of iterations has taken effect exactly once. All loads must be stopped. */
    static void checkTotals(ElastickvNode node, long iterations) {
        KeyValueStore store = node.store().withTimeout(TIMEOUT);
        assertThat(store.increment(PLAIN, 0)).as("plain increments").isEqualTo(iterations);
        assertThat(counters(node).get("locked")).as("increments under the lock").contains(iterations);
        for (Bytes counter : List.of(FENCED.get(0), FENCED.get(1), TRANSFERS)) {
            assertThat(read(store, counter)).as(counter.toUtf8()).isEqualTo(iterations);
        }
        assertThat(read(store, CALLS))
                .as("function calls")
                .isBetween(iterations, iterations + store.increment(UNKNOWN_CALLS, 0));
        assertThat(ACCOUNTS.stream().mapToLong(account -> read(store, account)).sum())
                .as("the total of the accounts")
                .isZero();
    }

    /** Returns the number of function calls that ended with an unknown outcome. */
    static long unknownCalls(ElastickvNode node) {
        return node.store().withTimeout(TIMEOUT).increment(UNKNOWN_CALLS, 0);
    }

    private static DistributedMap<String, Long> counters(ElastickvNode node) {
        return node.map("counters", Codecs.utf8(), NUMBERS).withTimeout(TIMEOUT);
    }

    private static long number(Optional<Bytes> value) {
        return value.map(NUMBERS::decode).orElse(0L);
    }

    private static long read(KeyValueStore store, Bytes key) {
        return number(store.get(key).map(found -> found.value()));
    }

    private void run() {
        try {
            while (!stopping && completed.get() < MAX_ITERATIONS) {
                store.increment(PLAIN, 1);
                incrementUnderLock();
                assertThat(heldLock(node).tryAcquire(Duration.ZERO))
                        .as("a second grant of the held lock")
                        .isEmpty();
                transferInTurn();
                callFunction();
                if (usesLeases) {
                    writeAndReadOften(HOT.get((int) (completed.get() % HOT.size())));
                }
                if (work != null) {
                    work.iterate(id, completed.get());
                }
                progress.put(id, completed.get() + 1);
                completed.incrementAndGet();
            }
        } catch (RuntimeException | InterruptedException | AssertionError e) {
            failures.add(e.toString());
        }
    }

    private void writeAndReadOften(Bytes counter) {
        long newest = store.increment(counter, 1);
        for (int i = 0; i < READS_PER_WRITE; i++) {
            long seen = read(store, counter);
            assertThat(seen).as("a read of a hot key").isGreaterThanOrEqualTo(newest);
            newest = seen;
        }
    }

    /** Only the lock prevents a lost update here. */
    private void incrementUnderLock() throws InterruptedException {
        Fence fence;
        try (Grant grant = node.coordination()
                .withLease(TIMEOUT)
                .mutex("{services}")
                .tryAcquire(TIMEOUT)
                .orElseThrow()) {
            fence = grant.fence();
            assertThat(fence.token()).as("the fencing token").isGreaterThan(read(store, LAST_TOKEN));
            store.put(LAST_TOKEN, NUMBERS.encode(fence.token()));
            long count = counters.get("locked").orElse(0L) + 1;
            counters.put("locked", count);
            for (Bytes key : FENCED) {
                assertThat(writeFenced(fence, key, count))
                        .as("a write by the holder")
                        .isTrue();
            }
            long own = library.ordinal();
            if (counters.get("library").orElse(own) != own) {
                counters.put("to " + library, handoversTo(node, library) + 1);
            }
            counters.put("library", own);
        }
        assertThat(writeFenced(fence, FENCED.get((int) (completed.get() % FENCED.size())), -1))
                .as("a write after the release")
                .isFalse();
    }

    private boolean writeFenced(Fence fence, Bytes key, long value) {
        return store.execute(Batch.builder()
                        .require(fence)
                        .put(key, NUMBERS.encode(value))
                        .build())
                .applied();
    }

    /** Calls a function that increments a counter, and checks that no other call has received the same result. */
    private void callFunction() {
        try {
            long result = NUMBERS.decode(node.functions().call("services-add", CALLS, Bytes.empty()));
            assertThat(store.increment(Bytes.utf8("services-result-" + result), 1))
                    .as("the number of calls that returned %d", result)
                    .isOne();
        } catch (OutcomeUnknownException e) {
            // When a node of release 0.1.0 is closed, that node abandons the function calls that are still
            // running.
            assertThat(e).hasMessageContaining("the node is closed");
            store.increment(UNKNOWN_CALLS, 1);
            callFunction();
        }
    }

    /**
     * Transfers money in a transaction. Successive calls rotate through the kinds of transactions that the loaded
     * library version offers.
     */
    private void transferInTurn() {
        long kind = libraryVersion() >= ClusterVersion.THIRD ? completed.get() % 3 : 0;
        if (kind == 0) {
            store.transact(this::transfer);
        } else if (kind == 1) {
            store.transact(ACCOUNTS, this::transfer);
        } else {
            node.functions().transact("services-transfer", ACCOUNTS, Bytes.empty());
        }
    }

    /** Moves money between two accounts. Every attempt checks the total, even if the attempt later aborts. */
    private Bytes transfer(Transaction tx) {
        long transfers = number(tx.get(TRANSFERS));
        long[] balances =
                ACCOUNTS.stream().mapToLong(account -> number(tx.get(account))).toArray();
        if (Arrays.stream(balances).sum() != 0) {
            failures.add("an attempt read the balances " + Arrays.toString(balances));
        }
        int from = (int) (transfers % ACCOUNTS.size());
        int to = (from + 1) % ACCOUNTS.size();
        tx.put(ACCOUNTS.get(from), NUMBERS.encode(balances[from] - transfers - 1));
        tx.put(ACCOUNTS.get(to), NUMBERS.encode(balances[to] + transfers + 1));
        tx.put(TRANSFERS, NUMBERS.encode(transfers + 1));
        return Bytes.empty();
    }

    /** Checks that the events of each load, including the loads in other processes, arrive in order without gaps. */
    private void onChange(Change<String, Long> change) {
        if (change.kind() != Change.Kind.PUT) {
            failures.add("the watch delivered " + change.kind());
            return;
        }
        Long previous = lastEventByLoad.put(change.key(), change.value());
        if (previous != null && change.value() != previous + 1) {
            failures.add("the watch delivered " + change.value() + " after " + previous);
        }
        if (id.equals(change.key())) {
            watched.set(change.value());
        }
    }

    /** Waits until several more iterations have completed and been watched, and fails if any operation has failed. */
    void awaitProgress() {
        // Each iteration waits for the other loads' turns with the lock, so each iteration gets the whole timeout.
        for (int i = 0; i < 3; i++) {
            long before = completed.get();
            await("the next iteration").atMost(TIMEOUT).until(() -> completed.get() > before || !failures.isEmpty());
        }
        long target = completed.get();
        await("the watch's event").atMost(TIMEOUT).until(() -> watched.get() >= target || !failures.isEmpty());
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
        if (work != null) {
            work.stop();
        }
    }
}
