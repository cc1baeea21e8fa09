package io.elastickv.redis.internal.server;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.util.internal.PlatformDependent;
import java.util.concurrent.ThreadFactory;

/**
 * Makes the adapter behave the same on Netty 4.2, which Vert.x needs, and on Netty 4.1, which Spring Boot 3 selects.
 */
@SuppressWarnings("deprecation") // The replacements do not exist in Netty 4.1.
final class NettyVersions {

    static final ChannelOption<RecvByteBufAllocator> READ_SIZES = ChannelOption.RCVBUF_ALLOCATOR;

    private static final String FLIGHT_RECORDER = "io.netty.jfr.enabled";

    private NettyVersions() {}

    /**
     * Keeps Netty 4.2 from registering a listener with the JDK's Flight Recorder. The listener would keep an
     * application in memory after it has been undeployed. Has no effect if the application has already used Netty, or
     * has set Netty's property itself.
     */
    @SuppressWarnings("ReferenceEquality")
    static void initializeWithoutLeak() {
        if (PlatformDependent.class.getClassLoader() == ClassLoader.getSystemClassLoader()
                || System.getProperty(FLIGHT_RECORDER) != null) {
            return;
        }
        System.setProperty(FLIGHT_RECORDER, "false");
        try {
            var _ = PlatformDependent.javaVersion(); // The initializer of this class reads the property.
        } finally {
            System.clearProperty(FLIGHT_RECORDER);
        }
    }

    static EventLoopGroup eventLoops(int count, ThreadFactory threads) {
        return new NioEventLoopGroup(count, threads);
    }

    /**
     * Returns the default allocator of Netty 4.1, unless the application has chosen an allocator. The adapter's memory
     * limits were measured with that allocator, and Netty 4.2 has a different default.
     */
    static ByteBufAllocator allocator() {
        return System.getProperty("io.netty.allocator.type") == null
                ? PooledByteBufAllocator.DEFAULT
                : ByteBufAllocator.DEFAULT;
    }
}
