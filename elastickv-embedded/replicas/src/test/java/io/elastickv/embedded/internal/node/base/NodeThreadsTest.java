package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.embedded.internal.common.Environment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(30)
class NodeThreadsTest {

    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger(NodeThreads.class);

    @TempDir
    private Path directory;

    private final ListAppender<ILoggingEvent> logged = new ListAppender<>();
    private final NodeThreads threads = new NodeThreads(Environment.SYSTEM, "n1", () -> false);

    @BeforeEach
    void listen() {
        logged.list = new CopyOnWriteArrayList<>();
        logged.start();
        LOGGER.addAppender(logged);
    }

    @AfterEach
    void end() {
        LOGGER.detachAppender(logged);
        threads.close();
    }

    @Test
    void aTaskThatIsInterruptedInTheMiddleOfAFileByTheCloseIsNoError() throws Exception {
        CompletableFuture<Thread> begun = new CompletableFuture<>();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        threads.control(() -> {
            begun.complete(Thread.currentThread());
            try (FileChannel file =
                    FileChannel.open(directory.resolve("file"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                while (true) {
                    file.write(ByteBuffer.allocate(100), 0);
                }
            } catch (IOException e) {
                failure.set(e);
                throw new UncheckedIOException(e);
            }
        });
        Thread control = begun.get();
        threads.close();
        control.join(); // close() waits for the thread for only a second.
        assertThat(failure.get()).isInstanceOf(ClosedByInterruptException.class);
        assertThat(logged.list).noneMatch(event -> event.getLevel().isGreaterOrEqual(Level.WARN));
    }

    @Test
    void aTaskThatFailsOtherwiseIsAnErrorAndThoseAfterItAreRun() throws Exception {
        CountDownLatch after = new CountDownLatch(1);
        threads.control(() -> {
            throw new UncheckedIOException(new IOException("disk"));
        });
        threads.control(after::countDown);
        after.await();
        assertThat(logged.list).singleElement().satisfies(event -> {
            assertThat(event.getLevel()).isEqualTo(Level.ERROR);
            assertThat(event.getThrowableProxy().getMessage()).contains("disk");
        });
    }

    @Test
    void aRepeatingTaskStopsWhenItReturnsFalse() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        CountDownLatch after = new CountDownLatch(1);
        threads.soonAndWhile(1, () -> {
            if (runs.incrementAndGet() == 3) {
                threads.after(50_000_000, after::countDown);
            }
            return runs.get() < 3;
        });
        after.await();
        assertThat(runs).hasValue(3);
    }

    @Test
    void onlyControlTasksPassTheThreadCheckOnceTheNodeHasStarted() {
        threads.assertOnControlThread();
        threads.startPeriodicTasks();

        Runnable check = threads::assertOnControlThread;
        CompletableFuture.runAsync(check, threads::control).join();
        CompletableFuture.runAsync(check, task -> threads.after(1, task)).join();
        CompletableFuture.runAsync(check, task -> threads.every(1, task)).join();
        assertThatThrownBy(check::run).isInstanceOf(AssertionError.class).hasMessageContaining("control thread");
    }
}
