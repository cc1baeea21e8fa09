package io.elastickv.cli.internal.redis;

import static io.elastickv.cli.internal.redis.Link.list;
import static io.elastickv.cli.internal.redis.Link.text;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Scans the databases of a Redis server, and lets several threads copy the keys that the scan finds. */
public final class RedisCopy {

    private static final int CLUSTER_DATABASES = 16;
    private static final int KEYS_PER_SCAN = 1_000;
    private static final Pattern DATABASE_LINE = Pattern.compile("(?m)^db(\\d+):");
    private static final String ELASTICKV = "server_name:elastickv";

    /**
     * The settings of a copy.
     *
     * @param databases the databases to copy, or an empty list for all databases that have keys
     * @param pattern the pattern that a key must match, in the syntax of {@code SCAN}
     * @param replace whether to overwrite the keys that the cluster already has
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

    public RedisCopy(Options options, Listener listener) {
        this.options = options;
        this.listener = listener;
    }

    /**
     * Copies the keys and returns the results.
     *
     * @throws IllegalArgumentException if the target is not Elastickv, or a database does not exist in the cluster
     * @throws IllegalStateException if a server fails or cannot be reached
     */
    public CopyReport.Totals run() throws InterruptedException {
        SortedSet<Integer> databases = checkServers();
        for (int database : databases) {
            try {
                copyDatabase(database);
            } catch (IllegalStateException e) {
                throw new IllegalStateException(
                        e.getMessage() + "; the copy stopped in database " + database + " ("
                                + report.totals().describe() + "); repeat the command to copy the remaining keys",
                        e);
            }
        }
        return report.totals();
    }

    /** Checks both servers before anything is written, and returns the databases to copy. */
    private SortedSet<Integer> checkServers() {
        SortedSet<Integer> databases = new TreeSet<>(options.databases);
        try (Link source = new Link(options.from);
                Link target = new Link(options.to)) {
            if (!isElastickv(target)) {
                throw new IllegalArgumentException(options.to + " is not the Redis port of an Elastickv node");
            }
            Object reply = source.callIfPossible("INFO");
            String info = reply == null ? "" : text(reply);
            if (info.contains("cluster_enabled:1") && !info.contains(ELASTICKV)) {
                listener.warning(options.from + " is one node of a Redis Cluster: run the command for each master");
            }
            if (databases.isEmpty()) {
                if (reply == null) {
                    throw new IllegalArgumentException(
                            options.from + " does not allow INFO, which lists the databases: name them with --db");
                }
                DATABASE_LINE.matcher(info).results().forEach(line -> databases.add(Integer.valueOf(line.group(1))));
            }
        }
        for (int database : databases) {
            if (database < 0 || database >= CLUSTER_DATABASES) {
                throw new IllegalArgumentException("database " + database + " cannot be copied, because the cluster"
                        + " has only the databases 0 to 15: select the other databases with --db");
            }
        }
        return databases;
    }

    /** Returns false if a server is known not to be Elastickv. A user without permission for INFO cannot find out. */
    private static boolean isElastickv(Link server) {
        Object info = server.callIfPossible("INFO", "server");
        return info == null || text(info).contains(ELASTICKV);
    }

    private void copyDatabase(int database) throws InterruptedException {
        listener.progress(database, report.totals());
        ExecutorService threads = Executors.newFixedThreadPool(options.threads, task -> new Thread(task, "copy-redis"));
        try (Link scanner = open(options.from, database)) {
            Scan scan = new Scan(scanner);
            CompletionService<Void> workers = new ExecutorCompletionService<>(threads);
            for (int i = 0; i < options.threads; i++) {
                Future<Void> unused = workers.submit(() -> copyKeys(database, scan), null);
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
            throw new IllegalStateException(String.valueOf(e.getCause()), e);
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
            KeyCopier copier = new KeyCopier(source, target, options.replace);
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
