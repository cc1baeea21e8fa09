package io.elastickv.embedded.internal.raft.core.model;

import java.util.Arrays;

/**
 * An entry of the replicated log.
 *
 * <p>The entry takes ownership of the payload array and does not copy it. The array must not be modified afterwards.
 *
 * @param index the entry's position in the log, starting at 1
 * @param term the term of the leader that created the entry, starting at 1
 * @param kind the type of the payload
 * @param payload the entry's content, which is empty for a no-op
 */
@SuppressWarnings("ArrayRecordComponent") // Copying every payload would be too expensive.
public record LogEntry(long index, long term, EntryKind kind, byte[] payload) {

    /** The estimated size of an entry's headers and references, which size limits add to the payload length. */
    public static final int OVERHEAD_BYTES = 48;

    /** Compares the payloads by content, not by array identity. */
    @Override
    public boolean equals(Object other) {
        return other instanceof LogEntry that
                && index == that.index
                && term == that.term
                && kind == that.kind
                && Arrays.equals(payload, that.payload);
    }

    @Override
    public int hashCode() {
        return (Long.hashCode(index) * 31 + Long.hashCode(term)) * 31 + Arrays.hashCode(payload);
    }

    /** Returns the index, term, kind and payload size. The payload is omitted because it contains user data. */
    @Override
    public String toString() {
        return index + ":" + term + ":" + kind + "(" + payload.length + ")";
    }

    /**
     * Returns the size of this entry as counted by the Raft core's size limits. Examples are the limits on the bytes in
     * flight to a follower and on the bytes in the entry cache.
     */
    public int countedBytes() {
        return payload.length + OVERHEAD_BYTES;
    }
}
