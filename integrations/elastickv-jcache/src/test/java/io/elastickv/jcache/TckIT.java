package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.LocalCluster;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import javax.cache.Caching;
import org.jsr107.tck.CacheTest;
import org.junit.jupiter.api.Test;
import org.junit.runner.JUnitCore;
import org.junit.runner.Result;

/** Runs the official TCK, which is written for JUnit 4, against a real node. */
class TckIT {
    // Keep a strong reference. The JDK may garbage-collect an unreferenced logger, which would lose the configured log
    // level.
    private static final java.util.logging.Logger TCK_LOG = java.util.logging.Logger.getLogger("org.jsr107");

    // The test classes in these packages run in parallel. They mostly wait for the TCK's own sockets, and they share no
    // cache.
    private static final List<String> WAITING = List.of(".tck.expiry.", ".tck.event.", ".tck.integration.");

    private final List<String> failures = new CopyOnWriteArrayList<>();
    private final AtomicInteger count = new AtomicInteger();

    @Test
    void passesTheTck() throws Exception {
        TCK_LOG.setLevel(java.util.logging.Level.SEVERE);
        System.setProperty("org.jsr107.tck.support.server.address", "127.0.0.1");
        System.setProperty("javax.cache.CacheManager", NodeCacheManager.class.getName());
        System.setProperty("javax.cache.Cache", NodeCache.class.getName());
        System.setProperty("javax.cache.Cache.Entry", CacheEntry.class.getName());

        try (var cluster = LocalCluster.builder()
                .nodes(1)
                .shards(2)
                .requestTimeout(Duration.ofSeconds(30))
                .startAndAwaitReady()) {
            ElastickvCachingProvider.useNode(cluster.node(0));
            List<String> rest = new ArrayList<>(testClasses());
            List<FutureTask<Boolean>> lanes = new ArrayList<>();
            for (String part : WAITING) {
                List<String> names =
                        rest.stream().filter(name -> name.contains(part)).toList();
                rest.removeAll(names);
                lanes.add(start(names));
            }
            for (var lane : lanes) {
                lane.get();
            }
            run(rest);
        } finally {
            ElastickvCachingProvider.useNode(null);
        }
        assertThat(failures).isEmpty();
        assertThat(count).hasValue(479);
    }

    private FutureTask<Boolean> start(List<String> names) {
        var lane = new FutureTask<>(() -> {
            run(names);
            return true;
        });
        var thread = new Thread(lane, "tck");
        // Give each thread its own class loader, so that Caching gives each thread its own provider. The tests destroy
        // all caches of their provider, which would disturb the other threads.
        thread.setContextClassLoader(new ClassLoader(getClass().getClassLoader()) {});
        thread.start();
        return lane;
    }

    private void run(List<String> names) throws ClassNotFoundException {
        for (String name : names) {
            Result result = JUnitCore.runClasses(Class.forName(name));
            result.getFailures()
                    .forEach(failure -> failures.add(failure.getTestHeader() + ": " + failure.getTrimmedTrace()));
            count.addAndGet(result.getRunCount());
        }
        Caching.getCachingProvider().close();
    }
    /**
     * Returns the TCK's test classes, except for the tests of annotations. The annotation tests check a container such
     * as Spring or CDI, and not a JCache provider.
     */
    private static List<String> testClasses() throws Exception {
        URI location = CacheTest.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI();
        try (var jar = new JarFile(Path.of(location).toFile())) {
            return jar.stream()
                    .map(JarEntry::getName)
                    .filter(name -> name.endsWith("Test.class") && !name.contains("/annotation/"))
                    .map(name -> name.replace(".class", "").replace('/', '.'))
                    .sorted()
                    .toList();
        }
    }
}
