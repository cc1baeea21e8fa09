package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DefaultStorageTest {
    private static final long MIB = 1 << 20;

    @ParameterizedTest
    @CsvSource({
        "1024, 256, 512, OFF_HEAP",
        "1024, 512, 768, HEAP",
        "1024, 768, 266, HEAP",
        "1024, 400, 266, OFF_HEAP",
        "512, 128, 384, HEAP",
        "65536, 16384, 16640, OFF_HEAP",
        "65536, 32768, 33024, HEAP"
    })
    void dataGoesOffHeapIfItFitsBesideAllOtherMemory(long limit, long heap, long besideHeap, StorageEngine expected) {
        DefaultStorage storage = DefaultStorage.forMemory(limit * MIB, heap * MIB, besideHeap * MIB);

        assertThat(storage.engine()).isEqualTo(expected);
        assertThat(storage.choice().limitedLikeHeap()).isEqualTo(expected == StorageEngine.OFF_HEAP);
    }

    @Test
    void aSmallMemoryLimitKeepsTheDataOnTheHeap() {
        DefaultStorage storage = DefaultStorage.choose(128 * MIB);

        assertThat(storage.engine()).isEqualTo(StorageEngine.HEAP);
        assertThat(storage.choice().reason()).contains("has only 128 MiB");
    }

    @Test
    void theLastLimitForDirectBuffersCounts() {
        assertThat(DefaultStorage.directLimit(List.of("-Xmx1g"), 7)).isEqualTo(7);
        assertThat(DefaultStorage.directLimit(List.of("-XX:MaxDirectMemorySize=4096"), 7))
                .isEqualTo(4096);
        assertThat(DefaultStorage.directLimit(List.of("-XX:MaxDirectMemorySize=10m", "-XX:MaxDirectMemorySize=2G"), 7))
                .isEqualTo(2048 * MIB);
    }
}
