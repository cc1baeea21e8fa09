package io.elastickv.jgroupsraft.internal.protocol;

import static io.elastickv.jgroupsraft.internal.protocol.Finding.Rule.require;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.elastickv.embedded.internal.raft.log.LogException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The findings that concern only the log. */
final class LogFindingsTest {

    @TempDir
    private Path directory;

    @Finding
    void appendingAnOlderEntryKeepsTheTerm(Variant variant) throws Exception {
        TestDisk disk = TestDisk.of(variant, directory);
        try (Log log = disk.open()) {
            log.currentTerm(5);
            log.append(1, entry(1, "old"));
        }
        try (Log log = disk.open()) {
            assertThat(commands(log)).containsExactly("old");
            require(
                    "The stored term never decreases.",
                    () -> assertThat(log.currentTerm()).isEqualTo(5));
        }
    }

    @Finding
    void deletingEntriesKeepsTheTerm(Variant variant) throws Exception {
        TestDisk disk = diskWith(variant, "kept", "deleted");
        try (Log log = disk.open()) {
            log.currentTerm(5);
            log.deleteAllEntriesStartingFrom(2);
        }
        try (Log log = disk.open()) {
            assertThat(commands(log)).containsExactly("kept");
            require(
                    "The stored term never decreases.",
                    () -> assertThat(log.currentTerm()).isEqualTo(5));
        }
    }

    @Finding
    void aCorruptCommandIsReported(Variant variant) throws Exception {
        requireThatAFlippedBitIsReported(variant, 0);
    }

    @Finding
    void aCorruptHeaderIsReported(Variant variant) throws Exception {
        requireThatAFlippedBitIsReported(variant, -StockDisk.HEADER_BYTES);
    }

    @Finding
    @EnabledOnOs(OS.LINUX)
    void aReadErrorIsNotMistakenForAMissingEntry(Variant variant) throws Exception {
        TestDisk disk = diskWith(variant, "first", "second");
        try (Log log = disk.open()) {
            disk.failReads();
            Throwable error = catchThrowable(() -> log.get(1));
            disk.repair();
            require("A read error is reported.", () -> assertThat(error).isNotNull());
            assertThat(error).hasStackTraceContaining("Input/output error");
        }
        try (Log log = disk.open()) {
            assertThat(commands(log)).containsExactly("first", "second");
        }
    }

    @Finding
    void anInterruptedTruncationDoesNotBringDeletedEntriesBack(Variant variant) throws Exception {
        // FileBasedLog preallocates no space after entries of this size.
        String padding = "-".repeat(5_000);
        int step = 0;
        for (boolean crashed = true; crashed; step++) {
            TestDisk disk = TestDisk.of(variant, directory.resolve("step" + step));
            Log interrupted = disk.open();
            for (int i = 1; i <= 6; i++) {
                interrupted.append(i, entry(1, i + padding));
            }
            interrupted.commitIndex(2);
            crashed = disk.crashWhileTruncating(2, step);

            try (Log log = disk.open()) {
                // The new leader has a different entry at index 4, and no later entries.
                log.deleteAllEntriesStartingFrom(4);
                log.append(4, entry(2, "N" + padding));
                log.commitIndex(4);
                log.truncate(2);
                assertThat(log.lastAppended()).isEqualTo(4);
            }
            try (Log log = disk.open()) {
                require(
                        "Deleted entries stay deleted.",
                        () -> assertThat(log.lastAppended()).isEqualTo(4));
                assertThat(commands(log)).endsWith(3 + padding, "N" + padding);
            }
        }
        assertThat(step).as("the truncation was interrupted at least once").isGreaterThan(1);
    }

    @Finding
    void entriesAfterAnInstalledSnapshotSurviveARestart(Variant variant) throws Exception {
        TestDisk disk = diskWith(variant, "before");
        try (Log log = disk.open()) {
            log.reinitializeTo(10, new LogEntry(3, null));
            log.append(11, entry(3, "eleven"));
            log.append(12, entry(3, "twelve"));
            log.commitIndex(12);
        }
        try (Log log = disk.open()) {
            assertThat(log.commitIndex()).isEqualTo(12);
            require(
                    "A restart keeps the entries.",
                    () -> assertThat(log.lastAppended()).isEqualTo(12));
            assertThat(commands(log)).endsWith("eleven", "twelve");
        }
    }

    private void requireThatAFlippedBitIsReported(Variant variant, int distanceFromCommand) throws Exception {
        TestDisk disk = diskWith(variant, "first", "second", "third");
        disk.damage("second", (content, offset) -> {
            content[offset + distanceFromCommand] ^= 1;
            return content;
        });
        List<String> found = new ArrayList<>();
        Throwable error = catchThrowable(() -> {
            try (Log log = disk.open()) {
                found.addAll(commands(log));
            }
        });
        if (error == null) {
            assertThat(found).as("the damage has an effect").isNotEqualTo(List.of("first", "second", "third"));
        }
        require("Corruption is reported.", () -> assertThat(error).isNotNull());
        assertThat(error).isInstanceOf(LogException.class);
    }

    private TestDisk diskWith(Variant variant, String... commands) throws Exception {
        TestDisk disk = TestDisk.of(variant, directory);
        try (Log log = disk.open()) {
            for (String command : commands) {
                log.append(log.lastAppended() + 1, entry(1, command));
            }
        }
        return disk;
    }

    private static LogEntries entry(long term, String command) {
        return LogEntries.create(new LogEntry(term, command.getBytes(UTF_8)));
    }

    private static List<String> commands(Log log) {
        List<String> commands = new ArrayList<>();
        log.forEach((entry, index) -> commands.add(SteppedNode.commandOf(entry)));
        return commands;
    }
}
