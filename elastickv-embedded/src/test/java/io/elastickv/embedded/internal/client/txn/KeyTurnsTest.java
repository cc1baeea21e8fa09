package io.elastickv.embedded.internal.client.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class KeyTurnsTest {
    private static final Bytes A = Bytes.utf8("a");
    private static final Bytes B = Bytes.utf8("b");

    @Test
    void aTurnComesWhenThoseBeforeItOnAnyOfItsKeysHaveEnded() {
        KeyTurns turns = new KeyTurns();
        CompletableFuture<Boolean> first = new CompletableFuture<>();
        CompletableFuture<Boolean> second = new CompletableFuture<>();
        assertThat(turns.take(Set.of(A), first)).isDone();
        assertThat(turns.take(Set.of(B), second)).isDone();
        CompletableFuture<?> both = turns.take(Set.of(A, B), new CompletableFuture<>());

        first.complete(true);
        assertThat(both).isNotDone();
        second.complete(true);
        assertThat(both).isDone();
        assertThat(turns.take(Set.of(A), new CompletableFuture<>())).isNotDone();
    }
}
