package io.elastickv.embedded.internal.storage.checkpoint;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Receives the data that is read from a checkpoint. Several threads may call a sink concurrently, each for a different
 * file.
 */
public interface CheckpointSink {

    /**
     * Receives one entry. The sink takes ownership of the arrays.
     *
     * <p>The sink may receive the same entry twice. This release writes each entry once, but a checkpoint from an
     * earlier release may contain two identical copies.
     *
     * @param file the bucket file that contains the entry
     * @param expiresAtMillis the expiry time in milliseconds since 1970, or 0 if the entry never expires
     */
    void entry(CheckpointFile file, byte[] key, byte[] value, long version, long expiresAtMillis) throws IOException;

    /** Reads the contents of the sessions file. The implementation must read {@code in} to its end. */
    void sessions(CheckpointFile file, CheckpointInput in) throws IOException;

    /**
     * Is called after {@code file} has been read completely. If the sink expected different contents, the sink should
     * throw an exception created by {@link CheckpointInput#damaged}.
     */
    default void endOfFile(CheckpointFile file, CheckpointInput in) throws IOException {}

    /** Reads a file that describes the database in {@code attachment}. Must read {@code in} to its end. */
    default void database(CheckpointFile file, CheckpointInput in, Path attachment) throws IOException {
        in.skipRest();
    }
}
