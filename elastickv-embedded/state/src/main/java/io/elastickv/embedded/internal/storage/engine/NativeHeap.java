package io.elastickv.embedded.internal.storage.engine;

import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicLong;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns freed off-heap memory to the operating system. The C library keeps freed blocks for reuse, so without this
 * step a process would stay as large as it was before a large deletion. Thread-safe.
 */
public final class NativeHeap {

    private static final Logger LOG = LoggerFactory.getLogger(NativeHeap.class);

    /**
     * The number of bytes that must have been freed before the native heap is trimmed. Trimming visits all free blocks
     * of the process, so trimming after a smaller amount is not worthwhile.
     */
    private static final long TRIM_AFTER_BYTES = 16 << 20;

    private static final AtomicLong FREED_BYTES = new AtomicLong();

    private NativeHeap() {}

    /** Records that native memory has been freed. */
    public static void freed(long bytes) {
        FREED_BYTES.addAndGet(bytes);
    }

    /**
     * Runs the JVM's diagnostic command {@code System.trim_native_heap} if enough memory was freed since the last run.
     * Takes some milliseconds. Does nothing in a JVM that lacks the command.
     */
    public static void trimIfWorthwhile() {
        if (FREED_BYTES.getAndUpdate(bytes -> bytes < TRIM_AFTER_BYTES ? bytes : 0) < TRIM_AFTER_BYTES) {
            return;
        }
        try {
            ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "systemTrimNativeHeap",
                            new Object[0],
                            new String[0]);
        } catch (JMException | RuntimeException e) {
            LOG.debug("this JVM cannot return freed memory to the operating system; the process will reuse it", e);
        }
    }
}
