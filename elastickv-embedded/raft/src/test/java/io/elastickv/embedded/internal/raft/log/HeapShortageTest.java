package io.elastickv.embedded.internal.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.embedded.internal.files.FaultyFiles.Unsynced;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Checks that the log waits while the heap is briefly full, and that the submitted batches still become durable. */
@QuietLog
class HeapShortageTest {

    private static final Path DIRECTORY = Path.of("log");
    private static final int BATCHES = 12;

    private static NodeLogOptions options(FaultyFiles files) {
        return NodeLogOptions.of(DIRECTORY, "n1")
                .withFiles(files)
                .withSegmentBytes(1 << 20)
                .withPreallocateBytes(1024)
                .withStepping();
    }

    private static OutOfMemoryError full() {
        return new OutOfMemoryError("Java heap space");
    }

    @Test
    void aWriteWithoutMemoryIsRepeatedAndNothingIsLost() {
        long seed = new Random().nextLong();
        int repeated = 0;
        for (int operation = 0; operation < 30; operation++) {
            String context = "seed " + seed + ", operation " + operation;
            FaultyFiles files = new FaultyFiles();
            Random random = new Random(seed);
            Model model = new Model();
            try (NodeLog log = NodeLog.open(options(files))) {
                files.failAt(operation, () -> {
                    throw full();
                });
                boolean all = true;
                for (int i = 0; i < BATCHES && all; i++) {
                    Completions.Future future = Completions.submit(log, model, model.randomStep(random, 3, 1500));
                    log.step();
                    all = future.awaitDurable();
                }
                if (log.isPoisoned()) {
                    continue; // The error hit a sync, and may have hidden a real failure of that sync.
                }
                assertThat(all).as(context).isTrue();
                assertThat(model.difference(log)).as(context).isNull();
                repeated++;
            }
            try (NodeLog log = NodeLog.open(options(files.afterPowerCut(Unsynced.LOST, random)))) {
                assertThat(model.difference(log)).as(context).isNull();
            }
        }
        assertThat(repeated).isGreaterThan(10);
    }

    @Test
    void aCompletionThatRunsOutOfMemoryIsCalledAgain() {
        AtomicInteger notified = new AtomicInteger();
        try (NodeLog log = NodeLog.open(options(new FaultyFiles()))) {
            log.submit(new LogBatch(new LogBatch.Completion() {
                        @Override
                        public void durable() {
                            if (notified.incrementAndGet() < 3) {
                                throw full();
                            }
                        }

                        @Override
                        public void failed(Throwable cause) {
                            throw new AssertionError(cause);
                        }
                    })
                    .add(1, new LogEntry(1, 1, EntryKind.COMMAND, new byte[10])));
            log.step();
            assertThat(notified).hasValue(3);
            assertThat(log.isPoisoned()).isFalse();
        }
    }

    @Test
    void aReadWithoutMemoryLeavesTheLogAsItIs() {
        FaultyFiles files = new FaultyFiles();
        try (NodeLog log = NodeLog.open(options(files))) {
            LogEntry entry = new LogEntry(1, 1, EntryKind.COMMAND, new byte[10]);
            log.submit(new LogBatch(LogBatch.UNAWAITED).add(1, entry));
            log.step();
            files.beforeRead(() -> {
                files.beforeRead(() -> {});
                throw full();
            });
            List<Throwable> failures = new ArrayList<>();
            List<LogEntry> read = new ArrayList<>();
            LogReadCallback callback = new LogReadCallback() {
                @Override
                public void entries(List<LogEntry> entries) {
                    read.addAll(entries);
                }

                @Override
                public void failed(Throwable cause) {
                    failures.add(cause);
                }
            };
            log.group(1).read(1, 1, 1, 1000, callback);
            log.step();
            assertThat(failures).singleElement().isInstanceOf(OutOfMemoryError.class);
            log.group(1).read(1, 1, 1, 1000, callback);
            log.step();
            assertThat(read).hasSize(1);
            assertThat(log.isPoisoned()).isFalse();
        }
    }
}
