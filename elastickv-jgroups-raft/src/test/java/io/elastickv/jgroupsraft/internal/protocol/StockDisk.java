package io.elastickv.jgroupsraft.internal.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.jgroups.protocols.raft.FileBasedLog;
import org.jgroups.protocols.raft.Log;

/**
 * A test directory that holds jgroups-raft's own FileBasedLog. That log offers no way to inject faults, so this class
 * replaces the log's file channel by reflection. {@link #fill} and {@link #failReads} need Linux.
 */
final class StockDisk implements TestDisk {
    /** The size of the header that FileBasedLog writes before each command. */
    static final int HEADER_BYTES = 26;

    private final Path directory;
    private final Path entries;
    private Log log;
    private FileChannel working;

    StockDisk(Path directory) {
        this.directory = directory;
        this.entries = directory.resolve("entries.raft");
    }

    Path entriesFile() {
        return entries;
    }

    @Override
    public Log open() throws Exception {
        log = new FileBasedLog();
        log.init(directory.toString(), Map.of());
        return log;
    }

    @Override
    public void fill() throws Exception {
        working = replaceChannel(
                FileChannel.open(Path.of("/dev/full"), StandardOpenOption.READ, StandardOpenOption.WRITE));
    }

    @Override
    public void failReads() throws Exception {
        // Linux can open a directory as a file, but fails each read.
        working = replaceChannel(FileChannel.open(directory));
    }

    @Override
    public void repair() throws Exception {
        replaceChannel(working).close();
    }

    /**
     * Simulates a power cut. If the last write of log entries was not synced, this method discards the whole log.
     *
     * <p>A test must not change the log's fsync setting, because this method assumes that the writes were either all
     * synced or all unsynced. After a mix of both, this method could discard the whole log, whereas a real power cut
     * would keep the synced writes.
     */
    @Override
    public void cutPower() throws Exception {
        boolean losesEntries = hasUnsyncedWrites("logEntryStorage");
        // Simulate the loss of unsynced metadata by clearing the stored Raft vote. Nothing else needs clearing, because
        // the vote is the only value that FileBasedLog writes through the file object checked here.
        if (hasUnsyncedWrites("metadataStorage")) {
            log.votedFor(null);
        }
        log.close();
        if (losesEntries) {
            Files.write(entries, new byte[0]);
        }
    }

    /**
     * Simulates a crash during a truncation of the log. This log has only one possible crash point: the temporary file
     * is complete, but has not been renamed yet.
     */
    @Override
    public boolean crashWhileTruncating(long index, int step) throws Exception {
        byte[] before = Files.readAllBytes(entries);
        log.truncate(index);
        log.close();
        if (step == 0) {
            Files.move(entries, directory.resolve("entries.raft.tmp"));
            Files.write(entries, before);
        }
        return step == 0;
    }

    @Override
    public void damage(String command, Damage damage) throws Exception {
        byte[] content = Files.readAllBytes(entries);
        assertThat(TestDisk.offsetOf(command, content)).isNotNegative();
        Files.write(entries, damage.apply(content, TestDisk.offsetOf(command, content)));
    }

    private FileChannel replaceChannel(FileChannel replacement) throws ReflectiveOperationException {
        Object file = file("logEntryStorage");
        FileChannel old = (FileChannel) field(file, "channel").get(file);
        field(file, "channel").set(file, replacement);
        return old;
    }

    private boolean hasUnsyncedWrites(String storage) throws ReflectiveOperationException {
        Object file = file(storage);
        return !field(file, "requiredFlush").get(file).toString().equals("None");
    }

    private Object file(String storageName) throws ReflectiveOperationException {
        Object storage = field(log, storageName).get(log);
        return field(storage, "fileStorage").get(storage);
    }

    static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
