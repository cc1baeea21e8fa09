package io.elastickv.spring.cache;

import static java.util.stream.Collectors.toUnmodifiableSet;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.shared.CacheRoom;
import java.lang.StackWalker.StackFrame;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Lists the Spring caches that have entries in the cluster. Thread-safe.
 *
 * <p>An application that clears all caches at its start needs the complete list, and so waits for a starting node. Two
 * kinds of callers get the previous answer at once if the node is not ready: the callers that follow a failed listing,
 * and Spring Boot when it only registers meters or answers a query of the actuator.
 */
final class StoredCaches {
    /** Reaches past the streams with which the actuator lists the caches. */
    private static final int SEARCHED_FRAMES = 40;

    private static final String SPRING_BOOT = "org.springframework.boot.";

    private final ElastickvNode node;
    private final Predicate<String> isWanted;
    private final RareWarning unlisted = new RareWarning("The cluster could not list its caches, so the names of caches"
            + " that only other instances have used may be missing. Try again when all shards are available.");

    private volatile Set<String> names = Set.of();
    private volatile boolean failed;

    StoredCaches(ElastickvNode node, Predicate<String> isWanted) {
        this.node = node;
        this.isWanted = isWanted;
    }

    /** Returns whether the last successful listing has found a cache. */
    boolean contains(String name) {
        return names.contains(name);
    }

    /** Returns the names of the caches, or the previous answer if the cluster is unavailable. */
    Set<String> list() {
        CacheRoom room = CacheRoom.of(node);
        if (room.equals(CacheRoom.UNAVAILABLE)) {
            return names; // In a training run, awaitReady would start a node.
        }
        boolean reporting = isBootReporting();
        try {
            if (failed || reporting) {
                node.awaitReady(Duration.ofNanos(1));
            }
            names = listIn(room);
        } catch (ElastickvException e) {
            if (!reporting) {
                unlisted.log(e);
            }
        }
        return names;
    }

    private Set<String> listIn(CacheRoom room) {
        try {
            List<String> caches = room.storedSpringCaches();
            failed = false;
            return caches.stream().filter(isWanted).collect(toUnmodifiableSet());
        } catch (ElastickvException e) {
            failed = true;
            throw e;
        }
    }

    /** Returns whether Spring Boot itself asks for the names, and does not do so to clear the caches. */
    private static boolean isBootReporting() {
        List<StackFrame> callers = StackWalker.getInstance()
                .walk(frames -> frames.dropWhile(StoredCaches::isOfCacheManager)
                        .limit(SEARCHED_FRAMES)
                        .toList());
        return !callers.isEmpty()
                && callers.get(0).getClassName().startsWith(SPRING_BOOT)
                && callers.stream().noneMatch(frame -> frame.getMethodName().startsWith("clearCache"));
    }

    /** Also covers the managers and proxies that wrap the Elastickv cache manager. */
    private static boolean isOfCacheManager(StackFrame frame) {
        return frame.getClassName().equals(StoredCaches.class.getName())
                || frame.getMethodName().equals("getCacheNames");
    }
}
