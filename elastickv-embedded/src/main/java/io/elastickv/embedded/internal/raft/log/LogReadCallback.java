package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.raft.core.LogEntry;
import java.util.List;

/**
 * Receives the result of {@link GroupLog#read}. The callback runs on the log's reader thread, or in
 * {@link NodeLog#step} in stepped mode, and must not block.
 *
 * <p>The callback is called exactly once, with one exception. If an implementation runs out of memory, it may throw an
 * {@link OutOfMemoryError} without any other effect, and it is then called again.
 */
public interface LogReadCallback {

    /**
     * Receives consecutive entries, starting at the first requested index. The list is shorter than requested if a
     * limit or the end of the log was reached. The callback takes ownership of the payloads.
     */
    void entries(List<LogEntry> entries);

    /**
     * Called if the entries cannot be read. An {@link EntriesGoneException} means that the entries were compacted,
     * which is not a fault. After an {@link OutOfMemoryError}, the read can be retried later. If the cause is a disk
     * error or a corrupt file, the log has been poisoned.
     */
    void failed(Throwable cause);
}
