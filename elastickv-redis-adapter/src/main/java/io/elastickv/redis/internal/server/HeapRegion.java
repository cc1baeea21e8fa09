package io.elastickv.redis.internal.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.DefaultMessageSizeEstimator;
import io.netty.channel.FileRegion;
import io.netty.channel.MessageSizeEstimator;
import io.netty.util.AbstractReferenceCounted;
import java.io.IOException;
import java.nio.channels.WritableByteChannel;

/**
 * Writes a large string from the heap to a client in chunks. Netty would otherwise copy the whole string into direct
 * memory first, and many containers limit direct memory to 10 MB.
 */
final class HeapRegion extends AbstractReferenceCounted implements FileRegion {

    /**
     * The size above which a string is sent as a {@code HeapRegion}. For a smaller string, it is more efficient to send
     * the string and the surrounding output in a single write.
     */
    static final int MIN_BYTES = 64 * 1024;

    private static final int CHUNK_BYTES = 64 * 1024;

    /**
     * A size estimator that counts the bytes of a {@code HeapRegion}. By default, Netty assumes that a region is a file
     * and occupies no memory while it is queued.
     */
    static final MessageSizeEstimator SIZES = () -> {
        MessageSizeEstimator.Handle others = DefaultMessageSizeEstimator.DEFAULT.newHandle();
        return message -> message instanceof HeapRegion region ? region.length : others.size(message);
    };

    private final ByteBuf bytes;
    private final int start;
    private final int length;
    private long transferred;

    /** Creates a region that takes ownership of {@code bytes}. */
    public HeapRegion(ByteBuf bytes) {
        this.bytes = bytes;
        this.start = bytes.readerIndex();
        this.length = bytes.readableBytes();
    }

    @Override
    public long transferTo(WritableByteChannel target, long position) throws IOException {
        int at = (int) position;
        int written = target.write(bytes.nioBuffer(start + at, Math.min(CHUNK_BYTES, length - at)));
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
