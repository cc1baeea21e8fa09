package io.elastickv.jgroupsraft.internal.log;

import static io.elastickv.jgroupsraft.internal.log.Logs.address;
import static io.elastickv.jgroupsraft.internal.log.Logs.contents;
import static io.elastickv.jgroupsraft.internal.log.Logs.entries;
import static io.elastickv.jgroupsraft.internal.log.Logs.entry;
import static io.elastickv.jgroupsraft.internal.log.Logs.options;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.embedded.internal.files.FaultyFiles.Unsynced;
import io.elastickv.embedded.internal.raft.log.LogCorruptException;
import io.elastickv.embedded.internal.raft.log.LogIoException;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.raft.log.QuietLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the log's contract, and each defect of jgroups-raft's own log that docs/internals/jgroups-raft-findings.md
 * lists.
 */
@QuietLog
class SyncedLogTest {

    private FaultyFiles files = new FaultyFiles();
    private SyncedLog log = SyncedLog.open(options(files));

    private void cutPower() {
        files = files.afterPowerCut(Unsynced.LOST, new Random(0));
        log = SyncedLog.open(options(files));
    }

    @Test
    void anEmptyLogLooksLikeAnEmptyLogOfJGroupsRaft() {
        assertThat(List.of(log.firstAppended(), log.lastAppended(), log.commitIndex(), log.currentTerm(), log.size()))
                .containsOnly(0L);
        assertThat(log.get(0)).isNull();
        assertThat(log.get(1)).isNull();
        assertThat(log.votedFor()).isNull();
        assertThat(log.getSnapshot()).isNull();
    }

    @Test
    void slicesInternalEntriesAndMissingCommandsSurviveAPowerCut() {
        byte[] buffer = "..ab..".getBytes(UTF_8);
        log.append(
                1,
                LogEntries.create(
                        new LogEntry(1, buffer, 2, 2), new LogEntry(1, buffer, 0, 3, true), new LogEntry(2, null)));

        assertThat(contents(log)).containsExactly("1:1:ab", "2:1:..a!", "3:2:");
        cutPower();
        assertThat(contents(log)).containsExactly("1:1:ab", "2:1:..a!", "3:2:");
        assertThat(List.of(log.termAt(0), log.termAt(2), log.termAt(3), log.termAt(4)))
                .containsExactly(0L, 1L, 2L, -1L);
    }

    @Test
    void anAppendSyncsOnceOnTheCallingThreadAndACommitNotAtAll() {
        files = new FaultyFiles();
        log = SyncedLog.open(options(files).withPreallocateBytes(Logs.SEGMENT_BYTES));
        List<Thread> syncs = new ArrayList<>();
        files.beforeForce(() -> syncs.add(Thread.currentThread()));

        for (int index = 1; index < 15; index += 3) {
            log.commitIndex(log.append(index, entries(1, "a", "b", "c")));
        }

        assertThat(syncs).hasSize(5).containsOnly(Thread.currentThread());
    }

    @Test
    void syncingCannotBeSwitchedOff() {
        log.useFsync(false).append(1, entries(1, "a"));

        assertThat(log.useFsync()).isTrue();
        cutPower();
        assertThat(contents(log)).containsExactly("1:1:a");
    }

    @Test
    void neitherOlderEntriesNorADeletionLowerTheTermOrClearTheVote() {
        log.currentTerm(5).votedFor(address("b"));

        log.append(1, entries(1, "a", "b"));
        log.deleteAllEntriesStartingFrom(1);
        log.currentTerm(4).votedFor(null);
        cutPower();

        assertThat(log.currentTerm()).isEqualTo(5);
        assertThat(log.votedForId()).isEqualTo("b");
        assertThat(log.lastAppended()).isZero();
    }

    @Test
    void aVoteBelongsToARaftIdAndLastsForOneTerm() {
        log.currentTerm(5).votedFor(address("b"));
        cutPower();

        assertThat(Records.raftId(log.votedFor())).isEqualTo("b");
        log.votedFor(address("b"));
        assertThatThrownBy(() -> log.votedFor(address("c"))).hasMessageContaining("already voted for b");
        assertThat(log.currentTerm(6).votedFor()).isNull();
        assertThat(log.votedFor(address("c")).votedFor()).isNotNull();
    }

    @Test
    void anAppendSkipsMatchingEntriesAndReplacesFromTheFirstConflict() {
        log.append(1, entries(1, "a", "b", "c", "d"));

        assertThat(log.append(1, entries(1, "a", "b"))).isEqualTo(4);
        assertThat(log.append(2, entries(1, "b").add(entry(2, "x")))).isEqualTo(3);

        assertThat(contents(log)).containsExactly("1:1:a", "2:1:b", "3:2:x");
        assertThat(log.get(4)).isNull();
        assertThat(log.currentTerm()).isEqualTo(2);
    }

    @Test
    void committedEntriesCannotBeChangedAndGapsCannotBeCreated() {
        log.append(1, entries(1, "a", "b"));
        log.commitIndex(2).commitIndex(1);

        assertThatThrownBy(() -> log.append(2, entries(2, "x"))).hasMessageContaining("committed up to entry 2");
        assertThatThrownBy(() -> log.deleteAllEntriesStartingFrom(2)).hasMessageContaining("committed up to entry 2");
        assertThatThrownBy(() -> log.reinitializeTo(1, entry(1, "a"))).hasMessageContaining("committed up to entry 2");
        assertThatThrownBy(() -> log.append(4, entries(1, "d"))).hasMessageContaining("the log ends at 2");
        assertThatThrownBy(log::delete).isInstanceOf(UnsupportedOperationException.class);
        assertThatThrownBy(() -> log.setSnapshot(ByteBuffer.allocate(1)))
                .isInstanceOf(UnsupportedOperationException.class);
        assertThat(contents(log)).containsExactly("1:1:a", "2:1:b");
    }

    @Test
    void theCommitIndexIsStoredWithTheNextWriteAndNeverExceedsTheLog() {
        log.commitIndex(log.append(1, entries(1, "a")));
        assertThatThrownBy(() -> log.commitIndex(2)).hasMessageContaining("the log ends at 1");
        log.commitIndex(log.append(2, entries(1, "b")));

        cutPower();
        assertThat(log.commitIndex()).isEqualTo(1);
        log.commitIndex(2);
        log.close();
        cutPower();
        assertThat(log.commitIndex()).isEqualTo(2);
    }

    @Test
    void deletedEntriesDoNotReturnAfterAPowerCut() {
        log.append(1, entries(1, "a", "b", "c"));
        log.deleteAllEntriesStartingFrom(2);

        cutPower();
        assertThat(contents(log)).containsExactly("1:1:a");
        log.append(2, entries(1, "x"));
        cutPower();
        assertThat(contents(log)).containsExactly("1:1:a", "2:1:x");
    }

    @Test
    void aLogThatASnapshotHasReinitializedSurvivesAPowerCut() {
        log.append(1, entries(1, "a", "b"));

        log.reinitializeTo(100, entry(3, "s"));
        log.append(101, entries(3, "t"));
        cutPower();

        assertThat(contents(log)).containsExactly("100:3:", "101:3:t");
        assertThat(List.of(log.firstAppended(), log.commitIndex(), log.size())).containsExactly(100L, 100L, 2L);
    }

    @Test
    void aLogThatIsReinitializedToItsFirstIndexStartsThere() {
        log.reinitializeTo(1, entry(1, "s"));
        cutPower();

        assertThat(List.of(log.firstAppended(), log.commitIndex(), log.size())).containsOnly(1L);
    }

    @Test
    void afterAFullDiskNothingIsAcknowledgedAndNoIndexIsReused() {
        List<Throwable> failures = new ArrayList<>();
        log.onFailure(failures::add);
        log.append(1, entries(1, "a"));
        files.freeBytes(0);

        assertThatThrownBy(() -> log.append(2, entries(1, "x".repeat(6000))))
                .isInstanceOf(LogIoException.class)
                .hasMessageContaining("Free space");
        files.freeBytes(Long.MAX_VALUE);

        assertThat(log.lastAppended()).isEqualTo(1);
        assertThatThrownBy(() -> log.append(2, entries(1, "y"))).isSameAs(log.failure());
        assertThatThrownBy(() -> log.currentTerm(2)).isSameAs(log.failure());
        assertThatThrownBy(() -> log.get(1)).isSameAs(log.failure());
        assertThat(failures).containsExactly(log.failure());
        log.close();
        cutPower();
        assertThat(contents(log)).containsExactly("1:1:a");
    }

    @Test
    void aVoteWhoseSyncFailedIsNotVisible() {
        log.currentTerm(1);
        files.failAt(1, () -> new IOException("Input/output error"));

        assertThatThrownBy(() -> log.votedFor(address("b"))).isInstanceOf(LogIoException.class);

        assertThat(log.votedFor()).isNull();
        assertThatThrownBy(() -> log.votedFor(address("b"))).isInstanceOf(LogIoException.class);
    }

    @Test
    void aZeroedCommandIsReportedAtTheNextStart() {
        log.append(1, entries(1, "precious"));
        log.append(2, entries(1, "later"));
        Path segment = files.files().get(0);

        files.put(segment, zeroed(files.content(segment), "precious"));

        assertThatThrownBy(this::cutPower).isInstanceOf(LogCorruptException.class);
    }

    @Test
    void aZeroedCommandFailsAReadInsteadOfLookingLikeAMissingEntry() {
        log.append(1, entries(1, "precious"));
        log.append(2, entries(1, "later"));
        cutPower();
        Path segment = files.files().get(0);
        files = files.afterKill();
        log = SyncedLog.open(options(files));

        overwrite(segment, zeroed(files.content(segment), "precious"));

        assertThatThrownBy(() -> log.get(1)).isInstanceOf(LogCorruptException.class);
        assertThatThrownBy(() -> log.append(3, entries(1, "c"))).isInstanceOf(LogCorruptException.class);
    }

    private void overwrite(Path file, byte[] content) {
        try (var out = files.openForWriting(file)) {
            out.write(ByteBuffer.wrap(content), 0);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static byte[] zeroed(byte[] content, String text) {
        int at = new String(content, ISO_8859_1).indexOf(text);
        Arrays.fill(content, at, at + text.length(), (byte) 0);
        return content;
    }

    @Test
    void theCacheIsBoundedInBytesAndServesRecentEntriesWithoutReading() {
        files = new FaultyFiles();
        log = SyncedLog.open(options(files), 10_000);
        for (int index = 1; index <= 100; index++) {
            log.append(index, entries(1, "x".repeat(1000)));
        }
        AtomicInteger reads = new AtomicInteger();
        files.beforeRead(reads::incrementAndGet);

        assertThat(log.cachedBytes()).isBetween(8_000L, 10_000L);
        log.forEach((entry, index) -> assertThat(entry.length()).isEqualTo(1000), 93, 100);
        assertThat(log.termAt(1)).isEqualTo(1);
        assertThat(reads).hasValue(0);
        assertThat(log.get(1).length()).isEqualTo(1000);
        assertThat(reads.getAndSet(0)).isPositive();
        assertThat(contents(log)).hasSize(100);
        assertThat(reads).as("reads after the first read has read ahead").hasValue(0);
    }

    @Test
    void compactionFreesDiskSpaceAndKeepsTheVote() {
        log.currentTerm(1).votedFor(address("b"));
        for (int index = 1; index <= 200; index++) {
            log.append(index, entries(1, "x".repeat(1000)));
        }
        assertThat(bytesOnDisk()).isGreaterThan(200_000);

        log.commitIndex(199).truncate(500);

        assertThat(bytesOnDisk()).isLessThanOrEqualTo(5 * Logs.SEGMENT_BYTES);
        long withSpares = bytesOnDisk();
        log.nodeLog().shrink();
        log.maintain();
        assertThat(bytesOnDisk()).isLessThan(withSpares);
        cutPower();
        assertThat(List.of(log.firstAppended(), log.lastAppended())).containsExactly(199L, 200L);
        assertThat(log.get(198)).isNull();
        assertThat(log.get(199)).isNotNull();
        assertThat(log.votedForId()).isEqualTo("b");
    }

    @Test
    void aFullyCompactedIdleLogShrinksToOneSmallSegment() {
        log.commitIndex(log.append(1, entries(1, "x".repeat(100_000))));
        log.nodeLog().shrink();
        log.maintain();

        log.truncate(1);

        assertThat(bytesOnDisk()).isLessThanOrEqualTo(Logs.SEGMENT_BYTES);
        cutPower();
        assertThat(contents(log)).containsExactly("1:1:");
    }

    private long bytesOnDisk() {
        return files.files().stream()
                .mapToLong(file -> files.content(file).length)
                .sum();
    }

    @Test
    void aReaderOnAnotherThreadSeesOnlyIntactEntries() throws Exception {
        files = new FaultyFiles();
        log = SyncedLog.open(options(files), 500);
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            for (int index = 1; index <= 2000; index++) {
                log.commitIndex(log.append(index, entries(1, "entry " + index))).truncate(index - 100);
            }
        });

        while (!writer.isDone()) {
            log.forEach((entry, index) -> assertThat(new String(entry.command(), UTF_8))
                    .isEqualTo(index <= log.firstAppended() && entry.length() == 0 ? "" : "entry " + index));
        }

        writer.get(1, TimeUnit.MINUTES);
        assertThat(contents(log)).hasSize(101);
    }

    @Test
    void aPendingInterruptNeitherClosesTheFilesNorIsLost(@TempDir Path directory) {
        Thread.currentThread().interrupt();
        try (SyncedLog real = SyncedLog.open(NodeLogOptions.of(directory, "a").withPreallocateBytes(1024), 0)) {
            real.append(1, entries(1, "a"));
            assertThat(contents(real)).containsExactly("1:1:a");
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void aClosedLogRefusesReadsAndWrites() {
        log.close();
        log.close();

        assertThatThrownBy(() -> log.append(1, entries(1, "a"))).hasMessageContaining("closed");
        assertThatThrownBy(() -> log.get(1)).hasMessageContaining("closed");
    }

    @Test
    void theRecordsHaveTheDocumentedBytes() {
        files = new FaultyFiles();
        log = SyncedLog.open(options(files));
        log.currentTerm(2).votedFor(address("b"));
        log.append(1, entries(2, "x").add(entry(2, "y").internal(true), entry(2, "z")));
        log.commitIndex(2).deleteAllEntriesStartingFrom(3);
        log.reinitializeTo(9, entry(2, "s"));

        // Each record is shown without its checksum: length, kind, code, padding, group, index, term and payload.
        assertThat(HexFormat.of().formatHex(files.content(files.files().get(0))))
                .containsSubsequence(
                        hex("00000001 02 01 0000 00000000 0000000000000000 0000000000000002 62"),
                        hex("00000001 01 01 0000 00000000 0000000000000001 0000000000000002 78"),
                        hex("00000001 01 02 0000 00000000 0000000000000002 0000000000000002 79"),
                        hex("00000000 03 00 0000 00000000 0000000000000002 0000000000000000"),
                        hex("00000000 01 00 0000 00000000 0000000000000003 0000000000000002"),
                        hex("00000000 04 01 0000 00000000 0000000000000009 0000000000000002"));
    }

    private static String hex(String fields) {
        return fields.replace(" ", "");
    }
}
