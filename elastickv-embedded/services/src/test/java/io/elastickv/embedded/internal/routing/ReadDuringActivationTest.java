package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.transaction.draft.ReadSet;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.file.Path;
import java.time.Duration;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.io.TempDir;

/** A starting node can learn the cluster version at any moment of a transaction's first read. */
final class ReadDuringActivationTest {

    /** The many keys of the last slot give the other thread the time to activate the version while keys are grouped. */
    @RepeatedTest(5)
    void keysOfTwoShardsAreReadIfTheVersionRisesWhileTheyAreGrouped(@TempDir Path directory) {
        List<Bytes> keys = new ArrayList<>();
        String lastSlot = tagOf(KeySlot.COUNT - 1);
        IntStream.range(0, 10_000).forEach(i -> keys.add(Bytes.utf8(lastSlot + i)));
        keys.add(Bytes.utf8(tagOf(100)));
        keys.add(Bytes.utf8(tagOf(10_000)));

        try (StoreFixture fixture = new StoreFixture(directory)) {
            fixture.others = (peer, method, payload, timeoutNanos, callback) -> callback.failure(RpcFailure.NOT_SENT);
            fixture.router.activated(ClusterVersion.SECOND);
            CompletableFuture<Boolean> listed = new CompletableFuture<>();
            CompletableFuture<Void> activated = listed.thenRunAsync(
                    () -> fixture.router.activated(ClusterVersion.THIRD), task -> new Thread(task).start());

            CompletableFuture<Boolean> read = new ReadSet().read(fixture.store, reporting(keys, listed), 0);
            activated.join();
            fixture.openWithOlderMembers();

            assertThat(read).succeedsWithin(Duration.ofSeconds(10)).isEqualTo(true);
        }
    }

    private static String tagOf(int slot) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "{" + i + "}")
                .filter(tag -> KeySlot.of(Bytes.utf8(tag)) == slot)
                .findFirst()
                .orElseThrow();
    }

    /** Returns a view that completes the future when its last key is taken. */
    private static List<Bytes> reporting(List<Bytes> keys, CompletableFuture<Boolean> listed) {
        return new AbstractList<>() {
            @Override
            public Bytes get(int index) {
                if (index == keys.size() - 1) {
                    listed.complete(true);
                }
                return keys.get(index);
            }

            @Override
            public int size() {
                return keys.size();
            }
        };
    }
}
