package io.elastickv.embedded.internal.codec;

/** Something that can be written as bytes. */
public interface Writable {

    /** Writes it. Called twice for one encoding, to count and to write: both calls must write the same. */
    void writeTo(ByteWriter out);
}
