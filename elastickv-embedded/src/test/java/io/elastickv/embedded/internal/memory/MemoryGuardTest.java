package io.elastickv.embedded.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MemoryGuardTest {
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

    private static void write(Path root, String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), text + "\n");
    }
}
