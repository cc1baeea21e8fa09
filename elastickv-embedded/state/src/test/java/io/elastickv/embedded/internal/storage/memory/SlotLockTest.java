package io.elastickv.embedded.internal.storage.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SlotLockTest {
    private final SlotLock lock = new SlotLock();
    private final List<String> order = new CopyOnWriteArrayList<>();

    private static CompletableFuture<Void> inNewThread(Runnable task) {
        return CompletableFuture.runAsync(task, work -> new Thread(work).start());
    }

    private void read() {
        lock.lockForReading();
        order.add("read");
        lock.unlockAfterReading();
    }

    private void write() {
        lock.lockForWriting();
        order.add("write");
        lock.unlockAfterWriting();
    }

    @Test
    void theWriterMayLockAgainWhileOtherThreadsWait() {
        lock.lockForWriting();
        CompletableFuture<Void> reader = inNewThread(this::read);
        await().until(lock::hasQueuedThreads);
        write();
        read();
        assertThat(order).containsExactly("write", "read");
        lock.unlockAfterWriting();
        reader.join();
        assertThat(order).containsExactly("write", "read", "read");
    }

    @Test
    void aWaitingWriterHoldsBackNewReadersButNotTheCurrentReader() {
        lock.lockForReading();
        inNewThread(this::read).join();
        CompletableFuture<Void> writer = inNewThread(this::write);
        await().until(() -> lock.getQueueLength() == 1);
        CompletableFuture<Void> lateReader = inNewThread(this::read);
        await().until(() -> lock.getQueueLength() == 2);
        read();
        lock.unlockAfterReading();
        CompletableFuture.allOf(writer, lateReader).join();
        assertThat(order).containsExactly("read", "read", "write", "read");
    }

    @Test
    void onlyTheWriterMayReleaseTheWriteLock() {
        lock.lockForWriting();
        assertThatThrownBy(inNewThread(lock::unlockAfterWriting)::join)
                .hasCauseInstanceOf(IllegalMonitorStateException.class);
    }
}
