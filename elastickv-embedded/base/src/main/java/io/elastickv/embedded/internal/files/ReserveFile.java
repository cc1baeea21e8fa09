package io.elastickv.embedded.internal.files;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that only occupies disk space, so that other programs cannot take the space that the node needs for deletes, a
 * checkpoint and a restart. The node shortens the file when it needs that space. The content has no meaning.
 * Thread-safe.
 */
public final class ReserveFile {
    /** The name of the file in the data directory. */
    public static final String NAME = "reserve";

    /** The part of the reserve that only a starting node may use. */
    public static final long RESTART_BYTES = 1 << 20;

    /** The part of the reserve that checkpoints leave to the log and to a restart. */
    public static final long LEAST_BYTES = 2 * RESTART_BYTES;

    private static final Logger LOG = LoggerFactory.getLogger(ReserveFile.class);

    /** One call extends the file by at most this much, so that the caller does not block for long. */
    private static final long STEP_BYTES = 8 << 20;

    private static final int BLOCK_BYTES = 128 << 10;

    /** Null on a simulated file system, which needs no reserve. */
    private final @Nullable File file;

    private final DiskActivity activity;
    private volatile long bytes;

    /** The space that the file has released, and may therefore take back even from a nearly full disk. */
    @GuardedBy("this")
    private long lentBytes;

    /** Opens the reserve of a directory that the caller has locked. On a full disk, makes room for the node's start. */
    public static ReserveFile open(Path directory, DiskActivity activity) {
        ReserveFile reserve = new ReserveFile(directory, activity);
        reserve.release(STEP_BYTES - reserve.freeBytes(), 0);
        return reserve;
    }

    private ReserveFile(Path directory, DiskActivity activity) {
        this.activity = activity;
        this.file = directory.getFileSystem().equals(FileSystems.getDefault())
                ? directory.toAbsolutePath().resolve(NAME).toFile()
                : null;
        this.bytes = file == null ? 0 : file.length();
    }

    /** Returns the size of the file. Does not block. */
    public long bytes() {
        return bytes;
    }

    /** Returns the free space beside the file, or {@link Long#MAX_VALUE} if the file system cannot be measured. */
    public long freeBytes() {
        File directory = file == null ? null : file.getParentFile();
        return directory == null || directory.getTotalSpace() <= 0 ? Long.MAX_VALUE : directory.getUsableSpace();
    }

    /** Returns whether an operation in the reserve's directory has failed because the disk is full. */
    boolean isShortage(IOException error) {
        // The operating system may report the error in another language than English.
        return file != null
                && !(error instanceof DirectoryLostException)
                && (FileErrors.isSpaceShortage(error) || (error.getClass() == IOException.class && freeBytes() == 0));
    }

    /** Frees up to {@code wantedBytes}, but leaves {@code keptBytes}. Returns whether the file has become shorter. */
    public synchronized boolean release(long wantedBytes, long keptBytes) {
        long released = Math.min(wantedBytes, bytes - keptBytes);
        if (file == null || released <= 0) {
            return false;
        }
        activity.begin();
        try {
            if (released == bytes) {
                Files.deleteIfExists(file.toPath());
            } else {
                try (RandomAccessFile out = new RandomAccessFile(file, "rw")) {
                    out.setLength(Math.min(out.length(), bytes - released));
                }
            }
            lentBytes += released;
            return true;
        } catch (IOException e) {
            LOG.debug("{} could not be shortened", file, e);
            return false;
        } finally {
            activity.end();
            bytes = file.length();
        }
    }

    /** Records that the node has freed space of its own, which the file may take even from a nearly full disk. */
    public synchronized void claim(long freedBytes) {
        lentBytes += freedBytes;
    }

    /** Extends the file one step toward {@code targetBytes}, and leaves {@code sparedBytes} to other programs. */
    public synchronized void grow(long targetBytes, long sparedBytes) {
        if (file == null || bytes >= targetBytes) {
            return;
        }
        long free = freeBytes();
        long allowed = Math.min(STEP_BYTES, Math.max(free - sparedBytes, Math.min(free, lentBytes)));
        long before = bytes;
        long missing = Math.min(targetBytes - before, allowed);
        if (missing <= 0) {
            return;
        }
        activity.begin();
        try (RandomAccessFile out = new RandomAccessFile(file, "rw")) {
            byte[] block = new byte[(int) Math.min(missing, BLOCK_BYTES)];
            new Random(before).nextBytes(block); // A file system that compresses would store no zeros.
            out.seek(out.length());
            for (; missing > 0; missing -= block.length) {
                out.write(block, 0, (int) Math.min(missing, block.length));
            }
        } catch (IOException e) {
            LOG.debug("{} could not be extended", file, e);
        } finally {
            activity.end();
            bytes = file.length();
            lentBytes = Math.max(0, lentBytes - (bytes - before));
        }
    }
}
