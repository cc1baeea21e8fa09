package io.elastickv.embedded.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

final class MemoryGuardTest {
    private static final long MIB = 1 << 20;

    private long stored;
    private long used;
    private final MemoryGuard guard = new MemoryGuard("n", 1_000, () -> stored, () -> used);

    private boolean isFullWith(long data, long process) {
        stored = data;
        used = process;
        guard.poll();
        return guard.isFull();
    }

    @Test
    void theDefaultLimitForOffHeapDataWorksLikeTheLimitOfTheHeap() {
        MemoryGuard limited = withFixedLimit();
        LongPredicate isFull = bytes -> {
            stored = bytes;
            limited.poll();
            return limited.isFull();
        };

        assertThat(isFull.test(800)).isFalse();
        assertThat(limited.bytesToEvict()).isZero();
        assertThat(limited.headroomBytes()).isEqualTo(200);
        assertThat(limited.usedFraction()).isEqualTo(0.8);
        assertThat(limited.room().offHeap()).isFalse();
        assertThat(limited.usage().offHeap()).isTrue();
        assertThat(isFull.test(999)).isFalse();
        assertThat(limited.bytesToEvict()).isPositive();
        assertThat(isFull.test(1_000)).isTrue();
        assertThat(isFull.test(1_200)).isTrue();
        assertThat(limited.usage().limitBytes()).hasValue(1_000);
        assertThat(isFull.test(900)).isTrue();
        assertThat(isFull.test(899)).isFalse();
    }

    private MemoryGuard withFixedLimit() {
        return MemoryGuard.limitedLikeHeap("n", 1_000, () -> stored, ProcessGuard.backstop(4_000, () -> used));
    }

    @Test
    void anIndexMustFitBelowTheDefaultLimitBesideTheEntries() {
        stored = 1_200;

        assertThat(withFixedLimit().usedHeapFraction()).isGreaterThanOrEqualTo(1.2);
    }

    @Test
    void theDefaultLimitFallsIfTheProcessRunsOutOfMemory() {
        MemoryGuard limited = withFixedLimit();
        stored = 500;
        used = 3_200;
        limited.poll();
        assertThat(limited.usage().limitBytes()).hasValue(1_000);

        used = 3_750;
        limited.poll();
        assertThat(limited.isFull()).isFalse();
        assertThat(limited.usage().limitBytes()).hasValue(550);
        assertThat(limited.bytesToEvict()).isPositive();

        used = 3_800;
        assertThat(warningOf(limited)).contains("The process uses", "memoryLimit");
        assertThat(limited.isFull()).isTrue();

        used = 2_000;
        limited.poll();
        assertThat(limited.isFull()).isFalse();
        assertThat(limited.usage().limitBytes()).hasValue(1_000);
    }

    @Test
    void evictionEndsAlthoughTheProcessDoesNotShrink() {
        stored = 500;
        used = 650;
        guard.poll();
        assertThat(guard.bytesToEvict()).isZero();

        stored = 650;
        used = 800;
        while (!guard.poll() && guard.bytesToEvict() > 0) {
            stored -= guard.bytesToEvict();
        }
        assertThat(stored).isBetween(580L, 595L);
    }

    @Test
    void evictionMakesAFullNodeAcceptWritesAgain() {
        stored = 600;
        used = 900;
        guard.poll();
        assertThat(guard.isFull()).isTrue();

        while (guard.bytesToEvict() > 0) {
            stored -= guard.bytesToEvict();
            guard.poll();
        }
        assertThat(guard.isFull()).isFalse();
        assertThat(stored).isBetween(500L, 510L);
    }

    @Test
    void deletedDataMakesRoomAlthoughTheProcessDoesNotShrink() {
        assertThat(isFullWith(490, 840)).isFalse();
        assertThat(isFullWith(500, 850)).isTrue();
        assertThat(isFullWith(460, 860)).isTrue();
        assertThat(isFullWith(440, 860)).isFalse();
        assertThat(isFullWith(499, 860)).isFalse();
        assertThat(isFullWith(500, 860)).isTrue();
        assertThat(isFullWith(300, 950)).as("the room was not used again").isTrue();
    }

    @Test
    void theWarningNamesTheLimitThatWasReached() {
        assertThat(warningOf(new MemoryGuard("n", 400 * MIB, () -> 200 * MIB, () -> 350 * MIB, 44 * MIB, () -> 0)))
                .contains("uses 350 MiB of its memory limit of 400 MiB", "memoryLimit")
                .doesNotContain("heap", "-Xmx");
        assertThat(warningOf(new MemoryGuard("n", 400 * MIB, () -> MIB, () -> 200 * MIB, 44 * MIB, () -> 44 * MIB)))
                .contains("44 MiB of the heap", "-Xmx")
                .doesNotContain("400", "memoryLimit");
        assertThat(warningOf(new MemoryGuard("n", 44 * MIB, () -> 44 * MIB, null, 44 * MIB, () -> 44 * MIB)))
                .contains("44 MiB of the heap", "-Xmx")
                .doesNotContain("memoryLimit");
        assertThat(warningOf(new MemoryGuard("n", 20 * MIB, () -> 20 * MIB, null, 44 * MIB, () -> 20 * MIB)))
                .contains("20 MiB of the heap", "memoryLimit")
                .doesNotContain("-Xmx");
    }

    @Test
    void aSmallDiskIsReported() {
        guard.limitWrites(5 * MIB);
        assertThat(warningOf(guard)).contains("little disk space", "5 MiB");
    }

    private static String warningOf(MemoryGuard full) {
        Logger logger = (Logger) LoggerFactory.getLogger(MemoryGuard.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            assertThat(full.poll()).isTrue();
        } finally {
            logger.detachAppender(log);
        }
        assertThat(log.list).hasSize(1);
        return log.list.get(0).getFormattedMessage();
    }

    @Test
    void anApplicationThatFillsItsContainerItselfKeepsItsSmallStore() {
        assertThat(isFullWith(49, 990)).isFalse();
    }

    @Test
    void theRoomForReplicasEndsWhereWritesAreRefused() {
        isFullWith(400, 800);
        assertThat(guard.room().process().freeBytes()).isEqualTo(50);
        isFullWith(10, 900);
        assertThat(guard.room().process().freeBytes()).as("for a small store").isEqualTo(40);
    }

    @Test
    void watchHistoryOnTheHeapGivesWayToReplicas() {
        MemoryGuard onHeap = new MemoryGuard("n", 1_000, () -> 700, null);
        onHeap.setDroppableBytes(200);
        assertThat(onHeap.room().heap().freeBytes()).isEqualTo(500);
        assertThat(onHeap.headroomBytes()).isEqualTo(300);
    }

    @Test
    void theLeastLimitOfAllControlGroupsCounts(@TempDir Path root) throws IOException {
        ProcessMemory process = new ProcessMemory(root);
        assertThat(process.limitBytes()).isEqualTo(ProcessMemory.UNLIMITED);
        write(root, "proc/meminfo", "MemTotal:   8 kB");
        write(root, "proc/self/cgroup", "4:memory:/hidden/by/the/container\n0::/pod/app");
        write(root, "sys/fs/cgroup/pod/app/memory.max", "max");
        write(root, "sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
        assertThat(process.limitBytes()).isEqualTo(8_192);
        write(root, "sys/fs/cgroup/pod/memory.max", "4000");
        assertThat(process.limitBytes()).isEqualTo(4_000);
        write(root, "sys/fs/cgroup/memory/memory.limit_in_bytes", "3000");
        assertThat(process.limitBytes()).isEqualTo(3_000);
    }

    @Test
    void theProcessIncludesTheSharedMemoryInWhichZgcKeepsTheHeap(@TempDir Path root) throws IOException {
        write(root, "proc/self/status", "VmRSS:\t 700 kB\nRssAnon:\t 100 kB\nRssFile:\t 200 kB\nRssShmem:\t 400 kB");
        assertThat(new ProcessMemory(root).usedBytes()).isEqualTo(500 << 10);
    }

    private static void write(Path root, String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), text + "\n");
    }
}
