package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeyValueStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;

/**
 * Puts keys concurrently, and records which puts were acknowledged. Each key is written only once, and no other writer
 * uses these keys.
 *
 * <p>The static methods fill a store with numbered entries and check those entries later. Each entry's value is derived
 * from the entry's number.
 */
public final class PutLoad implements AutoCloseable {

    private static final int VALUE_BYTES = 100;
    private static final int CHECKS_AT_A_TIME = 1_024;
    /** When verified keys are deleted, one out of this many keys is kept. */
    private static final int STAYING = 16;

    private static final int FILL_BATCH = 200;
    private static final int FILL_BATCHES_AT_A_TIME = 16;

    private final KeyValueStore store;
    private final Semaphore permits;
    private final int outstanding;
    private final BitSet acknowledged = new BitSet();
    private final AtomicReference<Throwable> unexpected = new AtomicReference<>();
    private final Thread thread = new Thread(this::run, "put-load");
    private volatile boolean stop;
    private int verified;
    private int deleted;

    public PutLoad(KeyValueStore store, int outstanding) {
        this.store = store.withTimeout(Duration.ofSeconds(4));
        this.outstanding = outstanding;
        this.permits = new Semaphore(outstanding);
        thread.start();
    }

    private static Bytes key(int number) {
        return Bytes.utf8("put-" + number);
    }

    /** Returns the key of the entry that {@link #fill} writes for this number. */
    public static Bytes entry(int number) {
        return Bytes.utf8("entry-" + number);
    }

    /** Returns a value that is derived from the number. */
    static Bytes value(int number) {
        byte[] bytes = new byte[VALUE_BYTES];
        long state = number * 0x9e3779b97f4a7c15L + 1;
        for (int i = 0; i < bytes.length; i++) {
            state = state * 6364136223846793005L + 1442695040888963407L;
            bytes[i] = (byte) (state >>> 56);
        }
        return Bytes.copyOf(bytes);
    }

    private void run() {
        for (int i = 0; !stop; i++) {
            int number = i;
            permits.acquireUninterruptibly();
            CompletableFuture<Long> put = store.async().put(key(number), value(number));
            whenEnded(put, (version, failure) -> {
                if (failure == null) {
                    synchronized (acknowledged) {
                        acknowledged.set(number);
                    }
                } else if (!(cause(failure) instanceof ElastickvException)) {
                    unexpected.compareAndSet(null, failure);
                } // Otherwise, the put was rejected or its outcome is unknown, so the key may or may not exist.
                permits.release();
            });
        }
        permits.acquireUninterruptibly(outstanding); // Waits until the last put has completed.
    }

    private static <T> void whenEnded(CompletableFuture<T> future, BiConsumer<? super T, ? super Throwable> then) {
        CompletableFuture<T> ending = future.whenComplete(then);
        if (ending.isCompletedExceptionally() && !future.isCompletedExceptionally()) {
            throw new AssertionError(
                    "the test itself failed",
                    ending.handle((result, failure) -> failure).join());
        }
    }

    private static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Returns the number of acknowledged puts. */
    public int acknowledged() {
        synchronized (acknowledged) {
            return deleted + acknowledged.cardinality();
        }
    }

    /** Checks that every put acknowledged since the last call is readable. The load continues during the check. */
    public void verifyNew() {
        BitSet due;
        synchronized (acknowledged) {
            due = (BitSet) acknowledged.clone();
        }
        due.clear(0, verified);
        check(store, due, PutLoad::key);
        // Puts can be acknowledged out of order, so the last few puts may still be in flight. Do not mark those puts as
        // verified; the next call checks them again.
        verified = Math.max(verified, due.length() - outstanding);
    }

    /** Deletes most keys that {@link #verifyNew} has verified, so that a long test does not slow down. */
    void deleteMostOfVerified() {
        BitSet done;
        synchronized (acknowledged) {
            done = acknowledged.get(0, verified);
            for (int i = 0; i < verified; i += STAYING) {
                done.clear(i);
            }
            acknowledged.andNot(done);
            deleted += done.cardinality();
        }
        Semaphore permits = new Semaphore(CHECKS_AT_A_TIME);
        for (int i = done.nextSetBit(0); i >= 0; i = done.nextSetBit(i + 1)) {
            permits.acquireUninterruptibly();
            // A rejected delete is harmless, because the key is never checked again.
            whenEnded(store.async().delete(key(i)), (existed, failure) -> permits.release());
        }
        permits.acquireUninterruptibly(CHECKS_AT_A_TIME);
    }

    /** Stops the load and checks that every acknowledged put is readable, except for the deleted keys. */
    public void stopAndVerify() {
        close();
        assertThat(unexpected.get()).isNull();
        check(store, acknowledged, PutLoad::key);
    }

    @Override
    public void close() {
        stop = true;
        try {
            thread.join(30_000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        assertThat(thread.isAlive()).as("a put never ended").isFalse();
    }

    /** Writes the entries with the numbers below {@code count}. */
    public static void fill(KeyValueStore store, int count) {
        Semaphore permits = new Semaphore(FILL_BATCHES_AT_A_TIME);
        AtomicReference<Throwable> failed = new AtomicReference<>();
        for (int from = 0; from < count && failed.get() == null; from += FILL_BATCH) {
            Map<Bytes, Bytes> batch = new HashMap<>();
            for (int i = from; i < Math.min(count, from + FILL_BATCH); i++) {
                batch.put(entry(i), value(i));
            }
            permits.acquireUninterruptibly();
            whenEnded(store.withTimeout(Duration.ofSeconds(30)).async().putAll(batch), (done, failure) -> {
                if (failure != null) {
                    failed.compareAndSet(null, failure);
                }
                permits.release();
            });
        }
        permits.acquireUninterruptibly(FILL_BATCHES_AT_A_TIME);
        if (failed.get() != null) {
            throw new AssertionError("filling failed", failed.get());
        }
    }

    /** Checks that the entries with these numbers still have the values that {@link #fill} wrote. */
    public static void checkEntries(KeyValueStore store, BitSet numbers) {
        check(store, numbers, PutLoad::entry);
    }

    private static void check(KeyValueStore store, BitSet numbers, IntFunction<Bytes> keys) {
        Semaphore permits = new Semaphore(CHECKS_AT_A_TIME);
        List<String> wrong = new ArrayList<>();
        for (int i = numbers.nextSetBit(0); i >= 0; i = numbers.nextSetBit(i + 1)) {
            int number = i;
            Bytes key = keys.apply(number);
            permits.acquireUninterruptibly();
            whenEnded(store.withTimeout(Duration.ofSeconds(30)).async().get(key), (found, failure) -> {
                boolean right = failure == null
                        && found.isPresent()
                        && found.get().value().equals(value(number));
                if (!right) {
                    synchronized (wrong) {
                        wrong.add(key.toUtf8() + ": "
                                + (failure != null ? failure : found.isPresent() ? "another value" : "lost"));
                    }
                }
                permits.release();
            });
        }
        try {
            assertThat(permits.tryAcquire(CHECKS_AT_A_TIME, 60, TimeUnit.SECONDS))
                    .as("all reads end")
                    .isTrue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
        assertThat(wrong).isEmpty();
    }
}
