package io.elastickv.embedded.workloads;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.Transaction;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.history.SerializabilityChecker;
import io.elastickv.embedded.history.SerializabilityChecker.Txn;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Runs transactions on a few keys in different slots, mixed with snapshot reads and plain conditional writes. Every
 * attempt of a transaction without declared keys must read a consistent snapshot, even if the attempt later aborts.
 */
public final class TransactionWorkload extends Workload {
    private static final int KEYS = 12;
    private static final String PREFIX = "ekv:map:txn:";

    private final AtomicLong numbers = new AtomicLong();
    private final AtomicLong scans = new AtomicLong();
    private final Queue<Txn> history = new ConcurrentLinkedQueue<>();

    public TransactionWorkload(List<ElastickvNode> nodes, long seed) {
        super(nodes, seed);
        repeat(4, (node, random) -> transact(node.store(), keys(random, 3), random.nextInt(1, 4)));
        repeat(2, (node, random) -> transactDeclared(node.store(), keys(random, 3), random));
        repeat(1, (node, random) -> {
            if (random.nextInt(10) == 0) {
                scan(node, keys(random, KEYS));
            } else {
                snapshot(node.store(), keys(random, 6));
            }
        });
        repeat(1, (node, random) -> compareAndSet(node.store(), keys(random, 1).get(0)));
    }

    private static List<String> keys(SplittableRandom random, int count) {
        return random.ints(0, KEYS)
                .distinct()
                .limit(count)
                .mapToObj(i -> PREFIX + i)
                .toList();
    }

    private static long writer(Optional<Bytes> value) {
        return value.map(Codecs.int64()::decode).orElse(0L);
    }

    private void noteReads(long beganNanos, Map<String, Long> reads) {
        history.add(new Txn(numbers.incrementAndGet(), beganNanos, System.nanoTime(), reads, Set.of()));
    }

    private void noteWrites(Supplier<Txn> attempt, BooleanSupplier commit) {
        try {
            if (commit.getAsBoolean()) {
                Txn txn = attempt.get();
                history.add(new Txn(txn.number(), txn.beganNanos(), System.nanoTime(), txn.reads(), txn.writes()));
            }
        } catch (OutcomeUnknownException e) {
            history.add(attempt.get());
        }
    }

    private void transact(KeyValueStore store, List<String> keys, int writes) {
        // Take the start time here, not in the transaction body. A retry fetches its keys before the body runs, and the
        // recorded start must not be later than those reads.
        long beganNanos = System.nanoTime();
        AtomicReference<Txn> last = new AtomicReference<>();
        noteWrites(
                last::get,
                () -> store.transact(tx -> {
                    last.set(attempt(tx, beganNanos, keys, writes));
                    noteReads(beganNanos, last.get().reads());
                    return true;
                }));
    }

    /**
     * Runs a transaction that declares some or all of its keys in advance.
     *
     * <p>This method records only the transaction's last attempt for the serializability check, because earlier
     * attempts may have read values that were never committed. The store may run several transactions that declare
     * their keys as one batch, in which each sees the writes of those before it. If the batch fails to commit, those
     * writes are discarded.
     */
    private void transactDeclared(KeyValueStore store, List<String> keys, SplittableRandom random) {
        List<Bytes> declared = keys.stream()
                .limit(random.nextInt(1, keys.size() + 1))
                .map(Bytes::utf8)
                .toList();
        int writes = random.nextInt(keys.size() + 1);
        long beganNanos = System.nanoTime();
        AtomicReference<Txn> last = new AtomicReference<>();
        noteWrites(
                last::get,
                () -> store.transact(declared, tx -> {
                    last.set(attempt(tx, beganNanos, keys, writes));
                    return true;
                }));
    }

    /** Reads the keys, and writes a new transaction number to the first {@code writes} keys. */
    private Txn attempt(Transaction tx, long beganNanos, List<String> keys, int writes) {
        Map<String, Long> reads =
                keys.stream().collect(Collectors.toMap(key -> key, key -> writer(tx.get(Bytes.utf8(key)))));
        long number = numbers.incrementAndGet();
        List<String> written = keys.subList(0, writes);
        written.forEach(key -> tx.put(Bytes.utf8(key), Codecs.int64().encode(number)));
        return new Txn(number, beganNanos, SerializabilityChecker.UNKNOWN, reads, Set.copyOf(written));
    }

    private void snapshot(KeyValueStore store, List<String> keys) {
        long beganNanos = System.nanoTime();
        Map<Bytes, VersionedValue> found =
                store.snapshot(keys.stream().map(Bytes::utf8).toList());
        noteReads(
                beganNanos,
                keys.stream()
                        .collect(Collectors.toMap(
                                key -> key,
                                key -> writer(Optional.ofNullable(found.get(Bytes.utf8(key)))
                                        .map(VersionedValue::value)))));
    }

    private void scan(ElastickvNode node, List<String> all) {
        long beganNanos = System.nanoTime();
        Map<String, Long> found = node.map("txn", Codecs.utf8(), Codecs.int64()).snapshot();
        noteReads(
                beganNanos,
                all.stream()
                        .collect(Collectors.toMap(
                                key -> key, key -> found.getOrDefault(key.substring(PREFIX.length()), 0L))));
        scans.incrementAndGet();
    }

    private void compareAndSet(KeyValueStore store, String key) {
        long beganNanos = System.nanoTime();
        Optional<VersionedValue> found = store.get(Bytes.utf8(key));
        Txn txn = new Txn(
                numbers.incrementAndGet(),
                beganNanos,
                SerializabilityChecker.UNKNOWN,
                Map.of(key, writer(found.map(VersionedValue::value))),
                Set.of(key));
        noteReads(beganNanos, txn.reads());
        noteWrites(
                () -> txn,
                () -> store.compareAndSet(
                                Bytes.utf8(key),
                                found.map(VersionedValue::version).orElse(0L),
                                Codecs.int64().encode(txn.number()))
                        .applied());
    }

    @Override
    long check(ElastickvNode node) {
        snapshot(node.store().withTimeout(Duration.ofSeconds(30)), keys(new SplittableRandom(0), KEYS));
        SerializabilityChecker.check(history).ifPresent(why -> expect(false, "not serializable: " + why));
        return history.stream().filter(txn -> !txn.writes().isEmpty()).count();
    }

    @Override
    public String toString() {
        return history.stream()
                        .filter(txn -> txn.endedNanos() == SerializabilityChecker.UNKNOWN)
                        .count() + " of unknown outcome, " + scans + " scans";
    }
}
