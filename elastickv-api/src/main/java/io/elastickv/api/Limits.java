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
     * The maximum total size of the keys and values in a batch, in bytes (16 MiB). The keys and values in the batch's
     * conditions count too. If an operation covers keys in several slots, the limit applies to each slot separately.
     *
     * <p>Each entry also has a few bytes of overhead. For millions of very small entries, the effective limit may
     * therefore be lower.
     */
    public static final int MAX_BATCH_BYTES = 16 * 1024 * 1024;

    /**
     * The maximum total size, in bytes, of the values that a batch returns (30 MiB). If a read covers keys in several
     * slots, the limit applies to each slot separately.
     */
    public static final int MAX_RESULT_BYTES = 30 * 1024 * 1024;

    private Limits() {}
}
