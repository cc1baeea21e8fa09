package io.elastickv.embedded.internal.storage;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.SeedCount;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.storage.memory.MemoryStore;
import java.io.IOException;
import java.util.Arrays;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the contract of {@link ShardStore} on each storage engine that keeps its entries in memory. */
@Tag("slow")
class ShardStoreContractTest extends ShardStoreContract {

    static Stream<Arguments> enginesAndSeeds() {
        return Arrays.stream(StorageKind.values())
                .flatMap(engine -> IntStream.rangeClosed(1, SeedCount.of("store.seeds", 4))
                        .mapToObj(seed -> Arguments.of(engine, seed)));
    }

    @ParameterizedTest
    @MethodSource("enginesAndSeeds")
    @Tag(SeedCount.TAG)
    void everyReadAgreesWithTheModel(StorageKind engine, int seed) throws IOException {
        compareWithModel(
                new MemoryStore(engine, new StorageOptions(128, 64, 2, 256), FIRST_SLOT, LAST_SLOT, KeySlot::of), seed);
    }
}
