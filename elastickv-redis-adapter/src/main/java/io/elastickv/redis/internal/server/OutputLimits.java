package io.elastickv.redis.internal.server;

import io.netty.channel.Channel;
import io.netty.channel.WriteBufferWaterMark;

/**
 * Limits the output that is buffered for a client. The limits for unauthenticated clients are very low, because anyone
 * who can reach the port can open many unauthenticated connections.
 */
final class OutputLimits {

    /** The memory limit for the commands and unwritten replies of an unauthenticated client. */
    static final int UNAUTHENTICATED_HELD_BYTES = 16 * 1024;

    private static final WriteBufferWaterMark USER = new WriteBufferWaterMark(256 * 1024, 1024 * 1024);
    /**
     * Netty's write buffer water marks for an unauthenticated client. The marks are very low because Netty
     * underestimates the memory of waiting replies. Netty counts only the length of each reply, but even a short reply
     * may occupy a whole buffer.
     */
    private static final WriteBufferWaterMark UNAUTHENTICATED = new WriteBufferWaterMark(128, 256);

    private OutputLimits() {}

    public static void apply(Channel channel, boolean authenticated) {
        channel.config().setWriteBufferWaterMark(authenticated ? USER : UNAUTHENTICATED);
    }
}
