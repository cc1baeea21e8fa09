package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Reads and changes the cluster's record in the meeting place. Thread-safe; the methods block. */
final class RecordStore {

    static final String NAME = "cluster";

    private static final long CALL_NANOS = 15_000_000_000L;
    private static final int MAX_ATTEMPTS = 50;

    /** The number of calls that may run at once. The limit keeps a meeting place that hangs from using up threads. */
    private static final int MAX_CALLS = 8;

    private static final long STALL_NANOS = 1_000_000_000L;

    /** Compares each record that is read with the newest record that the store has seen before. */
    interface Inspection {

        /** May change {@code found}, which is then written. */
        void inspect(ClusterRecord known, ClusterRecord found) throws IOException;
    }

    private final MeetingStore place;
    private final Executor executor;
    private final Environment environment;
    private final LongSupplier wallMillis;
    private final String writer;
    private final Semaphore calls = new Semaphore(MAX_CALLS);
    private final AtomicLong writes = new AtomicLong();

    /** The start times of the calls in progress. */
    private final Queue<Long> callNanos = new ConcurrentLinkedQueue<>();

    private volatile Inspection inspection = (known, found) -> {};
    private volatile ClusterRecord newest = new ClusterRecord();

    /**
     * Creates a store.
     *
     * @param executor runs the calls to the meeting place, each on its own thread
     * @param writer a word that no other process uses
     */
    RecordStore(
            MeetingStore place, Executor executor, Environment environment, LongSupplier wallMillis, String writer) {
        this.place = place;
        this.executor = executor;
        this.environment = environment;
        this.wallMillis = wallMillis;
        this.writer = writer;
    }

    /** Returns a store for use outside a running node. */
    static RecordStore standalone(Environment environment, MeetingStore place) {
        return new RecordStore(
                place,
                task -> environment.startThread("elastickv-meeting-place", task),
                environment,
                environment::wallMillis,
                environment.randomHex(16));
    }

    MeetingStore place() {
        return place;
    }

    void inspectWith(Inspection check) {
        inspection = check;
    }

    /** Returns whether a call has been waiting for a while, for example for a connection from a pool. */
    boolean isStalled() {
        Long oldest = callNanos.peek();
        return oldest != null && environment.nanoTime() - oldest >= STALL_NANOS;
    }

    ClusterRecord read() throws IOException {
        return update(record -> {});
    }

    /**
     * Applies a change to the latest record, and returns the result. Nothing is written if the record stays the same.
     * The change may run several times, and may take effect although this method throws. The change must therefore
     * check its preconditions in the record that it is given.
     */
    ClusterRecord update(Consumer<ClusterRecord> change) throws IOException {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            ClusterRecord known = newest;
            MeetingStore.Entry entry = call(() -> place.read(NAME)).orElse(null);
            String intact = entry != null && ClusterRecord.isIntact(entry.text()) ? entry.text() : null;
            ClusterRecord record = intact == null ? new ClusterRecord() : ClusterRecord.parse(intact);
            List<String> before = record.content();
            List<String> inherited = record.brokenRules();
            inspection.inspect(known, record);
            if (intact == null && record.state == ClusterRecord.State.NEW) {
                record = call(() -> LostRecord.rebuild(place, environment, entry != null, wallMillis.getAsLong()));
                if (record.isRebuilt() && !call(() -> place.read(NAME)).equals(Optional.ofNullable(entry))) {
                    continue; // The data may belong to a first cluster that was founded after the read.
                }
                before = record.content();
            }
            change.accept(record);
            if (record.content().equals(before)) {
                return remember(known, record);
            }
            requireRules(record, inherited);
            record.revision++;
            record.highMillis = Math.max(record.highMillis, wallMillis.getAsLong());
            String text = record.toText(writer + "-" + writes.incrementAndGet());
            if (call(() -> place.compareAndSet(NAME, entry, text))) {
                return remember(known, record);
            }
        }
        throw new IOException("the cluster's record changed during each of " + MAX_ATTEMPTS + " attempts to write it");
    }

    /** Refuses a change that breaks a rule. A stored record that already breaks the rule must remain usable. */
    private static void requireRules(ClusterRecord changed, List<String> inherited) {
        List<String> broken = changed.brokenRules();
        broken.removeAll(inherited);
        if (!broken.isEmpty()) {
            throw new IllegalStateException("The cluster's record was not written, because the change breaks the rules "
                    + broken + ". Please report this bug.");
        }
    }

    /** Keeps the record as the newest one, unless another thread has seen a later record in the meantime. */
    private synchronized ClusterRecord remember(ClusterRecord known, ClusterRecord record) {
        if (newest.revision == known.revision || record.revision > newest.revision) {
            newest = record;
        }
        return record;
    }

    private String trouble() {
        return place.trouble().map(reason -> ". " + reason).orElse("");
    }

    <T> T call(Callable<T> call) throws IOException {
        return call(call, CALL_NANOS);
    }

    /** Runs a call to the meeting place on another thread, and waits for a limited time. */
    <T> T call(Callable<T> call, long timeoutNanos) throws IOException {
        if (!calls.tryAcquire()) {
            throw new IOException(MAX_CALLS + " earlier calls have not returned" + trouble());
        }
        CompletableFuture<T> result = new CompletableFuture<>();
        boolean started = false;
        try {
            executor.execute(() -> {
                Long beganNanos = environment.nanoTime();
                try {
                    callNanos.add(beganNanos);
                    result.complete(Objects.requireNonNull(call.call(), "the meeting place returned null"));
                } catch (Throwable e) { // The meeting place may be application code.
                    result.completeExceptionally(e);
                } finally {
                    callNanos.remove(beganNanos);
                    calls.release();
                }
            });
            started = true;
            return environment.get(result, timeoutNanos);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        } catch (RejectedExecutionException e) {
            throw new IOException("the node is closed", e);
        } catch (TimeoutException e) {
            throw new IOException("there was no answer within " + timeoutNanos / 1_000_000_000L + " s" + trouble(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the thread was interrupted");
        } finally {
            if (!started) {
                calls.release();
            }
        }
    }
}
