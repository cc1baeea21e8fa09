package io.elastickv.embedded.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Timeout(60)
class CallbackBatcherTest {

    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger(CallbackBatcher.class);

    @BeforeEach
    void silence() {
        LOGGER.setLevel(Level.OFF);
    }

    @AfterEach
    void speakAgain() {
        LOGGER.setLevel(null);
    }

    @Test
    void oneTaskRunsAllThatWaitsInOrder() {
        ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        CallbackBatcher batcher = new CallbackBatcher(tasks::add);
        List<Integer> ran = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            int number = i;
            batcher.add(() -> ran.add(number));
        }
        assertThat(tasks).hasSize(1);
        tasks.remove().run();
        assertThat(ran).hasSize(500).isSorted();
        assertThat(tasks).isEmpty();
        batcher.add(() -> ran.add(500));
        assertThat(tasks).hasSize(1);
    }

    @Test
    void aSlowCallbackHoldsUpOnlyItsOwnBatch() throws Exception {
        ExecutorService executor = Executors.newCachedThreadPool();
        try {
            CallbackBatcher batcher = new CallbackBatcher(executor);
            CountDownLatch slow = new CountDownLatch(1);
            CountDownLatch started = new CountDownLatch(1);
            CountDownLatch later = new CountDownLatch(1);
            batcher.add(() -> {
                started.countDown();
                awaitUninterruptibly(slow);
            });
            assertThat(started.await(10, TimeUnit.SECONDS)).isTrue();
            batcher.add(later::countDown);
            assertThat(later.await(10, TimeUnit.SECONDS)).isTrue();
            slow.countDown();
        } finally {
            executor.shutdownNow();
        }
    }

    @Test
    void aCallbackMayWaitForOneBehindIt() throws Exception {
        ExecutorService executor = Executors.newCachedThreadPool();
        try {
            List<Runnable> first = new ArrayList<>();
            CallbackBatcher batcher = new CallbackBatcher(task -> {
                if (first.isEmpty()) {
                    first.add(task);
                } else {
                    executor.execute(task);
                }
            });
            CountDownLatch behind = new CountDownLatch(1);
            CountDownLatch done = new CountDownLatch(1);
            batcher.add(() -> {
                awaitUninterruptibly(behind);
                done.countDown();
            });
            batcher.add(behind::countDown);
            executor.execute(first.get(0)); // both in one batch
            while (!done.await(5, TimeUnit.MILLISECONDS)) {
                batcher.help();
            }
        } finally {
            executor.shutdownNow();
        }
    }

    @Test
    void aBatchOfSlowSubscribersIsSpreadAlthoughItMakesProgress() {
        ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        CallbackBatcher batcher = CallbackBatcher.forSubscribers(tasks::add);
        List<Integer> requestedThreads = new ArrayList<>();
        Runnable slow = () -> {
            batcher.help();
            requestedThreads.add(tasks.size());
        };
        List.of(slow, slow, slow).forEach(batcher::add);
        tasks.remove().run();
        assertThat(requestedThreads).containsExactly(0, 1, 1);
        tasks.remove().run();
        assertThat(tasks).isEmpty();

        requestedThreads.clear();
        List.of(slow, slow).forEach(batcher::add);
        tasks.remove().run();
        assertThat(requestedThreads).as("the next batch is spread at once").containsExactly(1, 1);
    }

    @Test
    void aSlowBatchGetsALimitedNumberOfThreads() {
        ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        CallbackBatcher batcher = new CallbackBatcher(tasks::add);
        AtomicInteger threads = new AtomicInteger(1);
        batcher.add(batcher::help);
        batcher.add(batcher::help);
        for (int i = 0; i < 500; i++) {
            // Each callback lasts until every requested thread has started.
            batcher.add(() -> {
                if (!tasks.isEmpty()) {
                    threads.incrementAndGet();
                    tasks.remove().run();
                }
            });
        }
        tasks.remove().run();
        assertThat(threads).hasValue(65);
    }

    @Test
    void callbacksThatFoundNoThreadRunWhenThereIsOne() {
        ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        AtomicInteger refusals = new AtomicInteger(2);
        CallbackBatcher batcher = new CallbackBatcher(task -> {
            if (refusals.getAndDecrement() > 0) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            tasks.add(task);
        });
        AtomicInteger ran = new AtomicInteger();
        batcher.add(ran::incrementAndGet);
        batcher.help();
        assertThat(tasks).isEmpty();
        batcher.help();
        tasks.remove().run();
        assertThat(ran).hasValue(1);
    }

    @Test
    void aCallbackThatFailsDoesNotKeepTheOthersFromRunning() {
        ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        CallbackBatcher batcher = new CallbackBatcher(tasks::add);
        AtomicInteger ran = new AtomicInteger();
        batcher.add(() -> {
            throw new AssertionError("callback");
        });
        batcher.add(ran::incrementAndGet);
        tasks.remove().run();
        assertThat(ran).hasValue(1);
    }

    @Test
    void everyCallbackRunsOnceUnderLoad() throws Exception {
        ExecutorService executor = Executors.newFixedThreadPool(4);
        CallbackBatcher batcher = new CallbackBatcher(executor);
        int each = 100_000;
        AtomicInteger ran = new AtomicInteger();
        CountDownLatch all = new CountDownLatch(3 * each);
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            Thread thread = new Thread(() -> {
                for (int n = 0; n < each; n++) {
                    batcher.add(() -> {
                        ran.incrementAndGet();
                        all.countDown();
                    });
                }
            });
            thread.start();
            threads.add(thread);
        }
        for (Thread thread : threads) {
            thread.join();
        }
        assertThat(all.await(30, TimeUnit.SECONDS)).isTrue();
        executor.shutdown();
        assertThat(executor.awaitTermination(10, TimeUnit.SECONDS)).isTrue();
        assertThat(ran).hasValue(3 * each);
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
