package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.raft.core.LogEntry;
import java.util.List;

/**
 * Receives the result of {@link GroupLog#read}; called once, on the log's reader thread (in stepped mode, in
 * {@link NodeLog#step}); must not block. Only if there was no memory to take it, for which it throws an
 * {@link OutOfMemoryError} and does nothing else, it is called again.
 */
public interface LogReadCallback {

    /**
     * The entries, contiguous from the first index asked for; fewer than asked if a limit was reached or the log ends.
     * The receiver owns the payloads.
     */
    void entries(List<LogEntry> entries);

    /**
     * The entries cannot be read. {@link EntriesGoneException}: they were compacted, all is well;
     * {@link OutOfMemoryError}: they can be read later; otherwise, if the disk or the file is bad, the log is poisoned
     * now.
     */
    void failed(Throwable cause);
}
