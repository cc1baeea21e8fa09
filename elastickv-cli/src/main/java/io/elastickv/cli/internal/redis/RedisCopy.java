package io.elastickv.cli.internal.redis;

import static io.elastickv.cli.internal.redis.Link.list;
import static io.elastickv.cli.internal.redis.Link.text;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Scans the databases of a Redis server, and lets several threads copy the keys that the scan finds. */
public final class RedisCopy {

    private static final int KEYS_PER_SCAN = 1_000;

    /**
     * The settings of a copy.
     *
     * @param databases the databases to copy, or an empty list for all databases that have keys
     * @param pattern the pattern that a key must match, in the syntax of {@code SCAN}
     * @param replace whether to overwrite the keys that the target already has
     */
    public record Options(
            Endpoint from, Endpoint to, List<Integer> databases, String pattern, boolean replace, int threads) {}

    /** Receives the events of a copy. */
    public interface Listener {
        /** Reports the counts of all databases so far. Only the thread that runs the copy calls this method. */
        void progress(int database, CopyReport.Totals totals);

        /** Reports a key that cannot be copied. Any thread may call this method. */
        void skipped(CopyReport.Key key);

        void warning(String message);
    }

    private final Options options;
    private final Listener listener;
    private final CopyReport report = new CopyReport();
    private final MemoryBudget memory = new MemoryBudget();

    public RedisCopy(Options options, Listener listener) {
        this.options = options;
        this.listener = listener;
    }

    /**
     * Copies the keys and returns the results.
     *
     * @throws IllegalArgumentException if the target is unsuitable, or lacks a database
     * @throws IllegalStateException if a server fails or cannot be reached, or if the target has evicted keys
     */
    public CopyReport.Totals run() throws InterruptedException {
        ServerChecks checks = new ServerChecks(options, listener::warning);
        for (int database : checks.beforeCopy()) {
            try {
                copyDatabase(database);
            } catch (IllegalStateException e) {
                throw new IllegalStateException(
                        e.getMessage() + "; the copy stopped in database " + database + " ("
                                + report.totals().describe() + "); repeat the command to copy the remaining keys",
                        e);
            }
        }
        long evicted = checks.evictedDuringCopy();
        if (evicted > 0) {
            throw new IllegalStateException(options.to + " evicted " + evicted + " keys during the copy ("
                    + report.totals().describe() + "), so copied keys may be missing; give it more memory and repeat"
                    + " the command");
        }
        return report.totals();
    }

    private void copyDatabase(int database) throws InterruptedException {
        listener.progress(database, report.totals());
        ExecutorService threads = Executors.newFixedThreadPool(options.threads, task -> new Thread(task, "copy-redis"));
        try (Link scanner = open(options.from, database)) {
            Scan scan = new Scan(scanner);
            CompletionService<Void> workers = new ExecutorCompletionService<>(threads);
            for (int i = 0; i < options.threads; i++) {
                Future<Void> _ = workers.submit(() -> copyKeys(database, scan), null);
            }
            for (int running = options.threads; running > 0; ) {
                Future<Void> ended = workers.poll(1, TimeUnit.SECONDS);
                if (ended != null) {
                    running--;
                    ended.get();
                }
                listener.progress(database, report.totals());
            }
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            throw new IllegalStateException(
                    e.getCause() instanceof OutOfMemoryError
                            ? "a collection's elements do not fit into the heap, so start java with a larger -Xmx"
                            : String.valueOf(e.getCause()),
                    e);
        } finally {
            threads.shutdownNow();
            threads.awaitTermination(1, TimeUnit.MINUTES);
        }
    }

    private void copyKeys(int database, Scan scan) {
        byte[] key = scan.next();
        if (key == null) {
            return;
        }
        try (Link source = open(options.from, database);
                Link target = open(options.to, database)) {
            KeyCopier copier = new KeyCopier(source, target, options.replace, memory);
            for (; key != null; key = scan.next()) {
                try {
                    report.add(database, key, copier.copy(key));
                } catch (KeyException e) {
                    listener.skipped(report.skip(database, key, String.valueOf(e.getMessage())));
                }
            }
        }
    }

    private static Link open(Endpoint endpoint, int database) {
        Link link = new Link(endpoint);
        try {
            if (database != 0) {
                link.call("SELECT", database);
            }
            return link;
        } catch (RuntimeException e) {
            link.close();
            throw e;
        }
    }

    /** Hands out the keys of one database. Thread-safe. */
    private final class Scan {
        private final Link source;
        private final Deque<Object> keys = new ArrayDeque<>();
        private String cursor = "0";
        private boolean ended;

        Scan(Link source) {
            this.source = source;
        }

        /** Returns the next key, or null if the scan has ended or the calling thread has been interrupted. */
        synchronized byte @Nullable [] next() {
            while (!Thread.currentThread().isInterrupted()) {
                if (!keys.isEmpty() || ended) {
                    return (byte[]) keys.poll();
                }
                ended = true; // If the call fails, the other threads must not use the broken connection.
                List<Object> reply =
                        list(source.call("SCAN", cursor, "MATCH", options.pattern, "COUNT", KEYS_PER_SCAN));
                cursor = text(reply.get(0));
                keys.addAll(list(reply.get(1)));
                ended = cursor.equals("0");
            }
            return null;
        }
    }
}
