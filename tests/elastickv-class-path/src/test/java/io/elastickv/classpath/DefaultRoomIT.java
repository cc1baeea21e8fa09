package io.elastickv.classpath;

import static java.util.function.Function.identity;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.Durability;
import io.elastickv.embedded.Elastickv;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks how much data a node without a storage setting and without JVM flags accepts. */
@Timeout(300)
class DefaultRoomIT {
    private static final int HEAP_MIB = 128;
    private static final int AMPLE_MEMORY_MIB = 2048;
    private static final int SCARCE_MEMORY_MIB = 256;

    /** Writes until the node is full, or twice as much as the heap could hold. */
    static final class Filler {
        public static void main(String[] args) {
            Bytes value = Bytes.utf8("x".repeat(Integer.parseInt(args[1])));
            int entryBytes = value.length() + 150;
            try (ElastickvNode node = start(Long.parseLong(args[0]))) {
                System.out.println("first entry: " + node.store().get(key(0, 0)).isPresent());
                for (int tag = 0; tag < 2 * HEAP_MIB * 32; tag++) {
                    var batch = Batch.builder();
                    for (int i = 0; i < (32 << 10) / entryBytes; i++) {
                        batch.put(key(tag, i), value);
                    }
                    try {
                        node.store().execute(batch.build());
                    } catch (OverloadedException e) {
                        System.out.println("accepted batches: " + tag);
                        return;
                    }
                }
            }
        }

        private static Bytes key(int tag, int index) {
            return Bytes.utf8("{" + tag + "}" + index);
        }
    }

    /** Declares an index that would fit on the empty heap, but not below the default limit beside the entries. */
    static final class Indexer {
        public static void main(String[] args) {
            try (ElastickvNode node = start(AMPLE_MEMORY_MIB)) {
                var texts = node.map("texts", Codecs.int64(), Codecs.utf8());
                for (long key = 0; key < 17_000; key += 100) {
                    texts.putAll(LongStream.range(key, key + 100)
                            .boxed()
                            .collect(toMap(identity(), number -> number + "x".repeat(2_000))));
                }
                var index = texts.index("start", OrderedCodecs.string(), Indexer::term);
                assertThatThrownBy(() -> index.startingWith("1").count()).hasMessageContaining("does not fit");
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> !node.statistics().memory().orElseThrow().full());
                texts.put(-1L, "x".repeat(2_000));
            }
        }

        private static String term(String text) {
            return text.substring(0, 1_000);
        }
    }

    private static ElastickvNode start(long memoryMib) {
        return Elastickv.builder()
                .name("n1")
                .port(0)
                .shards(Integer.getInteger("shards", 8))
                .memoryLimit(memoryMib << 20)
                .durability(Durability.MEMORY)
                .requestTimeout(Duration.ofMinutes(1))
                .dataDirectory(Path.of("data"))
                .start();
    }

    @Test
    void anOversizedIndexDoesNotStopTheWrites(@TempDir Path directory) throws Exception {
        try (ChildJvm indexer = ChildJvm.start(directory, "-Xmx" + HEAP_MIB + "m", Indexer.class.getName())) {
            assertThat(indexer.process().waitFor()).as(indexer.output()).isZero();
            assertThat(indexer.output()).contains("values off heap in Chronicle Map");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {8, 16_000})
    void theOffHeapDataFillsAtLeastTheRoomOfTheHeapAndStillFitsThere(int valueBytes, @TempDir Path directory)
            throws Exception {
        String offHeap = fill(directory, AMPLE_MEMORY_MIB, valueBytes);
        String restarted = fill(directory, SCARCE_MEMORY_MIB, valueBytes);

        assertThat(offHeap)
                .contains("values off heap in Chronicle Map", "first entry: false", "set the storage to OFF_HEAP");
        assertThat(accepted(offHeap)).isGreaterThanOrEqualTo(limitInBatches());
        assertThat(restarted).contains("values on the heap", "first entry: true");
    }

    @Test
    void aStartWhoseCheckpointDoesNotFitOnTheHeapAdvisesTheOffHeapStorage(@TempDir Path directory) throws Exception {
        // With one shard, a single checkpoint exceeds the smaller heap.
        try (ChildJvm filler =
                ChildJvm.start(directory, "-Xmx192m", "-Dshards=1", Filler.class.getName(), "2048", "16000")) {
            assertThat(filler.process().waitFor()).as(filler.output()).isZero();
        }

        try (ChildJvm restarted = ChildJvm.start(directory, "-Xmx32m", Filler.class.getName(), "64", "16000")) {
            assertThat(restarted.process().waitFor()).as(restarted.output()).isNotZero();
            assertThat(restarted.output()).contains("Set the storage to OFF_HEAP", "has only 64 MiB");
        }
    }

    @Test
    void theModulesThatTheManualListsSufficeForTheOffHeapStorage(@TempDir Path directory) throws Exception {
        String modules = "java.compiler,java.logging,java.management,java.naming,java.xml,jdk.unsupported";

        try (ChildJvm filler = ChildJvm.start(
                directory, "-Xmx96m", "--limit-modules=" + modules, Filler.class.getName(), "2048", "16000")) {
            assertThat(filler.process().waitFor()).as(filler.output()).isZero();
            assertThat(filler.output()).contains("values off heap in Chronicle Map", "accepted batches");
        }
    }

    /** The heap storage takes 70 % of the heap beyond 64 MiB. A batch counts as about 32 KiB. */
    private static int limitInBatches() {
        return (HEAP_MIB - 64) * 7 / 10 * 32;
    }

    private static String fill(Path directory, int memoryMib, int valueBytes) throws Exception {
        try (ChildJvm filler = ChildJvm.start(
                directory,
                "-Xmx" + HEAP_MIB + "m",
                "-XX:+UseG1GC",
                Filler.class.getName(),
                "" + memoryMib,
                "" + valueBytes)) {
            assertThat(filler.process().waitFor()).as(filler.output()).isZero();
            assertThat(filler.output()).contains("accepted batches");
            return filler.output();
        }
    }

    private static int accepted(String output) {
        return Integer.parseInt(output.replaceAll("(?s).*accepted batches: (\\d+).*", "$1"));
    }
}
