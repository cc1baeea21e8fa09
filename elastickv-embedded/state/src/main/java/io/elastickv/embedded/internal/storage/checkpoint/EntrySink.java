package io.elastickv.embedded.internal.storage.checkpoint;

import java.io.IOException;

/**
 * Receives the entries of a bucket. The arrays are valid only during the call, so the sink must copy any bytes that it
 * keeps.
 */
public interface EntrySink {

    /**
     * Receives one entry.
     *
     * @param version the entry's version: the Raft log index of the last change to the value, plus the shard's version
     *     offset at that time. A shard raises its offset so that versions keep growing, for example when it takes over
     *     keys in a merge.
     * @param expiresAtMillis the expiry time in milliseconds since 1970, or 0 if the entry never expires
     */
    void putEntry(byte[] key, byte[] value, long version, long expiresAtMillis) throws IOException;
}
