package io.elastickv.embedded.internal.transport;

import java.nio.ByteBuffer;

/**
 * A message that knows its encoded size and writes itself directly into a frame.
 *
 * <p>A background thread encodes a Raft group's message later if the message is large or is passed to
 * {@link ClusterChannel#sendGroupBulk}. Such a message must therefore be immutable.
 *
 * <p>A message that is not encoded in the background need not be immutable. The send method calls {@link #size} and
 * {@link #writeTo} on the caller's thread. Once the send method has returned, the caller may modify or reuse the
 * message and any data that it refers to.
 *
 * <p>{@link #writeTo} must only copy bytes, because it may run under the lock of the queue of outgoing messages.
 */
public interface EncodedMessage {
    /** Returns the exact number of bytes that {@link #writeTo} writes. */
    int size();

    /** Writes exactly {@link #size()} bytes at the buffer's position. */
    void writeTo(ByteBuffer out);

    /** Returns a message that consists of {@code bytes}. The array is not copied until the message is sent. */
    static EncodedMessage of(byte[] bytes) {
        return new EncodedMessage() {
            @Override
            public int size() {
                return bytes.length;
            }

            @Override
            public void writeTo(ByteBuffer out) {
                out.put(bytes);
            }
        };
    }
}
