package io.elastickv.embedded.internal.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * The file operations that the log and the checkpoints need. Tests implement this interface to inject faults and power
 * failures. All methods may block unless stated otherwise. Implementations must be thread-safe, but each
 * {@link NodeFile} is written by only one thread.
 */
public interface NodeFiles {

    /** Returns the implementation that uses the real file system. */
    static NodeFiles system() {
        return SystemFiles.INSTANCE;
    }

    /** Creates {@code directory} and any missing parents. The directories are durable when this method returns. */
    void createDirectories(Path directory) throws IOException;

    /** Returns the names of the files and directories directly in {@code directory}, in no particular order. */
    List<String> list(Path directory) throws IOException;

    /** Opens {@code file} for reading and writing, and creates an empty file if none exists. */
    NodeFile openForWriting(Path file) throws IOException;

    /** Opens an existing {@code file} for reading. */
    NodeFile openForReading(Path file) throws IOException;

    /** Deletes a file or an empty directory. The deletion is durable only after {@link #forceDirectory}. */
    void delete(Path file) throws IOException;

    /**
     * Atomically renames {@code file} to {@code target}, replacing any existing file. Both paths must be in the same
     * directory. The rename is durable only after {@link #forceDirectory}.
     */
    void move(Path file, Path target) throws IOException;

    /** Returns whether {@code path} exists. */
    boolean exists(Path path) throws IOException;

    /**
     * Makes the creations, deletions and renames in {@code directory} durable, as far as the file system supports that.
     */
    void forceDirectory(Path directory) throws IOException;

    /** Returns whether an operation is waiting for a free file descriptor. Does not block. */
    default boolean isWaitingForDescriptor() {
        return false;
    }

    /** Returns whether the disk has stopped completing operations. Does not block. */
    default boolean isHanging() {
        return false;
    }

    /** An open file. Every read and write takes an explicit position. */
    interface NodeFile extends Closeable {

        /**
         * The writer of a large file syncs the file whenever it has written this many bytes. A sync of the Raft log can
         * wait for all data that the same disk is writing, so a larger step would delay the application's writes.
         */
        long SYNC_STEP_BYTES = 2L << 20;

        /**
         * Reads bytes into {@code target}, and returns their number, or -1 if {@code position} is at or past the end of
         * the file.
         */
        int read(ByteBuffer target, long position) throws IOException;

        /**
         * Writes some or all of the remaining bytes of {@code source}, and returns their number. Extends the file if
         * necessary.
         */
        int write(ByteBuffer source, long position) throws IOException;

        /**
         * Makes all earlier writes and the file size durable. Other metadata is synced only if {@code metadata} is
         * true.
         */
        void force(boolean metadata) throws IOException;

        /** Returns the length of the file in bytes. */
        long size() throws IOException;
    }
}
