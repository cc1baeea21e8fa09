package io.elastickv.redis.internal.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.DefaultMessageSizeEstimator;
import io.netty.channel.FileRegion;
import io.netty.channel.MessageSizeEstimator;
import io.netty.util.AbstractReferenceCounted;
import java.io.IOException;
import java.nio.channels.WritableByteChannel;

/**
 * A large string on its way to a client, piece by piece. Netty would copy the whole string into direct memory first, of
 * which many containers have no more than 10 MB.
 */
final class HeapRegion extends AbstractReferenceCounted implements FileRegion {

    /** Shorter strings are better off with the buffers around them, in one write. */
    static final int MIN_BYTES = 64 * 1024;

    private static final int PIECE_BYTES = 64 * 1024;

    /** Netty takes a region for a file, which costs no memory while it waits. */
    static final MessageSizeEstimator SIZES = () -> {
        MessageSizeEstimator.Handle others = DefaultMessageSizeEstimator.DEFAULT.newHandle();
        return message -> message instanceof HeapRegion region ? region.length : others.size(message);
    };

    private final ByteBuf bytes;
    private final int start;
    private final int length;
    private long transferred;

    /** Takes over {@code bytes}. */
    HeapRegion(ByteBuf bytes) {
        this.bytes = bytes;
        this.start = bytes.readerIndex();
        this.length = bytes.readableBytes();
    }

    @Override
    public long transferTo(WritableByteChannel target, long position) throws IOException {
        int at = (int) position;
        int written = target.write(bytes.nioBuffer(start + at, Math.min(PIECE_BYTES, length - at)));
        transferred += Math.max(0, written);
        return written;
    }

    @Override
    public long position() {
        return 0;
    }

    @Override
    public long transferred() {
        return transferred;
    }

    @Override
    @Deprecated
    public long transfered() {
        return transferred;
    }

    @Override
    public long count() {
        return length;
    }

    @Override
    protected void deallocate() {
        bytes.release();
    }

    @Override
    public FileRegion retain() {
        super.retain();
        return this;
    }

    @Override
    public FileRegion retain(int increment) {
        super.retain(increment);
        return this;
    }

    @Override
    public FileRegion touch() {
        return this;
    }

    @Override
    public FileRegion touch(Object hint) {
        return this;
    }
}
