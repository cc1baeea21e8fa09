package io.elastickv.embedded.internal.storage.checkpoint;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The constants of the checkpoint file formats, which docs/formats.md describes. All fixed-width numbers are
 * big-endian.
 */
public final class CheckpointFormat {

    static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    public static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    static final int VERSION = 1;

    /** The ASCII bytes "EKVCKM", followed by CR and LF. */
    static final long MANIFEST_MAGIC = 0x454B56434B4D0D0AL;

    static final String ATTACHMENT_SUFFIX = "-files";
    static final String MANIFEST_SUFFIX = ".manifest";
    static final String TEMPORARY_SUFFIX = ".tmp";

    static final int FILE_HEADER_BYTES = 48;
    static final int BLOCK_HEADER_BYTES = 8;
    /**
     * The maximum size of the contents of one block in a data file. At this size, the block header and the system calls
     * cost very little per byte, and a block still fits in a CPU cache.
     */
    static final int MAX_BLOCK_BYTES = 64 * 1024;

    static final int END_BYTES = BLOCK_HEADER_BYTES + Long.BYTES;

    /**
     * The maximum number of data files in a checkpoint. The limit exceeds the worst case, which is one bucket file for
     * each slot plus the sessions file.
     */
    static final int MAX_FILES = 20_000;

    static final int MAX_CONFIGURATION_BYTES = 1 << 20;

    /**
     * The maximum number of bytes that one value contributes to {@link CheckpointFile#valueBytes}. That total is only
     * an estimate for sizing the off-heap maps.
     */
    static final int SIZED_VALUE_BYTES = 16 * 1024;

    private CheckpointFormat() {}

    static String manifestName(long index) {
        return String.format("%016x", index) + MANIFEST_SUFFIX;
    }
}
