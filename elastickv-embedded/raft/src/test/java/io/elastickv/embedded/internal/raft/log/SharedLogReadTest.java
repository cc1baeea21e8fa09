package io.elastickv.embedded.internal.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that reading one Raft group's entries from the shared log reads only those entries, regardless of how many
 * other groups share the log.
 */
@QuietLog
class SharedLogReadTest {

    /**
     * Enough entries that the log's index of entry locations overflows into its temporary file. The test's small
     * segments make the pages of that index small.
     */
    private static final int MANY_ENTRIES = 40_000;

    private static final int SMALL_SEGMENT_BYTES = 16 << 10;

    @TempDir
    Path directory;

    private long bytesRead;
    private boolean temporaryFileFails;

    private NodeLog open(long segmentBytes) {
        return NodeLog.open(NodeLogOptions.of(directory, "n1")
                .withFiles(observed(NodeFiles.class, NodeFiles.system()))
                .withDurability(SyncMode.MEMORY)
                .withSegmentBytes(segmentBytes)
                .withPreallocateBytes(4096)
                .withStepping());
    }

    /** Wraps a file system or a file. The wrapper counts the bytes read and skips syncs, which only cost time here. */
    private <T> T observed(Class<T> type, T target) {
        InvocationHandler handler = (Object proxy, Method method, Object[] arguments) -> {
            if (method.getName().startsWith("force")) {
                return null;
            }
            if (temporaryFileFails && arguments != null && temporaryFile().equals(arguments[0])) {
                throw new IOException("No space left on device");
            }
            try {
                Object result = method.invoke(target, arguments);
                if (method.getName().equals("read")) {
                    bytesRead += Math.max(0, (Integer) result);
                }
                return result instanceof NodeFiles.NodeFile file ? observed(NodeFiles.NodeFile.class, file) : result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private Path temporaryFile() {
        return directory.resolve("locations.tmp");
    }

    private static byte[] payload(int group, long index, int bytes) {
        byte[] payload = new byte[bytes + (int) (index % 17)];
        Arrays.fill(payload, (byte) (31 * group + index));
        return payload;
    }

    /** Appends entries to randomly chosen groups, 1,000 entries per frame, and returns the size of the records. */
    private static long fill(NodeLog log, int groups, int entries, int payloadBytes) {
        Random random = new Random(7);
        long[] last = new long[groups];
        long bytes = 0;
        for (int frame = 0; frame < entries / 1_000; frame++) {
            LogBatch batch = new LogBatch(LogBatch.UNAWAITED);
            for (int i = 0; i < 1_000; i++) {
                int group = random.nextInt(groups);
                long index = ++last[group];
                batch.add(group, new LogEntry(index, 1, EntryKind.COMMAND, payload(group, index, payloadBytes)));
            }
            bytes += batch.recordsLength();
            log.submit(batch);
            log.step();
        }
        return bytes;
    }

    /** Reads and checks the entries of one group after another, and returns their number. */
    private static long readAll(NodeLog log, int payloadBytes) {
        long count = 0;
        for (int group : log.groups()) {
            GroupLog entries = log.group(group);
            for (long next = entries.firstIndex(); next <= entries.lastIndex(); ) {
                List<LogEntry> found = entries.readNow(next, Long.MAX_VALUE, 100, 1 << 20);
                assertThat(found).isNotEmpty();
                for (LogEntry entry : found) {
                    assertThat(entry.index()).isEqualTo(next);
                    assertThat(entry.payload()).isEqualTo(payload(group, next++, payloadBytes));
                    count++;
                }
            }
        }
        return count;
    }

    @ParameterizedTest
    @CsvSource({"1, 8000, 100", "8, 8000, 1000", "64, 8000, 1000", "256, 20000, 40"})
    void openingTheLogAndReadingEveryGroupEachReadTheLogAboutOnce(int groups, int entries, int payloadBytes) {
        long size;
        try (NodeLog log = open(4 << 20)) {
            size = fill(log, groups, entries, payloadBytes);
            bytesRead = 0;
            assertThat(readAll(log, payloadBytes)).isEqualTo(entries);
            assertThat(bytesRead).as("read for lagging followers").isBetween(size, size * 5 / 4);
        }
        bytesRead = 0;
        try (NodeLog log = open(4 << 20)) {
            assertThat(bytesRead).as("read by the recovery").isBetween(size, size * 3 / 2);
            bytesRead = 0;
            assertThat(readAll(log, payloadBytes)).isEqualTo(entries);
            assertThat(bytesRead).as("read by the replay").isBetween(size, size * 5 / 4);
        }
    }

    @Test
    void theLocationsOfALongLogMoveToAFileThatIsDeletedWithTheSegments() {
        long size;
        try (NodeLog log = open(SMALL_SEGMENT_BYTES)) {
            size = fill(log, 16, MANY_ENTRIES, 100);
            assertThat(temporaryFile()).exists();
        }
        assertThat(temporaryFile()).doesNotExist();
        try (NodeLog log = open(SMALL_SEGMENT_BYTES)) {
            assertThat(temporaryFile()).exists();
            bytesRead = 0;
            assertThat(readAll(log, 100)).isEqualTo(MANY_ENTRIES);
            assertThat(bytesRead).isBetween(size, size * 5 / 4);

            LogBatch bases = new LogBatch(LogBatch.UNAWAITED);
            log.groups().forEach(group -> bases.addBase(group, log.group(group).lastIndex(), 1));
            log.submit(bases);
            log.step();
            assertThat(temporaryFile()).doesNotExist();
        }
    }

    @Test
    void aCorruptFileOfLocationsOnlySlowsReadsDown() throws IOException {
        try (NodeLog log = open(SMALL_SEGMENT_BYTES)) {
            long size = fill(log, 16, MANY_ENTRIES, 100);
            byte[] garbage = new byte[(int) Files.size(temporaryFile()) / 2];
            new Random(3).nextBytes(garbage);
            Files.write(temporaryFile(), garbage);
            bytesRead = 0;
            assertThat(readAll(log, 100)).isEqualTo(MANY_ENTRIES);
            assertThat(bytesRead).isGreaterThan(2 * size);
            assertThat(log.isPoisoned()).isFalse();
        }
    }

    @Test
    void theLogWorksIfTheFileOfLocationsCannotBeWritten() {
        temporaryFileFails = true;
        try (NodeLog log = open(SMALL_SEGMENT_BYTES)) {
            fill(log, 16, MANY_ENTRIES, 100);
            assertThat(readAll(log, 100)).isEqualTo(MANY_ENTRIES);
            assertThat(log.isPoisoned()).isFalse();
        }
    }

    @Test
    void openingTheLogDeletesTheFileThatAKilledProcessLeftBehind() throws IOException {
        Files.write(temporaryFile(), new byte[100]);
        open(SMALL_SEGMENT_BYTES).close();
        assertThat(temporaryFile()).doesNotExist();
    }
}
