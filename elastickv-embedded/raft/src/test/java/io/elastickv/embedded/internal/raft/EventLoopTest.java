package io.elastickv.embedded.internal.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Timeout(60)
@Tag("slow")
class EventLoopTest {

    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger(EventLoop.class);

    @BeforeEach
    void disableLogging() {
        LOGGER.setLevel(Level.OFF);
    }

    @AfterEach
    void restoreLogging() {
        LOGGER.setLevel(null);
    }

    private static EventLoop started() {
        return started(() -> {});
    }

    private static EventLoop started(Runnable flush) {
        EventLoop loop = new EventLoop("test-loop", null, System::currentTimeMillis, new NoNetwork(() -> {}, flush));
        loop.start();
        return loop;
    }

    @Test
    void tasksRunOnTheLoopInTheOrderOfTheirSubmission() throws Exception {
        List<Integer> order = new ArrayList<>();
        CompletableFuture<Boolean> onLoop = new CompletableFuture<>();
        try (EventLoop loop = started()) {
            for (int i = 0; i < 20_000; i++) {
                int number = i;
                loop.execute(() -> order.add(number));
            }
            loop.execute(() -> onLoop.complete(loop.inLoop()));
            assertThat(onLoop.get(10, TimeUnit.SECONDS)).isTrue();
            assertThat(loop.inLoop()).isFalse();
        }
        assertThat(order).hasSize(20_000).isSorted();
    }

    @Test
    void aLoopWithoutTickersWaitsForASecondOrUntilTheNextAlarm() {
        NoNetwork network = new NoNetwork();
        EventLoop.Ticker ticker = now -> {};
        // The clock stands still, so the timeouts are exact.
        try (EventLoop loop = new EventLoop("test-loop", null, () -> 0, () -> 0, network)) {
            loop.start();
            Awaitility.await().until(network::lastWait, Duration.ofSeconds(1)::equals);

            loop.execute(() -> loop.addTicker(ticker));
            Awaitility.await().until(network::lastWait, Duration.ofMillis(20)::equals);

            loop.execute(() -> {
                loop.removeTicker(ticker);
                loop.tickAt(ticker, Duration.ofMillis(300).toNanos());
            });
            Awaitility.await().until(network::lastWait, Duration.ofMillis(300)::equals);
        }
    }

    @Test
    void noWakeUpIsLost() throws Exception {
        // The clock jumps back by decades after the start, so no timer tick ever becomes due. A tick would wake the
        // loop and thereby hide a lost wake-up.
        AtomicInteger readings = new AtomicInteger();
        EventLoop loop = new EventLoop(
                "test-loop", null, () -> readings.getAndIncrement() < 1 ? 0 : -(1L << 60), () -> 0, new NoNetwork());
        loop.addTicker(now -> {}); // A loop without tickers wakes up every second, whatever the clock shows.
        loop.start();
        List<Thread> callers = new ArrayList<>();
        AtomicInteger rounds = new AtomicInteger();
        AtomicInteger missed = new AtomicInteger();
        long end = System.nanoTime() + 2_000_000_000L;
        for (int i = 0; i < 3; i++) {
            int caller = i;
            Thread thread = new Thread(() -> {
                Semaphore answered = new Semaphore(0);
                for (int round = 0; round < 1000 || System.nanoTime() - end < 0; round++) {
                    // Vary the delay before each submission, so that submissions reach the event loop at every stage of
                    // its going to sleep.
                    long spinUntil = System.nanoTime() + (round * 37L + caller * 1013L) % 20_000;
                    while (System.nanoTime() - spinUntil < 0) {
                        Thread.onSpinWait();
                    }
                    loop.execute(answered::release);
                    if (!acquire(answered)) {
                        missed.incrementAndGet();
                        return;
                    }
                    rounds.incrementAndGet();
                }
            });
            thread.start();
            callers.add(thread);
        }
        for (Thread thread : callers) {
            thread.join();
        }
        assertThat(missed).hasValue(0);
        assertThat(rounds.get()).isGreaterThan(1000);
        loop.close();
    }

    private static boolean acquire(Semaphore semaphore) {
        try {
            return semaphore.tryAcquire(10, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            return false;
        }
    }

    @Test
    void aTaskThatArrivesJustBeforeTheLoopWaitsIsNotDelayed() throws Exception {
        CompletableFuture<Boolean> flushed = new CompletableFuture<>();
        NoNetwork network = new NoNetwork(() -> {}, () -> flushed.complete(true));
        try (EventLoop loop = new EventLoop("test-loop", null, () -> 0, () -> 0, network)) {
            // The flush comes after the iteration's tasks, and the loop is not yet waiting for a wake-up.
            CompletableFuture<Duration> waitBeforeTask = flushed.thenApplyAsync(done -> network.lastWait(), loop);
            loop.start();

            assertThat(waitBeforeTask.get(10, TimeUnit.SECONDS)).isZero();
        }
    }

    @Test
    void everyAcceptedTaskRunsEvenIfTheLoopIsEnding() throws Exception {
        long end = System.nanoTime() + 3_000_000_000L;
        int rounds = 0;
        while (rounds < 4 || System.nanoTime() - end < 0) {
            EventLoop loop = started();
            AtomicInteger taken = new AtomicInteger();
            AtomicInteger ran = new AtomicInteger();
            CountDownLatch running = new CountDownLatch(2);
            List<Thread> callers = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                Thread thread = new Thread(() -> {
                    running.countDown();
                    try {
                        while (true) {
                            loop.execute(ran::incrementAndGet);
                            taken.incrementAndGet();
                        }
                    } catch (RejectedExecutionException e) {
                        // The loop has ended.
                    }
                });
                thread.start();
                callers.add(thread);
            }
            running.await();
            loop.close();
            for (Thread thread : callers) {
                thread.join();
            }
            assertThat(ran.get()).as("round %d", rounds).isEqualTo(taken.get());
            rounds++;
        }
    }

    @Test
    void closingRunsPendingTasksAndRejectsNewTasks() {
        EventLoop loop = started();
        CountDownLatch go = new CountDownLatch(1);
        AtomicInteger ran = new AtomicInteger();
        CompletableFuture<Thread> thread = CompletableFuture.supplyAsync(Thread::currentThread, loop);
        loop.execute(() -> awaitUninterruptibly(go));
        for (int i = 0; i < 1000; i++) {
            loop.execute(ran::incrementAndGet);
        }
        loop.execute(() -> loop.execute(ran::incrementAndGet));
        go.countDown();
        loop.close();
        assertThat(thread.join().isAlive()).isFalse();
        assertThat(ran).hasValue(1001);
        assertThatThrownBy(() -> loop.execute(() -> {}))
                .isInstanceOf(RejectedExecutionException.class)
                .hasMessageContaining("test-loop has ended");
        loop.executeUnlessEnded(ran::incrementAndGet);
        assertThat(ran).hasValue(1001);
        loop.close();
    }

    @Test
    void aLoopEndsAlthoughOtherThreadsKeepSubmitting() throws Exception {
        EventLoop loop = started();
        CountDownLatch busy = new CountDownLatch(1);
        Thread caller = new Thread(() -> {
            try {
                while (true) {
                    loop.execute(busy::countDown);
                }
            } catch (RejectedExecutionException e) {
                // The loop is closing.
            }
        });
        caller.start();
        busy.await();
        loop.close();
        caller.join();
        CompletableFuture<Void> late = new CompletableFuture<>();
        assertThatThrownBy(() -> loop.execute(() -> late.complete(null)))
                .isInstanceOf(RejectedExecutionException.class);
        assertThat(late).isNotDone();
    }

    @Test
    void closingALoopThatNeverStartedRunsItsTasks() {
        EventLoop loop = new EventLoop("test-loop", null, () -> 0, new NoNetwork());
        AtomicInteger ran = new AtomicInteger();
        loop.execute(ran::incrementAndGet);
        loop.close();
        assertThat(ran).hasValue(1);
        assertThatThrownBy(() -> loop.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void aLoopMayBeClosedByOneOfItsTasks() throws Exception {
        EventLoop loop = started();
        CompletableFuture<Void> after = new CompletableFuture<>();
        loop.execute(() -> {
            loop.close();
            loop.execute(() -> after.complete(null));
        });
        after.get(10, TimeUnit.SECONDS);
        loop.close();
        assertThatThrownBy(() -> loop.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void anInterruptDoesNotKeepALoopFromBeingClosed() {
        EventLoop loop = started();
        Thread.currentThread().interrupt();
        loop.close();
        assertThat(Thread.interrupted()).isTrue();
        assertThatThrownBy(() -> loop.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void aFailingTaskOrTickerDoesNotAffectTheOthers() {
        try (ManualLoop manual = new ManualLoop(null)) {
            EventLoop loop = manual.loop();
            AtomicInteger ran = new AtomicInteger();
            loop.addTicker(now -> {
                throw new IllegalStateException("ticker");
            });
            loop.addTicker(now -> ran.incrementAndGet());
            loop.execute(() -> {
                throw new AssertionError("task");
            });
            loop.execute(ran::incrementAndGet);
            manual.run();
            assertThat(ran).hasValue(2);
        }
    }

    @Test
    void aFailingFlushDoesNotEndTheLoop() throws Exception {
        AtomicInteger flushes = new AtomicInteger();
        try (EventLoop loop = started(() -> {
            flushes.incrementAndGet();
            throw new IllegalStateException("flush");
        })) {
            for (int i = 0; i < 3; i++) {
                CompletableFuture<Void> ran = new CompletableFuture<>();
                loop.execute(() -> ran.complete(null));
                ran.get(10, TimeUnit.SECONDS);
            }
        }
        assertThat(flushes.get()).isPositive();
    }

    @Test
    void anErrorWithinAnIterationDoesNotEndTheLoop() throws Exception {
        AtomicInteger readings = new AtomicInteger();
        EventLoop loop = new EventLoop(
                "test-loop",
                null,
                () -> {
                    // The constructor makes the first clock reading, and the first iteration makes the second.
                    if (readings.incrementAndGet() == 2) {
                        throw new OutOfMemoryError("injected");
                    }
                    return System.nanoTime();
                },
                () -> 0,
                new NoNetwork());
        loop.start();
        try {
            for (int i = 0; i < 10; i++) {
                CompletableFuture<Void> ran = new CompletableFuture<>();
                loop.execute(() -> ran.complete(null));
                ran.get(10, TimeUnit.SECONDS);
            }
        } finally {
            loop.close();
        }
        assertThat(readings.get()).isGreaterThan(2);
    }

    @Test
    void aFailingStartCallbackDoesNotEndTheLoop() throws Exception {
        EventLoop loop = new EventLoop(
                "test-loop",
                null,
                () -> 0,
                new NoNetwork(
                        () -> {
                            throw new IllegalStateException("start");
                        },
                        () -> {}));
        loop.start();
        CompletableFuture<Void> ran = new CompletableFuture<>();
        loop.execute(() -> ran.complete(null));
        ran.get(10, TimeUnit.SECONDS);
        loop.close();
    }

    @Test
    void tickersRunFiftyTimesASecond() {
        try (ManualLoop manual = new ManualLoop(null)) {
            List<Long> ticks = new ArrayList<>();
            EventLoop.Ticker ticker = ticks::add;
            manual.run(() -> manual.loop().addTicker(ticker));
            manual.advance(Duration.ofSeconds(1));
            assertThat(ticks).hasSizeBetween(49, 51).isSorted();
            manual.loop().removeTicker(ticker);
            manual.advance(Duration.ofSeconds(1));
            assertThat(ticks).hasSizeBetween(49, 51);
        }
    }

    @Test
    void aLoopWithNothingToDoSleeps() throws Exception {
        AtomicLong iterations = new AtomicLong();
        try (EventLoop loop = started(iterations::incrementAndGet)) {
            CompletableFuture<Long> first = new CompletableFuture<>();
            loop.execute(() -> first.complete(iterations.get()));
            long before = first.get(10, TimeUnit.SECONDS);
            CountDownLatch ticked = new CountDownLatch(10);
            loop.execute(() -> loop.addTicker(now -> ticked.countDown()));
            assertThat(ticked.await(20, TimeUnit.SECONDS)).isTrue();
            assertThat(iterations.get() - before)
                    .as("iterations during ten ticks")
                    .isLessThan(200);
        }
    }

    @Test
    void theTimeIsConstantWithinAnIteration() {
        try (ManualLoop manual = new ManualLoop(null)) {
            manual.advance(Duration.ofMillis(7));
            manual.run(() -> assertThat(manual.loop().nowNanos()).isEqualTo(manual.nanos()));
            assertThat(manual.loop().wallMillis()).isEqualTo(manual.wallMillis());
        }
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void aLoopReportsHowLongItHasWaitedForWork() throws Exception {
        EventLoop loop = new EventLoop("test-loop", null, System::currentTimeMillis, new NoNetwork());
        long began = System.nanoTime();
        loop.start();
        try {
            Awaitility.await().until(() -> loop.waitedNanos() > 50_000_000L);
            assertThat(loop.waitedNanos()).isLessThan(System.nanoTime() - began);
            CompletableFuture<Long> before = new CompletableFuture<>();
            CompletableFuture<Long> after = new CompletableFuture<>();
            loop.execute(() -> {
                before.complete(loop.waitedNanos());
                long until = System.nanoTime() + 50_000_000L;
                while (System.nanoTime() - until < 0) {
                    Thread.onSpinWait();
                }
                after.complete(loop.waitedNanos());
            });
            assertThat(after.get(10, TimeUnit.SECONDS)).isEqualTo(before.get(10, TimeUnit.SECONDS));
        } finally {
            loop.close();
        }
    }

    @Test
    void aTickerThatRemovesItselfDoesNotSkipTheNextTicker() {
        try (ManualLoop manual = new ManualLoop(null)) {
            AtomicInteger ticks = new AtomicInteger();
            manual.loop().addTicker(new EventLoop.Ticker() {
                @Override
                public void tick(long nowNanos) {
                    manual.loop().removeTicker(this);
                }
            });
            manual.loop().addTicker(now -> ticks.incrementAndGet());
            manual.run();
            assertThat(ticks).hasValue(1);
        }
    }

    @Test
    void anotherThreadMustNotUseTheStateOfARunningLoop() {
        try (EventLoop running = new EventLoop("checked", null, () -> 0, new NoNetwork())) {
            running.start();
            CompletableFuture.runAsync(() -> running.addTicker(now -> {}), running)
                    .join();
            assertThatThrownBy(() -> running.addTicker(now -> {}))
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContaining("event loop checked");
        }
    }
}
