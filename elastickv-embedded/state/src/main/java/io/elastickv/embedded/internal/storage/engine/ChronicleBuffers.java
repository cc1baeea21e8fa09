package io.elastickv.embedded.internal.storage.engine;

import java.nio.ByteBuffer;
import net.openhft.chronicle.core.cleaner.spi.ByteBufferCleanerService;

/**
 * Replaces the two classes with which Chronicle manages direct buffers. Both classes use internals of the JDK, and
 * print warnings if those are closed. An in-memory Chronicle Map uses no direct buffers. {@link ChronicleClasses}
 * defines copies of this class under the names that Chronicle looks up.
 */
public final class ChronicleBuffers implements ByteBufferCleanerService {

    /**
     * Chronicle reads this field from {@code Jvm.MaxMemoryHolder}. With zero, Chronicle also leaves the internals of
     * strings alone.
     */
    static final long MAX_DIRECT_MEMORY = 0;

    private ChronicleBuffers() {}

    /**
     * Returns a service that leaves buffers to the garbage collector. Chronicle calls this method on
     * {@code CleanerServiceLocator}.
     */
    public static ByteBufferCleanerService cleanerService() {
        return new ChronicleBuffers();
    }

    @Override
    public Impact impact() {
        return Impact.NO_IMPACT;
    }

    @Override
    public void clean(ByteBuffer buffer) {}
}
