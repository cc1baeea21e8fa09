package io.elastickv.embedded.internal.heap;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/**
 * Makes the JVM clear its soft references once. The JVM has no call for that, but clears them before it fails an
 * allocation. This class therefore fills the free heap with arrays that are themselves only softly reachable.
 *
 * <p>Native code that works on arrays, such as zlib, blocks the pausing collectors through the GCLocker. The JVM can
 * then fail an allocation without having collected. This class samples the threads, and gives up if such code is busy.
 */
final class SoftClearing {
    private static final int SAMPLES = 40;
    private static final long SAMPLE_NANOS = 1_000_000;

    /** Loading a class from a jar also uses zlib, but only briefly. */
    private static final int TOLERATED_SAMPLES = 2;

    /** On a busy machine, a thread that waits for a processor must not appear in several samples. */
    private static final long BUSY_PAUSE_NANOS = 50_000_000;

    /** The classes whose native methods wait for input and output, and do not block the collector. */
    private static final Pattern HARMLESS = Pattern.compile(
            "(java\\.(lang|io|net)|sun\\.nio|(com\\.)?sun\\.management|jdk|org\\.rocksdb|.*netty)\\..*");

    /** The arrays are large, so that this thread runs out of room while the application's objects still fit. */
    private static final int ARRAY_BYTES = (int) Math.min(HeapBudget.HEAP_BYTES / 128, 1 << 30) - 64;

    private SoftClearing() {}

    /**
     * Blocks until the soft references are cleared. Returns false if clearing them has turned out to be unsafe.
     *
     * @param pausing whether the collector pauses the application for a complete collection
     */
    static boolean run(boolean pausing) {
        List<SoftReference<byte[]>> arrays = new ArrayList<>();
        int samplesLeft = pausing ? SAMPLES : 0;
        int busySamples = 0;
        // Unlike get(), refersTo() does not keep the array alive.
        while (busySamples <= TOLERATED_SAMPLES
                && (arrays.isEmpty() || !arrays.get(0).refersTo(null))) {
            if (pausing && isNativeCodeBusy()) {
                busySamples++;
                LockSupport.parkNanos(BUSY_PAUSE_NANOS);
            } else if (samplesLeft > 0) {
                samplesLeft--;
                LockSupport.parkNanos(SAMPLE_NANOS);
            } else {
                arrays.add(new SoftReference<>(new byte[ARRAY_BYTES]));
            }
        }
        arrays.forEach(SoftReference::clear);
        return busySamples <= TOLERATED_SAMPLES;
    }

    private static boolean isNativeCodeBusy() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        for (ThreadInfo thread : threads.getThreadInfo(threads.getAllThreadIds(), 1)) {
            StackTraceElement[] top = thread == null ? new StackTraceElement[0] : thread.getStackTrace();
            if (top.length > 0
                    && top[0].isNativeMethod()
                    && !HARMLESS.matcher(top[0].getClassName()).matches()) {
                return true;
            }
        }
        return false;
    }
}
