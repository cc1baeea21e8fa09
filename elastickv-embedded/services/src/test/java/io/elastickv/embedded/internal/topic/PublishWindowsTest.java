package io.elastickv.embedded.internal.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PublishWindowsTest {
    private static final long FULL = PublishWindows.WINDOW_BYTES;

    private final List<PeerRequest.Fetched> requests = new ArrayList<>();
    private final CompletableFuture<Boolean> confirmed = new CompletableFuture<>();
    private final PublishWindows windows = new PublishWindows(Runnable::run, message -> {
        requests.add(message);
        return confirmed;
    });

    private CompletableFuture<Long> publish(int slot, long bytes, long version) {
        return windows.submit(slot, slot, bytes, false, () -> CompletableFuture.completedFuture(version));
    }

    @Test
    void aFullWindowDelaysOnlyItsShardUntilTheNodesConfirm() {
        assertThat(publish(7, 1, 1)).isCompleted();
        assertThat(requests).isEmpty();
        assertThat(publish(7, FULL, 2)).isCompleted();
        assertThat(requests).containsExactly(new PeerRequest.Fetched(7, 2));

        CompletableFuture<Long> delayed = publish(7, 1, 3);
        assertThat(publish(8, 1, 1)).isCompleted();
        assertThat(delayed).isNotDone();
        confirmed.complete(true);
        assertThat(delayed).isCompletedWithValue(3L);
    }

    @Test
    void aFailedCommitFreesItsPartOfTheWindow() {
        CompletableFuture<Long> commit = new CompletableFuture<>();
        CompletableFuture<Long> failing = windows.submit(7, 7, FULL, false, () -> commit);
        CompletableFuture<Long> delayed = publish(7, 1, 1);
        assertThat(delayed).isNotDone();
        commit.completeExceptionally(new UnavailableException("no leader"));
        assertThat(failing).isCompletedExceptionally();
        assertThat(delayed).isCompleted();
    }

    @Test
    void aMessageIsRefusedIfTooManyMessagesAreWaiting() {
        assertThat(publish(7, FULL, 1)).isCompleted();
        assertThat(publish(7, MemoryLimits.HERE.pendingBytes() + 1, 2)).isNotDone();
        assertThat(publish(7, 1, 3).handle((version, failure) -> failure).getNow(null))
                .isInstanceOf(OverloadedException.class);
    }
}
