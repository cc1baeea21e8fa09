package io.elastickv.jgroupsraft.internal.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.jgroupsraft.internal.log.SyncedLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Random;
import org.jgroups.protocols.raft.Log;

/** A simulated data directory with a real SyncedLog, a storage ID, and the newest checkpoint of the test's state. */
final class SafeDisk implements TestDisk {
    final long storageId;
    RecordedState.Checkpoint checkpoint = RecordedState.Checkpoint.NONE;

    private final Random random;
    private FaultyFiles files = new FaultyFiles();
    private SyncedLog log;
    private int boots;

    SafeDisk(long storageId) {
        this.storageId = storageId;
        this.random = new Random(storageId);
    }

    @Override
    public Log open() {
        log = SyncedLog.open(NodeLogOptions.of(Path.of("wal"), "test")
                .withFiles(files)
                .withSegmentBytes(16 << 10)
                .withPreallocateBytes(2048)
                .withSalts(random::nextLong)
                .withBootId(() -> "boot " + boots));
        return log;
    }

    @Override
    public void fill() {
        files.failAt(0, () -> new IOException("No space left on device"));
    }

    @Override
    public void failReads() {
        files.beforeRead(() -> {
            throw new UncheckedIOException(new IOException("Input/output error"));
        });
    }

    @Override
    public void repair() {
        files.beforeRead(() -> {});
    }

    @Override
    public void cutPower() {
        cutPower(FaultyFiles.Unsynced.LOST);
    }

    void cutPower(FaultyFiles.Unsynced unsynced) {
        files = files.afterPowerCut(unsynced, random);
        boots++;
        log.close(); // The log still refers to the old files, so closing it does not change the disk.
    }

    /** Lets a future file operation complete only partly, and fails all later operations. */
    void crashAtOperation(int number) {
        files.crashAt(number, random);
    }

    boolean hasCrashed() {
        return files.hasCrashed();
    }

    @Override
    public boolean crashWhileTruncating(long index, int step) {
        crashAtOperation(step);
        Throwable failure = catchThrowable(() -> log.truncate(index));
        boolean crashed = hasCrashed();
        assertThat(failure == null || crashed).isTrue();
        cutPower(FaultyFiles.Unsynced.SOME);
        return crashed;
    }

    @Override
    public void damage(String command, Damage damage) {
        Path file = files.files().stream()
                .filter(path -> TestDisk.offsetOf(command, files.content(path)) >= 0)
                .findFirst()
                .orElseThrow();
        byte[] content = files.content(file);
        files.put(file, damage.apply(content, TestDisk.offsetOf(command, content)));
    }
}
