package io.elastickv.classpath;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.Durability;
import io.elastickv.embedded.Elastickv;
import java.nio.file.Path;
import java.time.Duration;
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
            try (ElastickvNode node = Elastickv.builder()
                    .name("n1")
                    .port(0)
                    .memoryLimit(Long.parseLong(args[0]) << 20)
                    .durability(Durability.MEMORY)
                    .requestTimeout(Duration.ofMinutes(1))
                    .dataDirectory(Path.of("data"))
                    .start()) {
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
    void aStartWhoseDataDoesNotFitOnTheHeapAdvisesTheOffHeapStorage(@TempDir Path directory) throws Exception {
        fill(directory, AMPLE_MEMORY_MIB, 16_000);

        try (ChildJvm restarted = ChildJvm.start(directory, "-Xmx32m", Filler.class.getName(), "64", "16000")) {
            assertThat(restarted.process().waitFor()).as(restarted.output()).isNotZero();
            assertThat(restarted.output()).contains("Set the storage to OFF_HEAP", "has only 64 MiB");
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
