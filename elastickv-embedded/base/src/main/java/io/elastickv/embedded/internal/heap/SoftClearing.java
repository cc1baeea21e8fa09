package io.elastickv.embedded.internal.heap;

import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes the JVM clear its soft references once. The JVM has no call for that, but clears them before it fails an
 * allocation. This class therefore fills the free heap with arrays that are themselves only softly reachable.
 */
final class SoftClearing {
    /** The arrays are large, so that this thread runs out of room while the application's objects still fit. */
    private static final int ARRAY_BYTES = (int) Math.min(HeapBudget.HEAP_BYTES / 128, 1 << 30) - 64;

    private SoftClearing() {}

    /** Blocks until the soft references are cleared. */
    static void run() {
        List<SoftReference<byte[]>> arrays = new ArrayList<>();
        // Unlike get(), refersTo() does not keep the array alive.
        while (arrays.isEmpty() || !arrays.getFirst().refersTo(null)) {
            arrays.add(new SoftReference<>(new byte[ARRAY_BYTES]));
        }
        arrays.forEach(SoftReference::clear);
    }
}
