package io.elastickv.redis.internal.stream;

import io.elastickv.redis.internal.resp.Reply;
import java.nio.ByteBuffer;

/** The ID of a stream entry. Both parts are unsigned, and the encoded form sorts in the same order as the ID. */
record StreamId(long millis, long sequence) implements Comparable<StreamId> {

    static final int BYTES = 2 * Long.BYTES;
    static final StreamId MIN = new StreamId(0, 0);
    static final StreamId MAX = new StreamId(-1, -1);

    static StreamId read(ByteBuffer buffer) {
        return new StreamId(buffer.getLong(), buffer.getLong());
    }

    /** Decodes the ID in the last 16 bytes of a tree key. */
    static StreamId atEndOf(byte[] key) {
        return read(ByteBuffer.wrap(key, key.length - BYTES, BYTES));
    }

    ByteBuffer writeTo(ByteBuffer buffer) {
        return buffer.putLong(millis).putLong(sequence);
    }

    byte[] encode() {
        return writeTo(ByteBuffer.allocate(BYTES)).array();
    }

    /** Returns the next greater ID. The caller must ensure that this ID is not {@link #MAX}. */
    StreamId next() {
        return new StreamId(sequence == -1 ? millis + 1 : millis, sequence + 1);
    }

    /** Returns the next smaller ID. The caller must ensure that this ID is not {@link #MIN}. */
    StreamId previous() {
        return new StreamId(sequence == 0 ? millis - 1 : millis, sequence - 1);
    }

    boolean isBefore(StreamId other) {
        return compareTo(other) < 0;
    }

    Reply reply() {
        return Reply.bulk(toString());
    }

    @Override
    public int compareTo(StreamId other) {
        int order = Long.compareUnsigned(millis, other.millis);
        return order != 0 ? order : Long.compareUnsigned(sequence, other.sequence);
    }

    @Override
    public String toString() {
        return Long.toUnsignedString(millis) + "-" + Long.toUnsignedString(sequence);
    }
}
