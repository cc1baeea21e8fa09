package io.elastickv.embedded.internal.routing;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs lease reads with the optimizing compiler, in a JVM that the model checker has not instrumented. */
@Tag("ci")
@Tag("races")
final class CompiledLeaseReadsIT {
    @ParameterizedTest
    @ValueSource(classes = {ShardLeaseRace.class, KeyLeaseRace.class})
    void readsDuringWritesAreLinearizable(Class<? extends LeaseRace> type) throws ReflectiveOperationException {
        for (int runs = Boolean.getBoolean("test.allSeeds") ? 40 : 5; runs > 0; runs--) {
            LeaseRace node = type.getConstructor().newInstance();
            CompletableFuture<Void> reader = CompletableFuture.runAsync(node::keepReading);
            node.keepWriting(reader);
            reader.join();
            node.expectLease();
        }
    }
}
