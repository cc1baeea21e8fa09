package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NearCache;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.meeting.ChildJvm;
import java.lang.ref.SoftReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.zip.Deflater;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a node in a JVM whose application uses much of the heap. */
@Tag("ci")
class SharedHeapIT {
    private static final Bytes VALUE = Bytes.copyOf(new byte[50_000]);
    private static final int VALUES_PER_MIB = 21;
    private static final List<byte[]> KEPT = new ArrayList<>();

    private enum Application {
        /** Keeps 45 % of the heap, and then releases that memory. */
        KEEPS_AND_RELEASES,
        /** Keeps refilling a cache of soft references that is larger than the free heap. */
        CACHES_SOFTLY,
        /** Keeps 45 % of the heap, and blocks the collector with native compression. */
        COMPRESSES,
        /** Keeps replacing 50 MiB of objects, whose garbage in the old generation must not count as live. */
        REPLACES,
        /** Keeps replacing those objects, which the node must never overlook. */
        REPLACES_AND_STAYS_VISIBLE,
        /** Hides itself from the node. */
        IS_IGNORED
    }

    @TempDir
    Path directory;

    @Test
    void theNodeTakesOnlyTheHeapThatTheApplicationLeaves() throws Exception {
        run("G1", Application.KEEPS_AND_RELEASES);
    }

    @Test
    void theDataTakesTheHeapOfSoftReferences() throws Exception {
        run("G1", Application.CACHES_SOFTLY);
    }

    @Tag("extended")
    @ParameterizedTest
    @ValueSource(strings = {"Serial", "Parallel", "Z"})
    void everyCollectorShowsTheHeapThatTheApplicationLeaves(String collector) throws Exception {
        run(collector, Application.KEEPS_AND_RELEASES);
        run(collector, Application.CACHES_SOFTLY);
    }

    @Tag("extended")
    @ParameterizedTest
    @ValueSource(strings = {"G1", "Serial", "Parallel"})
    void theSearchForSoftReferencesDoesNotFailAnApplicationThatCompresses(String collector) throws Exception {
        run(collector, Application.COMPRESSES);
    }

    @Tag("extended")
    @Test
    void theMinorCyclesOfZgcDoNotHideTheApplication() throws Exception {
        run("Z", Application.REPLACES_AND_STAYS_VISIBLE);
    }

    @Tag("extended")
    @Test
    void theYoungCyclesOfShenandoahDoNotCountOldGarbageAsLive() throws Exception {
        run("Shenandoah", Application.REPLACES);
    }

    @Tag("extended")
    @Test
    void aPropertyHidesTheApplication() throws Exception {
        run("G1", Application.IS_IGNORED);
    }

    private void run(String collector, Application application) throws Exception {
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(ChildJvm.command(
                        "-Xmx256m",
                        "-Delastickv.heap.ignoreApplication=" + (application == Application.IS_IGNORED),
                        "-XX:-UseSerialGC",
                        "-XX:+Use" + collector + "GC",
                        "-XX:+IgnoreUnrecognizedVMOptions",
                        "-XX:ShenandoahGCMode=generational",
                        "-XX:+ExitOnOutOfMemoryError",
                        getClass().getName(),
                        directory.resolve(application.name()).toString(),
                        FreePorts.choose(1).get(0).toString(),
                        application.name()))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(5, TimeUnit.MINUTES))
                    .as(Files.readString(output))
                    .isTrue();
            assertThat(process.exitValue()).as(Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    public static void main(String[] arguments) {
        try (ElastickvNode node = Elastickv.builder()
                .name("n1")
                .address("127.0.0.1", Integer.parseInt(arguments[1]))
                .dataDirectory(Path.of(arguments[0]))
                .storage(StorageEngine.HEAP)
                .requestTimeout(Duration.ofMinutes(1))
                .start()) {
            DistributedMap<Long, Bytes> pages = node.map("pages", Codecs.int64(), Codecs.bytes());
            switch (Application.valueOf(arguments[2])) {
                case KEEPS_AND_RELEASES -> keepAndRelease(node, pages);
                case CACHES_SOFTLY -> cacheSoftly(pages);
                case COMPRESSES -> compress(pages);
                case REPLACES -> replace(node, pages, 80, bytes -> bytes < 110 << 20);
                case REPLACES_AND_STAYS_VISIBLE -> replace(node, pages, 30, bytes -> bytes > 35 << 20);
                case IS_IGNORED -> {
                    keep();
                    write(pages, 0, 95);
                    assertThat(node.statistics().heapAccounts()).containsEntry("application", 0L);
                }
            }
        }
        System.exit(0);
    }

    private static void keep() {
        while (KEPT.size() * 10_000L < 0.45 * (double) Runtime.getRuntime().maxMemory()) {
            KEPT.add(new byte[10_000]);
        }
    }

    private static void keepAndRelease(ElastickvNode node, DistributedMap<Long, Bytes> pages) {
        keep();
        write(pages, 0, 25);
        NearCache<Long, Bytes> near =
                pages.nearCache(NearCacheOptions.defaults().withMaxBytes(64 << 20));
        // A near cache keeps nothing until its watch is in place.
        await().atMost(Duration.ofMinutes(1)).until(() -> {
            for (long key = 0; key < 25 * VALUES_PER_MIB; key++) {
                near.get(key);
            }
            return near.statistics().bytes() > 20 << 20;
        });
        long cached = near.statistics().bytes();

        assertThatThrownBy(() -> write(pages, 25, 130)).isInstanceOf(OverloadedException.class);
        assertThat(applicationBytes(node)).isBetween(100L << 20, 190L << 20);
        assertThat(near.statistics().bytes()).isLessThan(cached);

        KEPT.clear();
        await().atMost(Duration.ofMinutes(3))
                .until(() -> !node.statistics().memory().orElseThrow().full());
        await().ignoreException(OverloadedException.class).untilAsserted(() -> pages.put(-1L, VALUE));
        write(pages, 25, 100);
    }

    private static void replace(
            ElastickvNode node, DistributedMap<Long, Bytes> pages, int dataMib, LongPredicate isPlausible) {
        int objects = 50 << 10;
        for (int i = 0; i < objects; i++) {
            KEPT.add(new byte[1_000]);
        }
        write(pages, 0, dataMib);
        System.gc();
        await().atMost(Duration.ofMinutes(1)).until(() -> isPlausible.test(applicationBytes(node)));
        for (int i = 0; i < 8 * objects; i++) {
            for (int version = 0; version < 20; version++) {
                KEPT.set(i % objects, new byte[1_000]);
            }
            if (i % 128 == 0) {
                pages.put(-1L - i, Bytes.empty());
                assertThat(applicationBytes(node)).matches(isPlausible::test, "a plausible size");
            }
        }
    }

    private static long applicationBytes(ElastickvNode node) {
        return node.statistics().heapAccounts().get("application");
    }

    private static void cacheSoftly(DistributedMap<Long, Bytes> pages) {
        List<SoftReference<byte[]>> cache = new ArrayList<>(Collections.nCopies(1_500, new SoftReference<>(null)));
        for (int mib = 0; mib < 110; mib += 10) {
            cache.replaceAll(entry -> entry.get() != null ? entry : new SoftReference<>(new byte[100_000]));
            write(pages, mib, mib + 10);
        }
    }

    private static void compress(DistributedMap<Long, Bytes> pages) {
        keep();
        for (int i = 0; i < 3; i++) {
            new Thread(() -> {
                        byte[] noise = new byte[50_000];
                        new Random(1).nextBytes(noise);
                        Deflater deflater = new Deflater();
                        for (int round = 0; round < 100_000; round++) {
                            deflater.reset();
                            deflater.setInput(noise);
                            deflater.finish();
                            deflater.deflate(new byte[60_000]);
                        }
                    })
                    .start();
        }
        assertThatThrownBy(() -> write(pages, 0, 130)).isInstanceOf(OverloadedException.class);
    }

    private static void write(DistributedMap<Long, Bytes> pages, int fromMib, int toMib) {
        for (long key = (long) fromMib * VALUES_PER_MIB; key < (long) toMib * VALUES_PER_MIB; key++) {
            pages.put(key, VALUE);
        }
    }
}
