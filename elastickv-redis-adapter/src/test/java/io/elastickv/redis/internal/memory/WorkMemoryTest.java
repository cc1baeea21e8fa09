package io.elastickv.redis.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.shared.CallMemory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WorkMemoryTest {
    private static final long MIB = 1 << 20;
    private static final Duration LONG = Duration.ofMinutes(5);

    private volatile long nowNanos;
    private final ReplyMemory replies = new ReplyMemory(40 * MIB, () -> nowNanos);
    private final WorkMemory work = new WorkMemory(replies);

    /** A command that asks for memory, and holds the memory until {@code end} completes. */
    private record Command(CompletableFuture<Boolean> admitted, CompletableFuture<Boolean> end) {}

    private Command start(long bytes) {
        Command command = new Command(new CompletableFuture<>(), new CompletableFuture<>());
        var unused = work.start(
                Long.MAX_VALUE,
                LONG,
                lease -> lease.whenAdded(bytes).thenCompose(added -> {
                    command.admitted.complete(true);
                    return command.end;
                }));
        return command;
    }

    private boolean tryAdd(long bytes) {
        return work.start(Long.MAX_VALUE, LONG, lease -> CompletableFuture.completedFuture(lease.tryAdd(bytes)))
                .join();
    }

    @Test
    void commandsBeyondTheSharedPartRunOneAtATime() {
        assertThat(start(9 * MIB).admitted).isDone();
        Command second = start(20 * MIB);
        Command third = start(20 * MIB);
        second.admitted.join();
        assertThat(third.admitted).isNotDone();
        assertThat(tryAdd(2 * MIB)).isFalse();
        assertThat(tryAdd(1000)).isTrue();

        second.end.completeExceptionally(new IllegalStateException("a failed command releases its turn too"));
        assertThat(third.admitted.join()).isTrue();
    }

    @Test
    void aCommandThatWaitsTooLongFailsAndLeavesTheQueue() {
        Command first = start(20 * MIB);
        first.admitted.join();
        assertThatThrownBy(() -> work.run(Duration.ofMillis(2), () -> {
                    CallMemory.charge(20 * MIB);
                    return true;
                }))
                .isInstanceOf(WorkMemory.Busy.class);

        first.end.complete(true);
        assertThat(start(20 * MIB).admitted.join()).isTrue();
    }

    @Test
    void theRepliesOfADisplacedReaderCountUntilItsConnectionIsClosed() {
        List<String> disconnected = new CopyOnWriteArrayList<>();
        List<ReplyMemory.Account> readers = new ArrayList<>();
        for (String name : List.of("slowest", "other")) {
            readers.add(new ReplyMemory.Account(() -> disconnected.add(name)));
            replies.adjust(readers.get(readers.size() - 1), 18 * MIB);
        }
        nowNanos = LONG.toNanos();
        Command large = start(12 * MIB);
        large.admitted.join();
        assertThat(disconnected).containsExactly("slowest");
        assertThat(work.hasRoomFor(5 * MIB)).isFalse();

        replies.close(readers.get(0));
        assertThat(work.hasRoomFor(5 * MIB)).isTrue();
    }
}
