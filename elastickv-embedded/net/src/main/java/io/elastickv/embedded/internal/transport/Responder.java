package io.elastickv.embedded.internal.transport;

import java.nio.ByteBuffer;

/** Sends the reply to one RPC. May be used from any thread and never blocks. Only the first reply is sent. */
public interface Responder {
    /** Replies with the concatenation of the parts. The parts are copied before this method returns. */
    void reply(byte[]... parts);

    /** Encodes a message and replies with its bytes. */
    default void reply(EncodedMessage answer) {
        ByteBuffer bytes = ByteBuffer.allocate(answer.size());
        answer.writeTo(bytes);
        reply(bytes.array());
    }
}
