package io.elastickv.embedded.internal.codec;

/** A record that can be encoded as bytes. */
public interface Writable {

    /**
     * Writes this record. Encoding calls this method twice, first to count the bytes and then to write them. Both calls
     * must produce the same bytes.
     */
    void writeTo(ByteWriter out);
}
