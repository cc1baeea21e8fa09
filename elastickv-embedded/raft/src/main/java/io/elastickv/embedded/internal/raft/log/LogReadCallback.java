package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import java.util.List;

/**
 * Receives the result of {@link GroupLog#read}. The callback runs on the log's reader thread and must not block. In a
 * simulation, where the log has no threads, the callback runs within {@link NodeLog#step}.
 *
 * <p>The callback is normally called exactly once. If the callback runs out of memory before it has had any effect, it
 * may throw the {@link OutOfMemoryError}. In that case the log calls the callback again.
 */
public interface LogReadCallback {

    /**
     * Receives consecutive entries, starting at the first requested index. The list is shorter than requested if a
     * limit or the end of the log was reached. The callback takes ownership of the payloads.
     */
    void entries(List<LogEntry> entries);

    /**
     * Called if the entries cannot be read. The consequence depends on the cause:
     *
     * <ul>
     *   <li>An {@link EntriesGoneException} means that the entries were compacted, which is not a fault.
     *   <li>After an {@link OutOfMemoryError}, the read can be retried later.
     *   <li>After a disk error or a corrupt file, the log has failed permanently and rejects all further requests.
     * </ul>
     */
    void failed(Throwable cause);
}
