package io.elastickv.cli.internal.redis;

import static io.elastickv.cli.internal.redis.Link.list;
import static io.elastickv.cli.internal.redis.Link.text;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Finds the properties of the two servers that prevent a copy, or that make a copy incomplete. Not thread-safe. */
final class ServerChecks {

    private static final long MAX_CLOCK_DIFFERENCE_SECONDS = 10;
    private static final int ELASTICKV_DATABASES = 16;

    private final RedisCopy.Options options;
    private final Consumer<String> warnings;
    private long evictedBefore;

    ServerChecks(RedisCopy.Options options, Consumer<String> warnings) {
        this.options = options;
        this.warnings = warnings;
    }

    /** Checks both servers before anything is written, and returns the databases to copy. */
    NavigableSet<Integer> beforeCopy() {
        try (Link source = new Link(options.from());
                Link target = new Link(options.to())) {
            Map<String, String> to = info(target);
            Map<String, String> from = info(source);
            checkTarget(from, to);
            NavigableSet<Integer> databases = databases(from, target);
            warnOfOtherNodes(from);
            if (isElastickv(from)) {
                warnings.accept("the Redis port of " + options.from() + " shows no queues or ID generators, and shows"
                        + " ephemeral entries as permanent: use 'elastickv export' for a complete copy");
            }
            warnOfClocks(from, to);
            warnOfLeftovers(source, "libraries of functions", "FUNCTION", "LIST");
            warnOfLeftovers(source, "search indexes", "FT._LIST");
            evictedBefore = evictedKeys(to);
            return databases;
        }
    }

    /** Returns the number of keys that the target has evicted since {@link #beforeCopy}. */
    long evictedDuringCopy() {
        try (Link target = new Link(options.to())) {
            return evictedKeys(info(target)) - evictedBefore;
        }
    }

    /** Without a policy, Elastickv evicts only the entries of caches, which are no keys of the copy. */
    private static long evictedKeys(Map<String, String> info) {
        return isElastickv(info) && "noeviction".equals(info.get("maxmemory_policy"))
                ? 0
                : Long.parseLong(info.getOrDefault("evicted_keys", "0"));
    }

    private void checkTarget(Map<String, String> from, Map<String, String> to) {
        String history = from.get("master_replid");
        if (history != null && history.equals(to.get("master_replid"))) {
            throw new IllegalArgumentException(options.from() + " and " + options.to()
                    + " serve the same data: name two different servers or clusters");
        }
        if (isCluster(to) && !isElastickv(to)) {
            throw new IllegalArgumentException(options.to() + " is a node of a Redis Cluster, which accepts only its"
                    + " own keys: copy to a single Redis server, and run redis-cli --cluster import from there");
        }
    }

    private NavigableSet<Integer> databases(Map<String, String> from, Link target) {
        NavigableSet<Integer> databases = new TreeSet<>(options.databases());
        if (databases.isEmpty()) {
            if (from.isEmpty()) {
                throw new IllegalArgumentException(
                        options.from() + " does not allow INFO, which lists the databases: name them with --db");
            }
            from.keySet().stream()
                    .filter(name -> name.matches("db\\d+"))
                    .forEach(name -> databases.add(Integer.valueOf(name.substring(2))));
            if (databases.isEmpty() && isElastickv(from)) {
                // A node lists no database if it cannot count the keys in time.
                IntStream.range(0, ELASTICKV_DATABASES).forEach(databases::add);
            }
        }
        for (int database : databases) {
            try {
                if (database != 0) {
                    target.call("SELECT", database);
                }
            } catch (KeyException e) {
                throw new IllegalArgumentException(
                        "database " + database + " cannot be copied, because " + e.getMessage()
                                + ": select the other databases with --db",
                        e);
            }
        }
        return databases;
    }

    private void warnOfOtherNodes(Map<String, String> from) {
        if (isCluster(from) && !isElastickv(from)) {
            warnings.accept(options.from() + " is one node of a Redis Cluster: run the command for each master");
        } else if (isCluster(from) && !"hybrid".equals(from.get("elastickv_mode"))) {
            // Release 0.5.0 does not report its mode.
            warnings.accept(options.from() + " lists only the keys of one node if its adapter has the mode CLUSTER:"
                    + " in that case, run the command for each node");
        }
    }

    private void warnOfClocks(Map<String, String> from, Map<String, String> to) {
        String sourceMicros = from.get("server_time_usec");
        String targetMicros = to.get("server_time_usec");
        if (sourceMicros != null && targetMicros != null) {
            long seconds = Math.abs(Long.parseLong(sourceMicros) - Long.parseLong(targetMicros)) / 1_000_000;
            if (seconds > MAX_CLOCK_DIFFERENCE_SECONDS) {
                warnings.accept("the clocks of the two servers differ by " + seconds + " seconds, so copied keys"
                        + " expire that much too early or too late: synchronize the clocks");
            }
        }
    }

    private void warnOfLeftovers(Link source, String things, Object... listing) {
        int count = list(source.callIfPossible(listing)).size();
        if (count > 0) {
            warnings.accept(options.from() + " has " + things + " (" + count + "), which are not copied");
        }
    }

    private static boolean isElastickv(Map<String, String> info) {
        return "elastickv".equals(info.get("server_name"));
    }

    private static boolean isCluster(Map<String, String> info) {
        return "1".equals(info.get("cluster_enabled"));
    }

    /** Returns the fields of {@code INFO}, or an empty map if the user lacks the permission for that command. */
    private static Map<String, String> info(Link server) {
        Map<String, String> fields = new HashMap<>();
        text(server.callIfPossible("INFO"))
                .lines()
                .map(line -> line.split(":", 2))
                .filter(parts -> parts.length == 2)
                .forEach(parts -> fields.put(parts[0], parts[1]));
        return fields;
    }
}
