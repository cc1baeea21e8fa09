package io.elastickv.redis.internal.server;

import io.netty.channel.Channel;
import io.netty.channel.WriteBufferWaterMark;

/** How much may wait for a client to read it. One that has not authenticated gets little: anybody can be many such. */
final class OutputLimits {

    /** Of a stranger's commands and replies, before they are written. */
    static final int STRANGER_HELD_BYTES = 16 * 1024;

    private static final WriteBufferWaterMark USER = new WriteBufferWaterMark(256 * 1024, 1024 * 1024);
    /** Netty counts the bytes that are written, while each short reply may hold a whole buffer. */
    private static final WriteBufferWaterMark STRANGER = new WriteBufferWaterMark(128, 256);

    private OutputLimits() {}

    static void apply(Channel channel, boolean authenticated) {
        channel.config().setWriteBufferWaterMark(authenticated ? USER : STRANGER);
    }
}
