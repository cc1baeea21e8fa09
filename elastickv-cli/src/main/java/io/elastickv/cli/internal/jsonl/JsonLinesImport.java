package io.elastickv.cli.internal.jsonl;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.Expiry;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.shared.FullNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Writes the entries of a file to the cluster, with a bounded number of writes in flight. Not thread-safe. */
public final class JsonLinesImport {

    private static final int MAX_WRITES = 1_024;
    private static final long MAX_BYTES = 4 << 20;
    private static final long FIRST_NOTICE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long NOTICE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** The numbers of entries that were written, that the cluster already had, and whose expiry had passed. */
    public record Totals(long imported, long existing, long expired) {

        /** Returns the counts as one line of text. */
        public String describe() {
            return imported + " imported, " + existing + " already existed, " + expired + " had expired";
        }
    }

    private record Write(Entry entry, int line, CompletableFuture<WriteResult> result) {}

    private final AsyncKeyValueStore store;
    private final boolean replace;
    private final long deadlineNanos;
    private final Consumer<Totals> progress;
    private final Consumer<String> waiting;
    /** The writes in flight by their keys, oldest first. */
    private final Map<Bytes, Write> writes = new LinkedHashMap<>();

    private long bytesInFlight;
    private long imported;
    private long existing;
    private long expired;

    /**
     * Creates an import, whose time limit starts now.
     *
     * @param replace whether to overwrite the keys that the cluster already has
     * @param waiting receives a notice repeatedly while the cluster does not accept a write
     */
    public JsonLinesImport(
            AsyncKeyValueStore store,
            boolean replace,
            Duration limit,
            Consumer<Totals> progress,
            Consumer<String> waiting) {
        this.store = store;
        this.replace = replace;
        this.deadlineNanos = System.nanoTime() + limit.toNanos();
        this.progress = progress;
        this.waiting = waiting;
    }

    /**
     * Reads a whole file without writing anything.
     *
     * @throws IllegalArgumentException if an entry is invalid
     */
    public static void verify(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            EntryReader reader = new EntryReader(in);
            while (reader.next() != null) {
                // Reading an entry checks the entry.
            }
        }
    }

    /**
     * Writes the entries of a verified file.
     *
     * @throws OutcomeUnknownException if the import stopped after it may have written entries
     */
    public Totals run(Path file) throws IOException, InterruptedException {
        try (InputStream in = Files.newInputStream(file)) {
            EntryReader reader = new EntryReader(in);
            while (startNext(reader)) {
                while (writes.size() >= MAX_WRITES || bytesInFlight >= MAX_BYTES) {
                    finishOldest();
                }
            }
        }
        while (!writes.isEmpty()) {
            finishOldest();
        }
        return totals();
    }

    private boolean startNext(EntryReader reader) throws IOException, InterruptedException {
        Entry entry = reader.next();
        if (entry == null) {
            return false;
        }
        // Concurrent writes have no order, but the lines of one key must take effect in the order of the file.
        while (writes.containsKey(entry.key())) {
            finishOldest();
        }
        writes.put(entry.key(), new Write(entry, reader.line(), send(entry)));
        bytesInFlight += entry.bytes();
        return true;
    }

    private CompletableFuture<WriteResult> send(Entry entry) {
        long leftNanos = deadlineNanos - System.nanoTime();
        if (leftNanos <= 0) {
            return CompletableFuture.failedFuture(new IllegalStateException("the time of --within is over"));
        }
        PutOptions options = PutOptions.defaults()
                .when(replace ? Condition.always() : Condition.absent())
                .expiry(entry.expiresAt() == null ? Expiry.never() : Expiry.at(entry.expiresAt()));
        return store.withTimeout(Duration.ofNanos(leftNanos)).put(entry.key(), entry.value(), options);
    }

    private void finishOldest() throws InterruptedException {
        Write oldest = writes.values().iterator().next();
        WriteResult result = await(oldest);
        writes.remove(oldest.entry.key());
        bytesInFlight -= oldest.entry.bytes();
        if (!result.applied()) {
            existing++;
        } else if (result.version() == 0) {
            expired++; // The cluster's clock decides, because the clock of this machine may be wrong.
        } else {
            imported++;
        }
        if ((imported + existing + expired) % MAX_WRITES == 0) {
            progress.accept(totals());
        }
    }

    private WriteResult await(Write write) throws InterruptedException {
        long noticeNanos = System.nanoTime() + FIRST_NOTICE_NANOS;
        for (CompletableFuture<WriteResult> attempt = write.result; ; ) {
            if (System.nanoTime() - noticeNanos >= 0) {
                noticeNanos = System.nanoTime() + NOTICE_INTERVAL_NANOS;
                waiting.accept(waitingFor(write));
            }
            try {
                return attempt.get(noticeNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                // The write is still in flight, and the next notice is due.
            } catch (ExecutionException e) {
                Throwable cause = e.getCause() == null ? e : e.getCause();
                if (!(cause instanceof OverloadedException overloaded) || FullNode.isRefusal(cause)) {
                    throw stopped(write, cause);
                }
                Thread.sleep(Math.max(1, overloaded.retryAfter().toMillis()));
                attempt = send(write.entry);
            }
        }
    }

    private String waitingFor(Write write) {
        long leftSeconds = Math.max(0, TimeUnit.NANOSECONDS.toSeconds(deadlineNanos - System.nanoTime()));
        return "the cluster has not yet accepted line " + write.line + " (" + totals().describe() + "). The import"
                + " waits up to " + leftSeconds + " s more (--within). Check the cluster with the command status."
                + " You can also stop the import, and repeat the command later.";
    }

    private RuntimeException stopped(Write write, Throwable cause) {
        String message = "the import stopped at line " + write.line + " (" + totals().describe() + "): "
                + cause.getMessage() + "; repeat the command to import the remaining entries";
        boolean refused = cause instanceof NotAppliedException || !(cause instanceof ElastickvException);
        return refused && imported + expired == 0 && writes.size() == 1
                ? new IllegalStateException(message, cause)
                : new OutcomeUnknownException(message, cause);
    }

    private Totals totals() {
        return new Totals(imported, existing, expired);
    }
}
