package io.elastickv.api;

/**
 * The size limits of keys, values and batches. An operation that exceeds a limit fails with
 * {@link InvalidRequestException}.
 */
public final class Limits {

    /** The maximum length of a key in bytes (64 KiB). A key must have at least one byte. */
    public static final int MAX_KEY_BYTES = 64 * 1024;

    /** The maximum length of a value in bytes (16 MiB). A value may be empty. */
    public static final int MAX_VALUE_BYTES = 16 * 1024 * 1024;

    /**
     * The maximum total size, in bytes, of the keys and values in a batch, including those in its conditions (16 MiB).
     * If an operation covers keys in several slots, the limit applies to each slot separately. Each entry has a few
     * bytes of overhead, so the effective limit may be lower for millions of very small entries.
     */
    public static final int MAX_BATCH_BYTES = 16 * 1024 * 1024;

    /**
     * The maximum total size, in bytes, of the values that a batch returns (30 MiB). If a read covers keys in several
     * slots, the limit applies to each slot separately.
     */
    public static final int MAX_RESULT_BYTES = 30 * 1024 * 1024;

    private Limits() {}
}
