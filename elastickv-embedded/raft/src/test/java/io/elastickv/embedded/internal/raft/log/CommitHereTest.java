package io.elastickv.embedded.internal.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks which thread writes a batch to the log. If the write is quick, the submitting thread writes the batch itself.
 * The log's writer thread writes all other batches.
 */
@QuietLog
@Tag("slow")
class CommitHereTest {

    private static final String WRITER = "elastickv-here-log-writer";
    private static final int SEGMENT_BYTES = 1 << 20;

    /** Advances only when a test advances it, so the test controls how long each sync appears to take. */
    private final AtomicLong clock = new AtomicLong();

    private final FaultyFiles files = new FaultyFiles();
    private boolean starved;

    /** Records the thread on which a batch became durable. {@link #thread()} fails if the batch failed. */
    private static final class RecordingCompletion implements LogBatch.Completion {

        private final Completions.Future future = new Completions.Future();
        private volatile String thread = "";

        @Override
        public void durable() {
            thread = Thread.currentThread().getName();
            future.durable();
        }

        @Override
        public void failed(Throwable cause) {
            future.failed(cause);
        }

        String thread() {
            assertThat(future.awaitDurable()).isTrue();
            return thread;
        }
    }

    private NodeLogOptions options() {
        return NodeLogOptions.of(Path.of("log"), "here")
                .withFiles(files)
                .withSegmentBytes(SEGMENT_BYTES)
                .withPreallocateBytes(SEGMENT_BYTES / 4)
                .withNanos(clock::get);
    }

    private static LogEntry entry(long index, int bytes) {
        return new LogEntry(index, 1, EntryKind.COMMAND, new byte[bytes]);
    }

    private static String here() {
        return Thread.currentThread().getName();
    }

    /**
     * Waits until the log's writer thread is idle. A submitting thread can write a batch itself only while the writer
     * thread is idle.
     */
    private static void awaitWriterAsleep() {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofSeconds(20))
                .until(() -> Thread.getAllStackTraces().keySet().stream()
                        .anyMatch(thread ->
                                thread.getName().equals(WRITER) && thread.getState() == Thread.State.WAITING));
    }

    /** Submits the batch and waits until the batch is durable. Returns the name of the thread that wrote the batch. */
    private String writerOf(NodeLog log, RecordingCompletion notified, LogBatch batch) {
        awaitWriterAsleep();
        log.submitQuietly(batch);
        boolean wasHere = log.commitHere(starved);
        assertThat(notified.thread()).isEqualTo(wasHere ? here() : WRITER);
        return notified.thread();
    }

    private String writerOf(NodeLog log, LogEntry... entries) {
        RecordingCompletion notified = new RecordingCompletion();
        LogBatch batch = new LogBatch(notified);
        for (LogEntry entry : entries) {
            batch.add(1, entry);
        }
        return writerOf(log, notified, batch);
    }

    @Test
    void aLoneBatchIsWrittenByTheSubmittingThread() {
        try (NodeLog log = NodeLog.open(options())) {
            for (int i = 1; i <= 100; i++) {
                assertThat(writerOf(log, entry(i, 100))).isEqualTo(here());
                assertThat(log.group(1).lastIndex()).isEqualTo(i);
            }
            assertThat(log.commitHere(false))
                    .as("a commit without a pending batch")
                    .isFalse();
            assertThat(log.stats().frames()).isEqualTo(100);
        }
        try (NodeLog log = NodeLog.open(options())) {
            assertThat(log.group(1).readNow(1, 100, 100, 100_000)).hasSize(100);
        }
    }

    @Test
    void expensiveBatchesAreWrittenByTheWriterThread() {
        try (NodeLog log = NodeLog.open(options())) {
            LogEntry[] many = new LogEntry[100];
            for (int i = 0; i < many.length; i++) {
                many[i] = entry(i + 1, 1);
            }
            assertThat(writerOf(log, many))
                    .as("the writer of a batch with many records")
                    .isEqualTo(WRITER);
            assertThat(writerOf(log, entry(101, 100_000)))
                    .as("the writer of a large batch")
                    .isEqualTo(WRITER);
            RecordingCompletion notified = new RecordingCompletion();
            LogBatch base = new LogBatch(notified).addBase(1, 50, 1);
            assertThat(writerOf(log, notified, base))
                    .as("the writer of a batch that may free segments")
                    .isEqualTo(WRITER);
            assertThat(writerOf(log, entry(102, 1))).isEqualTo(here());
        }
    }

    @Test
    void aStarvedThreadWritesManyRecordsItselfUnlessTheDiskStalls() {
        starved = true;
        AtomicLong syncMillis = new AtomicLong(20);
        files.beforeForce(() -> clock.addAndGet(TimeUnit.MILLISECONDS.toNanos(syncMillis.get())));
        try (NodeLog log = NodeLog.open(options())) {
            LogEntry[] many = new LogEntry[100];
            Arrays.setAll(many, i -> entry(i + 1, 1));
            assertThat(writerOf(log, many)).isEqualTo(here());
            for (int i = 101; i <= 110; i++) {
                assertThat(writerOf(log, entry(i, 1))).isEqualTo(here());
            }
            syncMillis.set(200);
            assertThat(writerOf(log, entry(111, 1)))
                    .as("the writer of the first slow batch")
                    .isEqualTo(here());
            assertThat(writerOf(log, entry(112, 1))).isEqualTo(WRITER);
        }
    }

    @Test
    void onlyTimeSpentOnLargeFramesCountsAsSaturation() {
        try (NodeLog log = NodeLog.open(options())) {
            files.beforeForce(() -> clock.addAndGet(7_000_000));
            writerOf(log, entry(1, 10_000));
            assertThat(log.saturatedNanos()).isZero();
            writerOf(log, entry(2, 300_000));
            assertThat(log.saturatedNanos()).isEqualTo(7_000_000);
        }
    }

    @Test
    void filesArePreparedByTheLogsOwnThread() {
        AtomicInteger preparedHere = new AtomicInteger();
        try (NodeLog log = NodeLog.open(options())) {
            int byOthers = 0;
            String me = here();
            for (int i = 1; i <= 100; i++) {
                long bytes = log.sizeBytes();
                boolean wasHere = writerOf(log, entry(i, 50_000)).equals(me);
                byOthers += wasHere ? 0 : 1;
                if (wasHere && log.sizeBytes() != bytes) {
                    preparedHere.incrementAndGet();
                }
            }
            assertThat(log.sizeBytes())
                    .as("the size of a log with several segments")
                    .isGreaterThan(4 * SEGMENT_BYTES);
            assertThat(byOthers)
                    .as("batches left to the writer thread, about four per segment")
                    .isBetween(15, 30);
        }
        assertThat(preparedHere).hasValue(0);
    }

    @Test
    void aStallingDiskBlocksASubmittingThreadOnlyOnce() {
        AtomicLong syncMillis = new AtomicLong();
        files.beforeForce(() -> clock.addAndGet(TimeUnit.MILLISECONDS.toNanos(syncMillis.get())));
        try (NodeLog log = NodeLog.open(options())) {
            assertThat(writerOf(log, entry(1, 1))).isEqualTo(here());
            syncMillis.set(100);
            assertThat(writerOf(log, entry(2, 1)))
                    .as("the writer of the first slow batch")
                    .isEqualTo(here());
            for (int i = 3; i <= 30; i++) {
                assertThat(writerOf(log, entry(i, 1))).isEqualTo(WRITER);
            }
            syncMillis.set(0);
            clock.addAndGet(TimeUnit.MINUTES.toNanos(1));
            int byOthers = 0;
            while (writerOf(log, entry(31 + byOthers, 1)).equals(WRITER)) {
                byOthers++;
                assertThat(byOthers).isLessThan(20);
            }
            assertThat(byOthers)
                    .as("batches left to the writer thread until the disk is fast again")
                    .isPositive();
        }
    }

    @Test
    void anInterruptedThreadWritesNothingItself() {
        try (NodeLog log = NodeLog.open(options())) {
            awaitWriterAsleep();
            RecordingCompletion notified = new RecordingCompletion();
            log.submitQuietly(new LogBatch(notified).add(1, entry(1, 1)));
            Thread.currentThread().interrupt();
            boolean wasHere = log.commitHere(false);
            assertThat(Thread.interrupted()).isTrue();
            assertThat(wasHere).isFalse();
            assertThat(notified.thread()).isEqualTo(WRITER);
        }
    }

    @Test
    void aFullHeapIsWaitedForByTheLogsOwnThread() {
        try (NodeLog log = NodeLog.open(options())) {
            awaitWriterAsleep();
            files.failAt(0, () -> {
                throw new OutOfMemoryError("Java heap space");
            });
            assertThat(writerOf(log, entry(1, 1)))
                    .as("the writer after an OutOfMemoryError")
                    .isEqualTo(WRITER);

            List<String> threads = new ArrayList<>();
            RecordingCompletion last = new RecordingCompletion();
            LogBatch.Completion withoutMemoryAtFirst = new LogBatch.Completion() {
                @Override
                public void durable() {
                    threads.add(here());
                    if (threads.size() < 3) {
                        throw new OutOfMemoryError("Java heap space");
                    }
                }

                @Override
                public void failed(Throwable cause) {
                    threads.add("failed");
                }
            };
            awaitWriterAsleep();
            RecordingCompletion first = new RecordingCompletion();
            log.submitQuietly(new LogBatch(first).add(1, entry(2, 1)));
            log.submitQuietly(new LogBatch(withoutMemoryAtFirst).add(1, entry(3, 1)));
            log.submitQuietly(new LogBatch(last).add(1, entry(4, 1)));
            assertThat(log.commitHere(false)).isFalse();
            assertThat(last.thread()).isEqualTo(WRITER);
            assertThat(first.thread())
                    .as("the thread that completed the batch before the error")
                    .isEqualTo(here());
            assertThat(threads).containsExactly(here(), WRITER, WRITER);
            assertThat(log.isPoisoned()).isFalse();
            assertThat(log.group(1).lastIndex()).isEqualTo(4);
            assertThat(log.stats().records()).isEqualTo(4);
        }
        try (NodeLog log = NodeLog.open(options())) {
            assertThat(log.group(1).readNow(1, 4, 10, 100)).hasSize(4);
        }
    }

    @Test
    void aFailedWriteOnTheCallersThreadPoisonsTheLog() {
        try (NodeLog log = NodeLog.open(options())) {
            awaitWriterAsleep();
            files.failAt(1, () -> new IOException("Input/output error"));
            Completions.Future future = new Completions.Future();
            log.submitQuietly(new LogBatch(future).add(1, entry(1, 1)));
            log.commitHere(false);
            assertThat(future.awaitDurable()).isFalse();
            assertThat(log.isPoisoned()).isTrue();
            Completions.Future late = new Completions.Future();
            log.submitQuietly(new LogBatch(late).add(1, entry(1, 1)));
            log.commitHere(false);
            assertThat(late.awaitDurable()).isFalse();
        }
    }

    @Test
    void aCompletionMayCloseTheLogThatItsThreadWrites() throws Exception {
        NodeLog log = NodeLog.open(options());
        awaitWriterAsleep();
        Thread writer = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals(WRITER))
                .findAny()
                .orElseThrow();
        Completions.Future behind = new Completions.Future();
        log.submitQuietly(new LogBatch(new LogBatch.Completion() {
                    @Override
                    public void durable() {
                        log.submitQuietly(new LogBatch(behind).add(1, entry(2, 1)));
                        log.close();
                    }

                    @Override
                    public void failed(Throwable cause) {
                        throw new AssertionError(cause);
                    }
                })
                .add(1, entry(1, 1)));
        assertThat(log.commitHere(false)).isTrue();
        assertThat(behind.awaitDurable()).isTrue();
        writer.join(20_000);
        assertThat(writer.isAlive()).isFalse();
        Completions.Future late = new Completions.Future();
        log.submitQuietly(new LogBatch(late).add(1, entry(3, 1)));
        assertThat(log.commitHere(false)).isFalse();
        assertThat(late).isCompletedExceptionally();
        try (NodeLog again = NodeLog.open(options())) {
            assertThat(again.group(1).lastIndex()).isEqualTo(2);
        }
    }

    /**
     * Checks that no batch is left unwritten when threads submit concurrently. In each iteration, all threads wait
     * until their batches are durable before any thread submits again. Without that wait, a later submission could
     * write a forgotten batch and hide the bug.
     */
    @Test
    void concurrentThreadsWriteOneAtATimeAndLeaveNoBatchUnwritten() throws Exception {
        int threads = 3;
        int rounds = 1500;
        long seed = new Random().nextLong();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        AtomicInteger writing = new AtomicInteger();
        AtomicInteger here = new AtomicInteger();
        Random syncs = new Random(seed); // Used by one writing thread at a time.
        try (NodeLog log = NodeLog.open(options())) {
            files.beforeForce(() -> {
                if (writing.incrementAndGet() != 1) {
                    failure.compareAndSet(null, new AssertionError("two threads write"));
                }
                // An occasional slow sync suspends direct writes for a while.
                clock.addAndGet(syncs.nextInt(400) == 0 ? 6_000_000 : 500_000);
                pause(syncs.nextInt(300));
                writing.decrementAndGet();
            });
            CyclicBarrier barrier = new CyclicBarrier(threads);
            List<Thread> loops = new ArrayList<>();
            for (int t = 0; t < threads; t++) {
                int group = t;
                Thread loop = new Thread(() -> {
                    try {
                        Random random = new Random(seed + group);
                        for (int round = 1; round <= rounds; round++) {
                            barrier.await(30, TimeUnit.SECONDS);
                            pause(random.nextInt(300));
                            Completions.Future future = new Completions.Future();
                            LogBatch batch = new LogBatch(future).add(group, entry(round, random.nextInt(1000)));
                            if (group == 0 && random.nextBoolean()) {
                                log.submit(batch); // As threads other than event loops do.
                            } else {
                                log.submitQuietly(batch);
                                pause(random.nextInt(100));
                                here.addAndGet(log.commitHere(false) ? 1 : 0);
                            }
                            assertThat(future.awaitDurable()).isTrue();
                            assertThat(log.group(group).lastIndex()).isEqualTo(round);
                        }
                    } catch (InterruptedException | BrokenBarrierException | TimeoutException e) {
                        failure.compareAndSet(null, e);
                    } catch (Throwable e) {
                        failure.set(e);
                        barrier.reset();
                    }
                });
                loops.add(loop);
                loop.start();
            }
            for (Thread loop : loops) {
                loop.join(60_000);
                assertThat(loop.isAlive()).as("seed " + seed).isFalse();
            }
            assertThat(failure.get()).as("seed " + seed).isNull();
            assertThat(here)
                    .as("batches written by the submitting thread")
                    .hasValueBetween(rounds / 10, threads * rounds);
            assertThat(log.stats().batches()).isEqualTo((long) threads * rounds);
        }
        files.beforeForce(() -> {});
        try (NodeLog log = NodeLog.open(options())) {
            for (int group = 0; group < threads; group++) {
                assertThat(log.group(group).readNow(1, rounds, rounds, Long.MAX_VALUE))
                        .hasSize(rounds);
            }
        }
    }

    @Test
    void committingDuringCloseCompletesEveryBatch() throws Exception {
        long seed = new Random().nextLong();
        for (int round = 0; round < 100; round++) {
            Random random = new Random(seed + round);
            NodeLog log = NodeLog.open(options().withFiles(new FaultyFiles()));
            List<Completions.Future> futures = new ArrayList<>();
            int beforeClosing = 1 + random.nextInt(20);
            CountDownLatch begun = new CountDownLatch(1);
            Thread loop = new Thread(() -> {
                for (int i = 1; i <= 100; i++) {
                    Completions.Future future = new Completions.Future();
                    futures.add(future);
                    log.submitQuietly(new LogBatch(future).add(1, entry(i, 1)));
                    log.commitHere(false);
                    if (i == beforeClosing) {
                        begun.countDown();
                    }
                }
            });
            loop.start();
            assertThat(begun.await(20, TimeUnit.SECONDS)).isTrue();
            pause(random.nextInt(1000));
            log.close();
            loop.join(20_000);
            boolean durable = true;
            for (Completions.Future future : futures) {
                boolean next = future.awaitDurable();
                assertThat(next && !durable)
                        .as("a durable batch follows a failed batch")
                        .isFalse();
                durable = next;
            }
            assertThat(futures.subList(0, beforeClosing))
                    .as("seed " + seed)
                    .noneMatch(Completions.Future::isCompletedExceptionally);
        }
    }

    /**
     * Busy-waits for a very short time, shorter than any timer could wait, so that the threads interleave at arbitrary
     * points.
     */
    private static void pause(int spins) {
        for (int i = 0; i < spins; i++) {
            Thread.onSpinWait();
        }
    }
}
