package io.elastickv.embedded.internal.transport;

import java.nio.ByteBuffer;

/**
 * A message that knows its encoded size and writes itself directly into a frame.
 *
 * <p>Both methods are normally called on the thread that sends the message, before the send method returns. The message
 * may therefore refer to the caller's state and may be reused afterwards. The exception is a large group message, which
 * the sender thread writes later, so its contents must never change. {@link #writeTo} may run under the lock of an
 * outbox and must only copy bytes.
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
